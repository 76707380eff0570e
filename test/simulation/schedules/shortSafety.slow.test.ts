/** A sample of safety.release.test.ts. */
import { shortSafetyNames } from './scenarios.ts';
import { testTranscripts } from './transcripts.ts';

testTranscripts(shortSafetyNames);
