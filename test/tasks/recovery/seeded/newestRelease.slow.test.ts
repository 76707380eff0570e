import { newest } from '../../../etcdVersions.ts';
import { testSeededRestores } from './trials.ts';

// `npm test` has only one recent release, so the upgrade of this history is a rolling restart.
testSeededRestores([{ seed: 2, versions: [newest, newest], repeats: 1, restores: 3 }]);
