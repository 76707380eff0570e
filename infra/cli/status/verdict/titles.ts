/** Short titles of problems and warnings, for the page. Pure. */
import { codes, getPage, getTitle, type WarningCode } from '#model/reports/codes.ts';

export const titleOfProblem = ({ heading }: { readonly heading: string }): string => getTitle(heading);

export const titleOfWarning = ({ page }: { readonly page: string }): string =>
  getTitle([...codes.keys()].find((code) => getPage(code as WarningCode) === page) ?? page);
