import { describe, expect, test } from '@jest/globals';
import { minorRange } from '#model/versions/versions.ts';
import { parseStartOptions } from '../../../../infra/local/start/options.ts';

describe('the options of npm start', () => {
  test('all options', () => {
    const args = ['--members', '5', '--etcd', '3.4.15', '--regions', '1', '--port', '9000', '--data', 'x', '--fresh'];
    expect(parseStartOptions(args)).toEqual({
      members: 5,
      etcd: '3.4.15',
      regions: 1,
      port: 9000,
      data: 'x',
      fresh: true,
      help: false,
    });
  });

  test('no options', () => {
    expect(parseStartOptions([])).toEqual({ data: '.local/cluster', fresh: false, help: false });
  });

  test('with or without TLS', () => {
    expect(parseStartOptions(['--tls']).tls).toBe(true);
    expect(parseStartOptions(['--no-tls']).tls).toBe(false);
  });

  test.each([
    [['--tls', '--no-tls'], '--tls and --no-tls exclude each other'],
    [['--legacy', '4'], "--legacy is '4'; allowed: 3 or 5"],
    [['--legacy', '3', '--members', '1+1+1'], '--legacy and --members 1+1+1 exclude each other'],
    [['--legacy', '5', '--tls'], '--legacy and --tls exclude each other'],
    [['--members', '4'], "--members is '4'; allowed: 1, 3, 5 or 7"],
    [['--members', '3.0'], "--members is '3.0'; allowed: 1, 3, 5 or 7"],
    [['--etcd', '3.10'], `--etcd is '3.10'; allowed: X.Y.Z of a minor from ${minorRange}`],
    [['--etcd', '9.0.1'], `--etcd is '9.0.1'; allowed: X.Y.Z of a minor from ${minorRange}`],
    [['--regions', '4'], "--regions is '4'; allowed: 1, 2 or 3"],
    [['--regions', '3', '--members', '3'], "--members is '3'; allowed with --regions 3: such as 1+1+1"],
    [['--regions', '2', '--members', '1+1+1'], "--members is '1+1+1', which needs --regions 3"],
    [['--members', '1+1+1+1'], "--members is '1+1+1+1', which has 4 regions; allowed: at most 3"],
    [['--members', '1+1+3'], "--members is '1+1+3', which would"],
    [['--members', '3+3+3'], "--members is '3+3+3', which makes 9 members"],
    [['--regions', '2', '--members', '5'], "--members is '5'; allowed with --regions 2: such as 3+2"],
    [['--regions', '1', '--members', '3+2'], "--members is '3+2', which needs --regions 2"],
    [['--members', '3+3'], "--members is '3+3', which would take the quorum from the home region"],
    [['--members', '0+3'], "--members is '0+3', which has no member in the home region"],
    [['--rtt-ms', '80'], '--rtt-ms needs --regions 2'],
    [['--members', '4+1', '--rtt-ms', '1e3'], "--rtt-ms is '1e3'; allowed: a whole number from 0 to 1000"],
    [['--authority-generation', '0'], "--authority-generation is '0'; allowed: a whole number from 1 to 1000"],
    [['--port', '0'], "--port is '0'; allowed: a whole number from 1 to 65535"],
    [['--port', '1e3'], "--port is '1e3'; allowed: a whole number from 1 to 65535"],
    [['--data', ''], '--data is empty; give the name of a folder'],
    [['--member', '3'], "'npx etcd-appliance start --help' lists the options"],
    [['here'], "'npx etcd-appliance start --help' lists the options"],
  ])('%j is rejected', (args, message) => {
    expect(() => parseStartOptions(args)).toThrow(message);
  });
});

test('options accept values as people type them', () => {
  const args = ['--etcd', 'v3.6.17', '--members', ' 3 + 2', '--rtt-ms', '0.1s', '--port', '8080 '];
  expect(parseStartOptions(args)).toMatchObject({ etcd: '3.6.17', farMembers: [2], roundTripMs: 100, port: 8080 });
  expect(parseStartOptions(['--etcd', '3.6']).etcd).toMatch(/^3\.6\.\d+$/);
});
