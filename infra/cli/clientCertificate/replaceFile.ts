/** Replaces a file that a running program reads: the program sees the old or the new content, also after a crash. */
import { execFileSync } from 'node:child_process';
import { randomUUID } from 'node:crypto';
import {
  fchmodSync,
  fchownSync,
  fsyncSync,
  ftruncateSync,
  lstatSync,
  readlinkSync,
  realpathSync,
  renameSync,
  statSync,
  writeFileSync,
} from 'node:fs';
import { basename, dirname, join, resolve } from 'node:path';
import { openDescriptor, sync, temporaryAt } from '../../../agent/host/files.ts';

/** Keeps who can read and write the file. A symbolic link stays, and its target is replaced. */
export function replaceFile(path: string, content: string): void {
  withSuccessor(path, content, (fresh, target) => {
    renameSync(fresh, target);
    sync(dirname(target));
  });
}

/** Does all that `replaceFile` does, except for the replacement. Throws an error if it would fail. */
export function checkReplaceable(path: string): void {
  withSuccessor(path, '\n', () => {});
}

function withSuccessor(path: string, content: string, use: (fresh: string, target: string) => void): void {
  try {
    const before = statSync(path, { throwIfNoEntry: false });
    if (before?.isFile() === false) throw new Error('it is not a regular file');
    const target = targetOf(path);
    // The name is unique, because the renewals of several clients may write the same ca.crt at once.
    const name = join(dirname(target), `.${basename(target)}.${randomUUID()}`);
    // A user who opens the file before its mode is set could read a private key later.
    using file = openDescriptor(name, 'wx', before === undefined ? 0o666 : 0o600);
    using fresh = temporaryAt(name);
    if (before !== undefined) {
      fchownSync(file.fd, before.uid, before.gid);
      if (favoursGroup(before.mode)) copyAcl(target, name, file.fd);
      fchmodSync(file.fd, before.mode);
    }
    writeFileSync(file.fd, content);
    fsyncSync(file.fd);
    use(fresh.path, target);
  } catch (error) {
    const help = 'run the command as the owner of the file, with write access to its folder';
    throw new Error(`${path} cannot be replaced (${(error as Error).message}); ${help}`);
  }
}

/** With an ACL, the mode's bits for the group are the ACL's mask. Without it, they open the file to its group (acl(5)). */
const favoursGroup = (mode: number): boolean => ((mode >> 3) & ~mode & 0o7) !== 0;

/** Node has no call for ACLs. `cp -p` copies one, together with the content. */
function copyAcl(from: string, to: string, file: number): void {
  execFileSync('cp', ['-p', resolve(from), resolve(to)], { stdio: 'pipe' });
  ftruncateSync(file);
}

/** Follows symbolic links, also to a file that does not exist yet. */
function targetOf(path: string): string {
  if (!lstatSync(path, { throwIfNoEntry: false })?.isSymbolicLink()) return path;
  return targetOf(resolve(realpathSync(dirname(path)), readlinkSync(path)));
}
