import { testShare } from './testShare.ts';

testShare(import.meta.filename);
