/** The scenarios that .ci/run adds to those of machines.slow.test.ts. */
import { safetySample } from './samples.ts';
import { testTranscripts } from './transcripts.ts';

testTranscripts(safetySample);
