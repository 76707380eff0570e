/** The calls of the record with which a comparison is noted, for tests of something else. */
export const forgetfulAgreements = {
  backup: async () => null,
  agreements: async () => null,
  replaceAgreements: async () => true,
};
