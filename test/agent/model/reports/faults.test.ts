import { readdirSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { describe, expect, test } from '@jest/globals';
import { codes, getHeading } from '#model/reports/codes.ts';
import { Fault, faults, formatFault, isFaultName } from '#model/reports/faults.ts';
import { runbookAnchors } from '../../../runbook.ts';

const project = join(import.meta.dirname, '../../../..');
const sources = ['agent', 'tasks', 'workflows', 'infra']
  .flatMap((folder) =>
    readdirSync(join(project, folder), { recursive: true, encoding: 'utf8' }).map((file) => join(folder, file)),
  )
  .filter((file) => file.endsWith('.ts') && file !== 'agent/model/reports/faults.ts')
  .map((file) => readFileSync(join(project, file), 'utf8'))
  .join('\n');

const format = ({ message, facts }: Fault) => formatFault({ text: message, ...facts });

describe('a fault', () => {
  test.each(Object.entries(faults))(
    '%s is explained in the runbook and thrown in the sources',
    (name, { meaning, code }) => {
      expect(meaning).toMatch(/^\w.*[^.]$/);
      expect(runbookAnchors).toContain(getHeading(code));
      expect(sources.includes(`'${name}'`)).toBe(true);
    },
  );

  test('has its literal name and points to the runbook', () => {
    const fault = new Fault('LockHeld', 'another has it', { cause: 'why' });
    expect(fault).toMatchObject({ name: 'LockHeld', cause: 'why' });
    expect(format(fault)).toBe('another has it (runbook: docs/runbook.md#lock-held)');
    expect(fault).toBeInstanceOf(Error);
  });

  test('that quotes other faults names only its own heading of the runbook', () => {
    const refusal = new Fault('LockHeld', 'another has it');
    const message = format(new Fault('PreflightFailed', `a: ${refusal.message}; b: ${refusal.message}`));
    expect(message).toBe('a: another has it; b: another has it (runbook: docs/runbook.md#preflight-failed)');
  });

  test.each(['Error', 'toString', '__proto__', 'lockHeld', ''])('%j is not a fault', (name) =>
    expect(isFaultName(name)).toBe(false),
  );

  test('has its own heading, and every heading that the sources name exists', () => {
    expect(new Set(runbookAnchors).size).toBe(runbookAnchors.length);
    expect(runbookAnchors).toEqual(
      expect.arrayContaining([...codes].flatMap(([code, { heading = code, page }]) => (page ? [] : heading))),
    );
    const named = [...sources.matchAll(/docs\/runbook\.md#([a-z-]+)/g)].map(([, slug]) => slug);
    expect(named.filter((slug) => slug !== undefined && !runbookAnchors.includes(slug))).toEqual([]);
  });
});
