import { expect, test } from '@jest/globals';
import type { CertifiedClient } from '#model/security/clientCertificates.ts';
import type { StatusFacts } from '../../../../../infra/cli/status/facts.ts';
import { statusText } from '../../../../../infra/cli/status/print/plainText.ts';
import { problemsOf } from '../../../../../infra/cli/status/problems/findProblems.ts';
import { runbookAnchors } from '../../../../runbook.ts';
import { healthy } from '../healthy.ts';

function client(name: string, state: CertifiedClient['state'], notAfter: string, dismissed = false): CertifiedClient {
  const kinds = { gateway: false, validWithCommonName: state !== 'ended', validForGateway: false };
  return { name, serial: name, state, notAfter, dismissed, ...kinds };
}

function statusWith(clients: StatusFacts['clients']) {
  const facts = { ...healthy, clients };
  return { problems: problemsOf(facts), text: statusText(facts, problemsOf(facts)) };
}

test('each client whose certificate ends is a problem, the earliest first, unless it is dismissed', () => {
  const { problems, text } = statusWith([
    client('app', 'endsSoon', '2026-01-03'),
    client('former', 'ended', '2025-01-01', true),
    client('kube', 'ended', '2025-12-31'),
    client('shop', 'valid', '2026-01-30'),
  ]);
  expect(problems.map((problem) => problem.text)).toEqual([
    expect.stringContaining('kube expired at 2025-12-31'),
    expect.stringContaining('app expires at 2026-01-03'),
  ]);
  expect(runbookAnchors).toContain(problems[0]?.heading);
  expect(text).toMatch(/shop +valid until 2026-01-30/);
  expect(text).not.toContain('former');
});

test('certificates that cannot be read are unknown', () => {
  const { problems, text } = statusWith({ unknown: 'AccessDeniedException: no' });
  expect([problems, text]).toEqual([[], expect.stringContaining('not known: AccessDeniedException')]);
});
