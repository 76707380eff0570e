/** Each operation, with its refusals and failures, in simulated time. */
import { operationNames } from './scenarios.ts';
import { testTranscripts } from './transcripts.ts';

testTranscripts(operationNames);
