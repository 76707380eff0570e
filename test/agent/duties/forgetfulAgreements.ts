/** The calls of the record with which a comparison is noted, for tests of something else. */
export const forgetfulAgreements = {
  readBackup: async () => null,
  readAgreements: async () => null,
  replaceAgreements: async () => true,
};
