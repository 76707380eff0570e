/** Each operation, with its refusals and failures, in simulated time. */
import { leaveOutSamples } from './samples.ts';
import { operationNames } from './scenarios.ts';
import { testTranscripts } from './transcripts.ts';

testTranscripts(leaveOutSamples(operationNames));
