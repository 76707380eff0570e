/** An instance with a real disk, whose other parts are stubs. */
import { existsSync, mkdirSync, readdirSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, jest } from '@jest/globals';
import type { MemberSpec } from '#model/process/arguments.ts';
import { boot } from '../../../../agent/duties/boot/boot.ts';
import { createDisk } from '../../../../agent/duties/runtime/disk.ts';
import { layoutBelow } from '../../../../agent/host/layout.ts';
import { newFolder } from '../../../folders.ts';
import { partly } from '../../../partly.ts';
import { contextWith } from '../context.ts';

const founders = [{ instanceId: 'i-1', name: 'i-1', peerUrl: 'http://10.0.0.1:2380' }];
export const bootstrap = { etcdVersion: '3.5.36', clusterToken: 'token', members: founders };
export const files = { server: { key: 'server.key' }, peer: { key: 'peer.key' } };

/** An instance with an empty disk. The bootstrap record names i-1. */
export function instance(instanceId = 'i-1') {
  const layout = layoutBelow(newFolder());
  const [disk, phases, wal] = [createDisk(layout), [] as string[], join(layout.dataDir, 'member/wal')];
  const stub = (result: unknown = null) => jest.fn().mockResolvedValue(result);
  const parts = {
    record: {
      bootstrap: stub(bootstrap),
      readStarted: stub(),
      claimStart: stub(true),
      lock: stub(),
      dormant: stub(),
      settings: stub(),
      adoption: stub(),
    },
    transport: {
      files,
      ofNewMembers: stub('plain'),
      present: stub(),
      secure: stub(),
      secureWithNewCertificates: stub(),
    },
    releases: {
      installed: jest.fn((version): string | null => `/releases/${version}/etcd`),
      install: stub('/new/etcd'),
    },
    log: jest.fn(),
    clock: { sleep: jest.fn().mockRejectedValue(new Error('the instance waits')) },
  };
  const context = contextWith({
    ...parts,
    identity: { instanceId, address: '10.0.0.1', zone: 'z' },
    layout,
    disk,
    enter: (phase: string, reason: string) => expect(phases.push(`${phase}: ${reason}`)).toBeLessThan(30),
  });
  function writeLog(): void {
    mkdirSync(wal, { recursive: true });
    writeFileSync(join(wal, '0000000000000000-0000000000000000.wal'), '');
  }
  return {
    ...parts,
    layout,
    disk,
    context,
    phases,
    wal,
    writeLog,
    holdMember(more = {}) {
      writeLog();
      disk.own('i-1');
      disk.keepMember(partly<MemberSpec>({ name: 'i-1', version: '3.6.17', members: [], ...more }));
    },
    /** Returns the binary that starts, or why the instance waits. */
    outcome: async () => (await boot(context).catch(() => null))?.binary ?? phases.at(-1),
    setAside: () =>
      (existsSync(layout.setAside) ? readdirSync(layout.setAside) : []).map((name) => name.split('Z-')[1]),
  };
}
export type Instance = ReturnType<typeof instance>;
