/** The sequences that lose data or stop a cluster if it heals in the obvious way, in simulated time. */
import { safetyNames, shortSafetyNames } from './scenarios.ts';
import { testTranscripts } from './transcripts.ts';

testTranscripts(safetyNames.filter((name) => !shortSafetyNames.includes(name)));
