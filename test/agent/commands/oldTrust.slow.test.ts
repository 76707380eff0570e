/** The plan of an adoption against real etcd, whose CA is as people have it. */
import { expect, test } from '@jest/globals';
import { clientUrl } from '#model/dns/addresses.ts';
import { commonNames } from '#model/security/certificates.ts';
import { latestPatch } from '#model/versions/minors.ts';
import { handshakeWith } from '../../../agent/clients/etcd/etcdHandshake.ts';
import { presentToEtcd } from '../../../agent/clients/etcd/etcdHttp.ts';
import { surveyOldCluster } from '../../../agent/commands/surveyOldCluster.ts';
import { createOldAccess } from '../../../agent/duties/certificates/oldAccess.ts';
import { describeFailedConnections } from '../../../tasks/adoption/decide/connections.ts';
import { type OldTlsOptions, startOldTlsCluster } from '../../cluster/adoption/oldTlsCluster.ts';
import { onTestFinished } from '../../jest/lifecycle.ts';
import { withRead } from '../../partly.ts';
import { awsAnswering } from '../duties/context.ts';
import { contextWith } from './fakeMember.ts';

async function besideOld(options: OldTlsOptions) {
  const old = await startOldTlsCluster(latestPatch('3.5'), { members: 1, ...options });
  onTestFinished(old.stop);
  onTestFinished(() => presentToEtcd(null));
  await old.enableAuth();
  const newCa = old.openssl.issue('new-ca', { constraints: 'CA:TRUE,pathlen:0' });
  const agent = old.openssl.issue(commonNames.client, { by: newCa });
  const adopt = { endpoints: old.addresses.map((address) => clientUrl(address, true)), secretArn: 'arn' };

  /** Returns the reasons for which the plan is refused. */
  async function plan(fields: object): Promise<readonly string[]> {
    const secret = { ca: old.ca.certificate, certificate: old.root.certificate, key: old.root.key, ...fields };
    const aws = awsAnswering(async () => ({ SecretString: JSON.stringify(secret) }));
    const record = { settings: async () => ({ adopt }), adoption: async () => null };
    const oldAccess = createOldAccess(aws, withRead(record), () => {});
    const { authorities, chain } = await oldAccess.trust();
    const identity = {
      certificate: agent.certificate + chain,
      key: agent.key,
      authorities: newCa.certificate + authorities,
    };
    const transport = { trustOldCluster: async () => presentToEtcd(identity), peerIdentity: () => identity };
    return describeFailedConnections(
      await surveyOldCluster(contextWith({ record, transport, oldAccess, install: async () => 'etcd' })),
    );
  }
  return { old, plan, newCa: newCa.certificate, crossSigned: old.crossSign(newCa.certificate) };
}

test('an intermediate alone is trusted, and neither another CA of its root nor an expired one', async () => {
  const { old, plan, crossSigned } = await besideOld({ isIntermediate: true });
  expect(await plan({ crossSigned })).toEqual([]);
  expect(await handshakeWith(old.addresses[0] ?? '', old.root, 10_000)).toMatchObject({ offersHttp2: true });
  const sibling = old.openssl.issue('sibling-ca', { constraints: 'CA:TRUE', by: old.rootCa });
  expect(await plan({ crossSigned, ca: sibling.certificate })).toEqual([expect.stringMatching(/lacks the CA/)]);

  const request = old.openssl.run('req -new -key old-ca.key -subj /CN=old-ca -addext basicConstraints=CA:TRUE');
  const expired = old.openssl.run(
    'x509 -req -CA old-root.crt -CAkey old-root.key -copy_extensions copy -days -1',
    request,
  );
  expect(await plan({ crossSigned, ca: expired })).toEqual([expect.stringMatching(/expired/)]);
  for (const ca of [expired + old.ca.certificate, old.ca.certificate + expired + old.rootCa.certificate])
    expect(await plan({ crossSigned, ca })).toEqual([]);

  // The member now sends its valid intermediate, which leads to the root.
  await old.sendChain();
  expect(await plan({ crossSigned, ca: expired + old.rootCa.certificate })).toEqual([]);
});

test.each([false, true])('a CA without room for intermediates gets the way that works (%#)', async (isIntermediate) => {
  const { old, plan, newCa, crossSigned } = await besideOld({ isIntermediate, constraints: 'CA:TRUE,pathlen:0' });
  for (const fields of [{}, { crossSigned }]) {
    const reasons = await plan(fields);
    expect(reasons).toEqual([expect.stringMatching(/pathlen.*add the new ca.crt to the trusted CAs/)]);
    expect(reasons.join()).not.toMatch(/sign it/);
  }
  await old.trust(newCa);
  for (const fields of [{}, { crossSigned }]) expect(await plan(fields)).toEqual([]);
});

test('the advice is not the step that the operator has done', async () => {
  const { old, plan, newCa, crossSigned } = await besideOld({ constraints: 'CA:TRUE,pathlen:1' });
  expect(await plan({})).toEqual([expect.stringMatching(/sign it with the old CA/)]);
  expect(await plan({ crossSigned: old.openssl.sign(newCa, old.rootCa) })).toEqual([
    expect.stringMatching(/although the secret has crossSigned.*add the new ca.crt to the trusted CAs/),
  ]);
  const { certificate, key } = old.openssl.issue('stranger', { by: old.rootCa });
  expect(await plan({ crossSigned, certificate, key })).toEqual([
    expect.stringMatching(/do not accept the field certificate/),
  ]);
  expect(await plan({ crossSigned })).toEqual([]);
});
