import { testLosses } from './losses.ts';

testLosses('loss/inPlace', 'loss/ladder', 'loss/replace', 'loss/replace2.3');
