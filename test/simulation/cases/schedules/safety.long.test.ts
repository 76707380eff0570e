/** The sequences that lose data or stop a cluster if it heals in the obvious way, in simulated time. */
import { leaveOutSamples } from './samples.ts';
import { safetyNames } from './scenarios.ts';
import { testTranscripts } from './transcripts.ts';

testTranscripts(leaveOutSamples(safetyNames));
