import * as older from '../support/olderSources.ts';

/** The last commit of each format of stored data, the oldest first. */
export const formats = [
  older.lastOfZeroOne,
  older.lastOfOneZero,
  older.lastOfFormatTwo,
  older.lastOfFormatThree,
  older.lastOfFormatFour,
  older.lastOfFormatFive,
  older.lastWithStoredAdvice,
  older.lastWithTwoRegions,
  older.lastOfOneFour,
  older.lastOfTwoZero,
];
