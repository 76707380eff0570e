/** The calls to systemd, and the reports of etcd's exits. */
import { readFileSync, rmSync, statSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, test } from 'vitest';
import { systemdUnit } from '../../../agent/host/systemdUnit.ts';
import { newFolder } from '../../folders.ts';
import { replace } from './builtins.ts';

const script = `#!/bin/sh
cd "\${0%/*}"
echo "\${0##*/} $*" >> calls
case "$1" in
  show) read -r state < state && printf '%s\\n' $state ;;
  reset-failed) exit 1 ;;
  daemon-reload) [ -f etcd.service ] ;;
esac
`;

function setUp(state: string) {
  const folder = newFolder();
  for (const name of ['systemctl', 'chown']) writeFileSync(join(folder, name), script, { mode: 0o755 });
  const show = (values: string) => writeFileSync(join(folder, 'state'), `${values}\n`);
  show(state);
  const watches = new Set<() => Promise<void>>();
  replace(globalThis, 'setInterval', (watch: () => Promise<void>) => watches.add(watch) && watch);
  replace(globalThis, 'clearInterval', (watch: () => Promise<void>) => watches.delete(watch));
  const poll = () => Promise.all([...watches].map((watch) => watch()));
  const unit = systemdUnit(join(folder, 'etcd.service'), folder);
  const exits: string[] = [];
  unit.onExit(({ how }) => void exits.push(how));
  const calls = () => readFileSync(join(folder, 'calls'), 'utf8').trim().split('\n');
  return { folder, unit, show, poll, exits, calls };
}

test('a start gives etcd its data and keys, and reloads the written unit first', async () => {
  const { folder, unit, calls } = setUp('ActiveState=active MainPID=7');
  const dataDir = join(folder, 'volume/data');
  await unit.start({ binary: '/etcd', arguments: [], dataDir, keys: ['/a.key', '/b.key'] });
  expect(calls().slice(0, 4)).toEqual([
    `chown -hR etcd:etcd ${dataDir} /a.key /b.key`,
    'systemctl daemon-reload',
    'systemctl reset-failed etcd.service',
    'systemctl start etcd.service',
  ]);
  expect([unit.pid(), statSync(dataDir).mode & 0o777]).toEqual([7, 0o700]);
});

test.each(['ActiveState=deactivating MainPID=7', 'ActiveState=active MainPID=0'])(
  '%s is not adopted',
  async (state) => {
    expect(await setUp(state).unit.adopt('/d')).toBe(false);
  },
);

test('neither a unit that is activating nor a failure of systemctl is an exit', async () => {
  const { folder, unit, show, poll, exits } = setUp('ActiveState=active MainPID=7');
  expect([await unit.adopt('/d'), unit.pid()]).toEqual([true, 7]);
  await poll();
  show('ActiveState=activating MainPID=8');
  await poll();
  rmSync(join(folder, 'state'));
  await poll();
  expect([exits, unit.pid()]).toEqual([[], 8]);
});

test.each([
  [1, 'exit 6'],
  [2, 'signal 6'],
  [3, 'signal 6'],
])('an exit with the code %i is reported once as %s, also if systemctl is slow', async (code, how) => {
  const { unit, show, poll, exits } = setUp('ActiveState=active MainPID=7');
  await unit.adopt('/d');
  show(`ActiveState=failed MainPID=0 ExecMainCode=${code} ExecMainStatus=6`);
  await Promise.all([poll(), poll()]);
  await poll();
  expect([exits, unit.pid()]).toEqual([[how], null]);
});
