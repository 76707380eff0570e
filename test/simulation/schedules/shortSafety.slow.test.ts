/** A sample of safety.release.test.ts. */
import { safetySample } from './samples.ts';
import { testTranscripts } from './transcripts.ts';

testTranscripts(safetySample);
