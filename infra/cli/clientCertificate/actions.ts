/** The actions of `etcd-appliance client-certificate`. Each returns the text to print. */
import type { KeyObject } from 'node:crypto';
import { existsSync, mkdirSync, writeFileSync } from 'node:fs';
import { authorityName } from '../../../tasks/certificates/decide/certificateContents.ts';
import type { JudgedClient } from '../../../tasks/certificates/decide/clientCertificate.ts';
import { revokedKeyError } from '../../../tasks/certificates/decide/revocation.ts';
import { type ClusterLocation, commandFor } from '../shared/clusterLocation.ts';
import { outcomeText } from '../shared/form.ts';
import { jsonText, say } from '../shared/invocation.ts';
import { refusal } from '../shared/options.ts';
import { localEndpoints, output, useAccount, withCluster } from '../shared/outputs.ts';
import { identityFiles, newKey, pemsOf } from './issue.ts';
import { issuerOf, keptKey, keptProperties, refuseForeignFiles, withAuthorities } from './keptFiles.ts';
import { type ClientCertificateOptions, defaultDays } from './options.ts';
import { checkReplaceable, replaceFile } from './replaceFile.ts';
import { dismissedText, type Issued, issuedJson, issuedOutcome } from './text.ts';

/** Imported late, because the SDK's clients read region and credentials when they are created. */
const signerCalls = () => import('./ask.ts');

export function dismiss(of: ClusterLocation, name: string, json = false): Promise<string> {
  return withCluster(of, async (outputs) => {
    const client = await (await signerCalls()).requestDismissal(output(outputs, 'CertificateSigner'), name);
    return json ? jsonText(client) : dismissedText(client);
  });
}

/** Issues or renews a certificate. After a crash at any point, the client has files that work together. */
export function certify(options: ClientCertificateOptions, name: string): Promise<string> {
  return withSigner(options, (signer) => certifyBy(signer, options, name));
}

async function certifyBy(
  { outputs, awsOptions, request }: Signer,
  options: ClientCertificateOptions,
  name: string,
): Promise<string> {
  const files = identityFiles(options.out, name);
  const renews = options.action === 'renew';
  // Never overwrite a key: it may be the only one for a certificate in use.
  if (!renews && existsSync(files.key))
    throw refusal(`--out: ${files.key} already exists; add --renew to keep this key, or choose another folder`);
  const firstKey = renews ? keptKey(files.key) : newKey();
  mkdirSync(options.out, { recursive: true });
  // Checked before the request: a certificate that is issued ends the alarm, also if it does not reach its file.
  const replaced = [files.authorities, files.certificate];
  for (const file of replaced) checkReplaceable(file);
  if (!renews) refuseForeignFiles(replaced, (issuer) => mayBeOwn(issuer, outputs.ClusterName));
  const kept = renews ? keptProperties(files.certificate, firstKey) : {};
  const gateway = options.gateway || kept.gateway === true;
  const days = options.days ?? kept.days ?? defaultDays;
  const requestFor = async (key: KeyObject, serial?: string) => {
    const client = { name, days, key: pemsOf(key).publicKey, ...(gateway && { gateway }) };
    return { key, answer: await request({ ...client, ...(serial && { renews: serial }) }) };
  };
  const { key, answer } = await requestFor(firstKey, kept.serial).catch((error: Error) => {
    if (error.name !== revokedKeyError) throw error;
    checkReplaceable(files.key);
    say(`The key in ${files.key} is revoked, so a new key replaces it.`);
    return requestFor(newKey());
  });
  const { privateKey } = pemsOf(key);

  if (!renews) {
    refuseForeignFiles(replaced, (issuer) => issuer === issuerOf(answer.certificate));
    writeFileSync(files.key, privateKey, { mode: 0o600, flag: 'wx', flush: true });
  }
  if (key !== firstKey) replaceFile(files.key, privateKey);
  const authorities = withAuthorities(files.authorities, answer.trusted);
  // The CA file is first: a rotation takes a new certificate as proof that the client has the new authority.
  if (authorities !== null) replaceFile(files.authorities, authorities);
  replaceFile(files.certificate, answer.certificate);
  if (answer.advice?.warning !== undefined) say(`Warning: ${answer.advice.warning}`);
  const issued = { name, answer, files, hasOtherAuthorities: renews && authorities !== null, outputs, awsOptions };
  if (options.json) return issuedJson(issued);
  return outcomeText(issuedOutcome(issued, renews, localEtcdctl(options, name)));
}

function localEtcdctl({ of, certifier, out }: ClientCertificateOptions, name: string): string | null {
  if (certifier !== null || !('data' in of)) return null;
  return commandFor(of, 'etcdctl', '--name', name, '--certificates', out);
}

/** @param cluster absent: only the signer's answer tells it */
function mayBeOwn(issuer: string, cluster: string | undefined): boolean {
  return new RegExp(`^CN=${authorityName(cluster ?? '.+')}$`).test(issuer);
}

type Request = Omit<JudgedClient, 'askedBy'>;

interface Signer extends Pick<Issued, 'outputs' | 'awsOptions'> {
  request(client: Request): Promise<Issued['answer']>;
}

function withSigner(
  { of, certifier }: ClientCertificateOptions,
  work: (signer: Signer) => Promise<string>,
): Promise<string> {
  const profileOption = (profile: string | null) => (profile === null ? [] : ['--profile', profile]);
  if (certifier !== null) {
    const { arn, profile } = certifier;
    say(`Cluster of the certifier ${arn}`);
    useAccount({ profile, region: null });
    const request = async ({ key, gateway, renews }: Request) =>
      (await signerCalls()).requestByAlias(arn, { key, ...(gateway && { gateway }), ...(renews && { renews }) });
    return work({ outputs: {}, awsOptions: profileOption(profile), request });
  }
  return withCluster(of, (outputs) => {
    const signer = output(outputs, 'CertificateSigner');
    const request = async (client: Request) => (await signerCalls()).requestClientCertificate(signer, client);
    if ('stack' in of) return work({ outputs, awsOptions: profileOption(of.profile), request });
    // The names of a local cluster resolve only with its own DNS server.
    const ClientEndpoints = localEndpoints(of.data)?.join();
    const awsOptions = ['--endpoint-url', process.env.AWS_ENDPOINT_URL ?? ''];
    return work({ outputs: { ...outputs, ...(ClientEndpoints && { ClientEndpoints }) }, awsOptions, request });
  });
}
