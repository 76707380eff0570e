/** Searches files for secrets in every encoding in which a program might print them. */
import { execFile } from 'node:child_process';
import { createPrivateKey } from 'node:crypto';
import { mkdtempDisposableSync, readFileSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { promisify } from 'node:util';
import { gunzipSync } from 'node:zlib';

export interface Secret {
  readonly what: string;
  /** The text, or the private number of a key. */
  readonly bytes: Buffer;
  /** Lines of a key's PEM that contain parts of the private number. */
  readonly lines: readonly string[];
}

/** @param pem PKCS #8 of a key on P-256 */
export function keySecret(what: string, pem: string): Secret {
  const { d = '' } = createPrivateKey(pem).export({ format: 'jwk' });
  const lines = pem.split('\n').filter((line) => line !== '' && !line.startsWith('-----'));
  // The first 48 characters are the same for all keys, and the third line is public.
  return { what, bytes: Buffer.from(d, 'base64url'), lines: [lines[0]?.slice(48) ?? '', lines[1] ?? ''] };
}

export function textSecret(what: string, text: string): Secret {
  return { what, bytes: Buffer.from(text), lines: [] };
}

export interface Content {
  readonly name: string;
  readonly bytes: Buffer;
}

/** Returns `SECRET in NAME` for each secret found. */
export async function foundIn(contents: Iterable<Content>, secrets: readonly Secret[]): Promise<readonly string[]> {
  using work = mkdtempDisposableSync(join(tmpdir(), 'secrets-'));
  const texts = new Map(secrets.flatMap((secret) => textsOf(secret).map((text) => [text, secret.what] as const)));
  writeFileSync(join(work.path, 'patterns'), [...texts.keys()].join('\n'));
  const found = new Set<string>();
  const names: string[] = [];
  for (const { name, bytes } of contents)
    for (const form of formsOf(bytes)) {
      for (const secret of secrets) if (form.includes(secret.bytes)) found.add(`${secret.what} in ${name}`);
      writeFileSync(join(work.path, String(names.push(name) - 1)), form);
    }
  for (const [file, text] of await grep(work.path)) found.add(`${texts.get(text)} in ${names[Number(file)]}`);
  return [...found].sort();
}

/** Returns the unpacked content, and for a text also a copy without line breaks. */
function formsOf(content: Buffer): readonly Buffer[] {
  const isArchive = content[0] === 0x1f && content[1] === 0x8b;
  const plain = withoutHoles(isArchive ? gunzipSync(content) : content);
  if (plain.subarray(0, 4_096).includes(0)) return [plain];
  return [plain, Buffer.from(plain.toString('latin1').replace(/\s+|(\\+n)+/g, ''), 'latin1')];
}

const blockBytes = 4_096;
const emptyBlock = Buffer.alloc(blockBytes);

/** Removes empty blocks. etcd preallocates files of 16 and 64 MB. */
function withoutHoles(content: Buffer): Buffer {
  const blocks: Buffer[] = [];
  for (let from = 0; from < content.length; from += blockBytes) {
    const block = content.subarray(from, from + blockBytes);
    if (!block.equals(emptyBlock)) blocks.push(block);
  }
  return blocks.length * blockBytes < content.length ? Buffer.concat(blocks) : content;
}

const run = promisify(execFile);
const longestOutput = 16 * 1024 * 1024;

/** Returns the file and the text of each match. */
async function grep(folder: string): Promise<readonly (readonly [file: string, text: string])[]> {
  const args = ['-raoFZ', '-f', 'patterns', '--exclude=patterns'];
  const { stdout } = await run('grep', [...args, '.'], { cwd: folder, maxBuffer: longestOutput }).catch(
    (error: { code?: number }) => {
      // No match.
      if (error.code === 1) return { stdout: '' };
      throw error;
    },
  );
  const lines = stdout.split('\n').filter(Boolean);
  return lines.map((line) => [line.slice(2, line.indexOf('\0')), line.slice(line.indexOf('\0') + 1)] as const);
}

const leastLength = 12;

/** Returns the secret as text, in hex, and in base64 at each of the three alignments. */
function textsOf({ bytes, lines }: Secret): readonly string[] {
  const isText = lines.length === 0;
  const parts = [bytes, ...lines.map((line) => Buffer.from(line))];
  const texts = parts.flatMap((part) => [part.toString('hex'), part.toString('hex').toUpperCase(), ...base64Of(part)]);
  return [...lines, ...(isText ? [bytes.toString()] : []), ...texts].filter((text) => text.length > leastLength);
}

function base64Of(part: Buffer): readonly string[] {
  const encoded = [0, 1, 2].map((before) => {
    const base64 = Buffer.concat([Buffer.alloc(before), part])
      .toString('base64')
      .replace(/=+$/, '');
    // The first and the last character also depend on the neighbouring bytes.
    return base64.slice(before === 0 ? 0 : before + 1, -1);
  });
  return [...encoded, ...encoded.map((text) => text.replaceAll('+', '-').replaceAll('/', '_'))];
}

/** Reads the files one by one. Skips those that a running agent or etcd has renamed or deleted since they were listed. */
export function* contentsOf(files: readonly string[], folder: string): Generator<Content> {
  for (const file of files) {
    try {
      yield { name: file.replace(`${folder}/`, ''), bytes: readFileSync(file) };
    } catch (error) {
      if ((error as NodeJS.ErrnoException).code !== 'ENOENT') throw error;
    }
  }
}
