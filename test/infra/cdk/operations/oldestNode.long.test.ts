import { execFileSync } from 'node:child_process';
import { appendFileSync, readFileSync } from 'node:fs';
import { expect, test } from '@jest/globals';
import { bundlesIn } from '../../../../infra/cdk/operations/builtBundles.ts';
import { bundleAgent } from '../../../../infra/cdk/operations/bundles.ts';
import { newFolder } from '../../../folders.ts';
import { installInstanceNode } from '../../../instanceNode.ts';

test("the agent's bundle starts on Node 22, and all its modules load", () => {
  const folder = newFolder();
  bundleAgent(folder);
  const { file } = bundlesIn(folder).agent;
  // esbuild wraps each module that loads on demand in such a function.
  const loaders = readFileSync(file, 'utf8').match(/\binit_\w+(?==__esm\()/g) ?? [];
  expect(loaders).toContainEqual(expect.stringMatching(/^init_dynamodb/));
  appendFileSync(file, `${loaders.map((name) => `${name}();`).join('')}console.log(process.version);`);
  const options = { env: { ETCD_AGENT_ROOT: folder }, encoding: 'utf8' } as const;
  expect(execFileSync(installInstanceNode(22), [file, '--version'], options)).toMatch(/^v22\..+\netcd-agent .+\n$/);
}, 300_000);
