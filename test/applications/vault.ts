/** One Vault server with the storage of its recipe, and otherwise its defaults. The test writes secrets. */
import type { ChildProcess } from 'node:child_process';
import { once } from 'node:events';
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { within } from '../cluster/support/cluster.ts';
import { installFromCondaForge } from '../condaForge.ts';
import { ownAddress } from '../loopback.ts';
import type { Program, Running } from './application.ts';
import type { ClientHost } from './clientHost.ts';
import type { Recipe } from './recipes.ts';

const install = (): Promise<string> => installFromCondaForge('vault', '2.0.1');

export const vault: Program = { name: 'Vault', install, start: startVault };

async function startVault(host: ClientHost, recipe: Recipe): Promise<Running> {
  const program = host.install(await install(), 'vault');
  const address = `${ownAddress(5)}:8200`;
  // Locking the memory needs a capability.
  const local = `disable_mlock = true\nlistener "tcp" {\naddress = "${address}"\ntls_disable = true\n}\n`;
  writeFileSync(join(host.folder, 'vault.hcl'), recipe.blockWith('storage "etcd"') + local);
  let token = '';

  /** Throws an error with the body unless the status is 2xx. */
  async function call<Answer>(path: string, body?: object): Promise<Answer> {
    const request = body && { method: 'POST', body: JSON.stringify(body) };
    const response = await fetch(`http://${address}/v1/${path}`, { headers: { 'x-vault-token': token }, ...request });
    const text = await response.text();
    if (!response.ok) throw new Error(`${response.status} ${text}`);
    return JSON.parse(text || '{}') as Answer;
  }

  async function startServer(): Promise<ChildProcess> {
    const child = host.start('vault', `exec '${program}' server -config=vault.hcl`);
    await within(60_000, 'Vault answers', async () => child.exitCode !== null || call('sys/seal-status'));
    if (child.exitCode !== null) throw new Error(`Vault exited: ${host.log('vault').slice(-2_000)}`);
    return child;
  }

  let server = await startServer();
  const shares = { secret_shares: 1, secret_threshold: 1 };
  const { keys, root_token } = await call<{ keys: string[]; root_token: string }>('sys/init', shares);
  token = root_token;
  const unseal = () => call('sys/unseal', { key: keys[0] });
  await unseal();
  await call('sys/mounts/orders', { type: 'kv' });

  const open = new Set<Promise<unknown>>();
  /** Writes wait for a restart, as behind a load balancer. */
  let restarted: Promise<unknown> = Promise.resolve();
  async function restart(): Promise<void> {
    await Promise.allSettled(open);
    server.kill('SIGTERM');
    await once(server, 'exit');
    server = await startServer();
    await unseal();
  }

  return {
    lacksKeepAlive: true,
    watched: null,
    incidents: () => (server.exitCode === null ? [] : [`Vault exited with ${server.exitCode}`]),
    async write(key) {
      const request = restarted.then(() => call(`orders/${key}`, { value: 'x' }));
      open.add(request);
      await request.finally(() => open.delete(request));
    },
    // Vault caches values, but reads each list from etcd.
    stored: async () => new Set((await call<{ data: { keys: string[] } }>('orders?list=true')).data.keys),
    async loadAuthorities() {
      restarted = restart();
      await restarted;
    },
  };
}
