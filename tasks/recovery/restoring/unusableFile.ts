import { type Finding, toFinding, type Wording } from '#model/reports/findings.ts';

/** The snapshot file itself is at fault, so another attempt does not help. The message has the cause and the next step. */
export class UnusableFile extends Error {
  readonly ways: Finding['ways'];

  constructor(wording: Wording) {
    const { text, ways } = toFinding(wording);
    super(text);
    this.ways = ways;
  }
}

export function throwIfRefused(refusal: Wording | null): void {
  if (refusal !== null) throw new UnusableFile(refusal);
}

/** @param format such as `gzip` */
export function reportDamage(format: string, detail: string): UnusableFile {
  return new UnusableFile(
    `its ${format} data is damaged or cut short (${detail}). Upload it again, or use another file`,
  );
}
