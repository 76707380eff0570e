/** Compares the releases of etcd that the product knows with the published ones. Pure. */
import { latestPatch } from '#model/versions/minors.ts';
import { compareVersions, findHighestVersion, minors } from '#model/versions/versions.ts';

export interface NewPatch {
  readonly known: string;
  readonly published: string;
}

export interface NewReleases {
  readonly patches: readonly NewPatch[];
  /** X.Y */
  readonly minors: readonly string[];
}

/** @param tags of etcd, such as `v3.6.0` and `v3.7.0-rc.0` */
export function findNewReleases(tags: readonly string[]): NewReleases {
  const releases = tags.flatMap((tag) => /^v(\d+\.\d+\.\d+)$/.exec(tag)?.[1] ?? []);
  const getMinor = (release: string) => release.replace(/\.\d+$/, '');
  const patches = minors.flatMap((minor) => {
    const known = latestPatch(minor);
    const published = findHighestVersion(releases.filter((release) => getMinor(release) === minor));
    return published !== null && compareVersions(published, known) > 0 ? { known, published } : [];
  });
  const unknown = releases.map(getMinor).filter((minor) => !minors.some((known) => known === minor));
  return { patches, minors: [...new Set(unknown)] };
}
