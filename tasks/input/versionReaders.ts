/** Reads versions of etcd as people type them, and as etcd prints them. Pure. */
import { latestPatch } from '#model/versions/minors.ts';
import { isSupported, minorRange, minors } from '#model/versions/versions.ts';
import { didYouMean, reader, Wrong } from './readers.ts';

const allowed = `X.Y.Z of a minor from ${minorRange}, X.Y for its newest release, or latest`;

/** Returns `X.Y.Z`, `X.Y` or `latest`, for a caller that knows which releases are available. */
export const wantedVersion = reader<string>(allowed, readVersion);

/** Returns X.Y.Z. For `X.Y` and `latest`, that is the newest known release. */
export const release = reader<string>(allowed, (value) => {
  const wanted = readVersion(value);
  return wanted instanceof Wrong ? wanted : knownRelease(wanted);
});

/** Returns the newest known release that `X.Y` or `latest` stands for. Other versions are returned as they are. */
export function knownRelease(wanted: string): string {
  const minor = wanted === 'latest' ? minors.at(-1) : minors.find((one) => one === wanted);
  return minor === undefined ? wanted : latestPatch(minor);
}

function readVersion(value: unknown): string | Wrong {
  if (typeof value === 'number') return new Wrong('Write it in quotes: as a number, 3.10 is the same as 3.1.');
  if (typeof value !== 'string') return new Wrong();
  const text = value.toLowerCase();
  const version = text.replace(/^v(?=\d)/, '').replace(/(?<=^\d+\.\d+)\.x$/, '');
  if (version === 'latest' || isSupported(knownRelease(version))) return version;
  // Such as etcd-v3.6.17, 3.6.17-rc.1 and 3,6,17.
  const near = /\d+([.,]\d+){1,2}/.exec(text.slice(0, 100))?.[0].split(/[.,]/).map(Number).join('.') ?? '';
  return new Wrong(didYouMean(isSupported(knownRelease(near)) ? near : null));
}
