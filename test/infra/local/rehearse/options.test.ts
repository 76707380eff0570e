import { describe, expect, test } from '@jest/globals';
import { minorRange } from '#model/versions/versions.ts';
import { parseRehearseOptions } from '../../../../infra/local/rehearse/options.ts';

const way = ['--from', '2.3.8', '--to', '3.7.4'];

describe('the options of etcd-appliance rehearse', () => {
  test('only require the two releases', () => {
    expect(parseRehearseOptions(way)).toEqual({
      from: '2.3.8',
      to: '3.7.4',
      members: 3,
      everyMs: 10,
      strategy: 'inPlace',
      tls: true,
      report: null,
      keep: false,
    });
  });

  test('are all accepted', () => {
    const more = ['--members', '5', '--every', '20', '--strategy', 'replace', '--report', 'x.html', '--keep'];
    expect(parseRehearseOptions([...way, ...more])).toMatchObject({
      members: 5,
      everyMs: 20,
      strategy: 'replace',
      report: 'x.html',
      keep: true,
    });
  });

  test('create a cluster with or without TLS', () => {
    const patch = ['--from', '3.5.31', '--to', '3.5.36'];
    expect(parseRehearseOptions(patch)?.tls).toBe(true);
    expect(parseRehearseOptions([...patch, '--no-tls'])?.tls).toBe(false);
  });

  test('default to five members of 2.3.8 for an adoption', () =>
    expect(parseRehearseOptions(['--adopt'])).toMatchObject({ adopt: true, from: '2.3.8', members: 5, tls: false }));

  test('are not needed for help', () => expect(parseRehearseOptions(['--help'])).toBeNull());

  test.each([
    [['--to', '3.7.4'], `--from is missing; allowed: X.Y.Z from ${minorRange}`],
    [['--from', '3.5.36'], '--to is missing'],
    [['--adopt', ...way], '--to is only for an upgrade'],
    [['--adopt', '--from', '2.2.5'], "--from is '2.2.5'"],
    [['--from', '1.0.0', '--to', '3.7.4'], "--from is '1.0.0'"],
    [['--from', '3,5', '--to', '3.7.4'], "--from is '3,5'"],
    [['--from', '3.5.36', '--to', '3.4.15'], "--to is '3.4.15'; allowed: a later release than --from (3.5.36)"],
    [['--from', '3.5.36', '--to', '3.5.36'], 'a later release than --from'],
    [['--from', '2.0.0', '--to', '3.7.4'], "--from is '2.0.0', which does not support TLS; allowed: 2.0.5 and later"],
    [[...way, '--members', '4'], "--members is '4'; allowed: 1, 3, 5 or 7"],
    [[...way, '--every', '0'], "--every is '0'; allowed: a whole number from 1 to 1000"],
    [[...way, '--every', '1e2'], "--every is '1e2'"],
    [[...way, '--strategy', 'quick'], `--strategy is 'quick'; allowed: "inPlace" or "replace"`],
    [[...way, '--report', ''], '--report is empty'],
    [[...way, '--fast'], "Unknown option '--fast'"],
  ])('%j are rejected by name', (args, message) => {
    expect(() => parseRehearseOptions(args)).toThrow(message);
  });
});
