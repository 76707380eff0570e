/** Healthy members, as surveys describe them, and the facts for planning operations. */
import type { Survey } from '../../../../agent/protocol.ts';
import type { MemberSurvey } from '../../../../tasks/cluster/decide/clusterFacts.ts';
import type { UpgradeFacts } from '../../../../tasks/upgrade/decide/upgradeFacts.ts';
import { partly } from '../../../partly.ts';
import { reportOf, type Seen, whole } from '../../rotation/decide/rotationFacts.ts';

export const names = ['i-1', 'i-2', 'i-3'];
const gib = 1024 ** 3;

export function surveyOf(name: string, seen: Seen = {}, changes: Partial<Survey> = {}): MemberSurvey {
  const { description } = reportOf(name, names, { leader: 'i-3', ...seen });
  if (description === null) throw new Error('there is a description');
  const survey: Survey = {
    description,
    security: { transport: 'plain', trusted: [], issuer: '', endsAt: null },
    raftIndex: 1_000,
    snapshotIndex: 0,
    snapshotCount: 0,
    v2Api: false,
    dataBytes: 1_000_000,
    freeBytes: 10 * gib,
    releasesFreeBytes: 10 * gib,
    arch: 'amd64',
    releases: ['3.5.36'],
    clockMs: 1_000_000,
    authEnabled: false,
    v2Keys: null,
    v2Problem: '',
    ...changes,
  };
  return { instanceId: name, survey, problem: '', askedAtMs: 999_500, answeredAtMs: 1_000_500 };
}

export const silentSurvey = (name: string): MemberSurvey => ({
  instanceId: name,
  survey: null,
  problem: 'no answer',
  askedAtMs: 0,
  answeredAtMs: 0,
});

export const factsOf = (surveys: readonly MemberSurvey[], changes: Partial<UpgradeFacts> = {}): UpgradeFacts => ({
  cluster: 'etcd',
  bootstrap: partly<UpgradeFacts['bootstrap']>({ createdAt: '2026-01-01T00:00:00Z', etcdVersion: '3.5.36' }),
  lock: null,
  holderEnded: false,
  rotation: null,
  upgrade: null,
  groups: [whole],
  surveys,
  releases: [],
  ...changes,
});
