/** Writes the files of an export. It replaces only those of an earlier export of the same cluster. */
import { existsSync, mkdirSync, readdirSync, rmSync, statSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { readSmallFile } from '../../package/smallFile.ts';
import { refusal } from '../shared/options.ts';
import { assetsFolder, markerKey, templateFile } from './names.ts';
import type { ExportPlan, Marker } from './plan.ts';
import type { Synthesized } from './synthesis.ts';

const gitAttributes = `# Instances verify the SHA-256 of the agent's bundle, so Git must not convert its line endings.
* -text
`;

/** @throws Fault `InvalidInput` unless the folder is new, empty, or an export of the same kind for this cluster */
export function refuseForeignFolder(folder: string, wanted: Marker): void {
  if (!existsSync(folder)) return;
  if (!statSync(folder).isDirectory()) throw refusal(`--out is ${folder}, which is a file; name a folder`);
  if (readdirSync(folder).length === 0) return;
  const found = readMarker(folder);
  if (found === null)
    throw refusal(`--out is ${folder}, which has other files than an export; name a new or empty folder`);
  if (found.cluster !== wanted.cluster)
    throw refusal(
      `--out is ${folder}, the export of the cluster ${found.cluster}. With the name ${wanted.cluster}, Terraform would delete that cluster; keep the name, or name another folder`,
    );
  if (found.purpose !== wanted.purpose)
    throw refusal(
      `--out is ${folder}, which was written ${found.purpose === 'module' ? 'without' : 'with'} --bring-back; name another folder`,
    );
}

function readMarker(folder: string): Marker | null {
  const file = join(folder, templateFile);
  if (!existsSync(file)) return null;
  try {
    return JSON.parse(readSmallFile(file))?.Metadata?.[markerKey] ?? null;
  } catch (error) {
    if (error instanceof SyntaxError) return null;
    throw error;
  }
}

/**
 * @param module the text of main.tf; null for none
 * @returns the paths of the files in the folder
 */
export function writeFolder(
  folder: string,
  { given }: ExportPlan,
  { template, assets }: Synthesized,
  module: string | null,
): readonly string[] {
  // The template is first: by its marker, an export that was interrupted can be repeated.
  const files = new Map<string, string | Uint8Array>([[templateFile, template], ...assets]);
  files.set('.gitattributes', gitAttributes);
  files.set('etcd-appliance.settings.json', `${JSON.stringify(given, null, 2)}\n`);
  if (module !== null) files.set('main.tf', module);
  for (const [path, content] of files) {
    mkdirSync(join(folder, path, '..'), { recursive: true });
    writeFileSync(join(folder, path), content);
  }
  for (const name of readdirSync(join(folder, assetsFolder)))
    if (/^[0-9a-f]+\.\w+$/.test(name) && !files.has(`${assetsFolder}/${name}`))
      rmSync(join(folder, assetsFolder, name));
  return [...files.keys()].sort();
}
