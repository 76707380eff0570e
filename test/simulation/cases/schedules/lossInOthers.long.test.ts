import { testLosses } from './losses.ts';

testLosses('loss/bootstrap', 'loss/rotation', 'loss/spread', 'loss/leave');
