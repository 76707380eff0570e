/** Keeps the transcripts, the outlines and the output in the tutorial independent of etcd's patch releases. Pure. */
import { latestPatch } from '#model/versions/minors.ts';

/** In a recorded file, each of these numbers stands for the newest patch of its minor. They never change. */
const placeholders = new Map([
  [latestPatch('3.5'), '3.5.37'],
  [latestPatch('3.6'), '3.6.18'],
  [latestPatch('3.7'), '3.7.5'],
]);

/** Replaces the newest patches with their placeholders, also in the names of executions, which have `_` for `.`. */
export function maskLatestPatches(text: string): string {
  return text.replace(
    /\d+([._])\d+\1\d+/g,
    (version, separator: string) =>
      placeholders.get(version.replaceAll('_', '.'))?.replaceAll('.', separator) ?? version,
  );
}
