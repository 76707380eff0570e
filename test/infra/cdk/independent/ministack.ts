/**
 * ministack, an independent emulator of AWS, and the pinned `cdk` command against it. It runs Lambda functions as
 * processes of this machine, without Docker, and starts no EC2 instances.
 */
import { execFile } from 'node:child_process';
import { mkdirSync } from 'node:fs';
import { delimiter, dirname, join } from 'node:path';
import { promisify } from 'node:util';
import { project } from '../../../../infra/cdk/operations/bundles.ts';
import { account } from '../../../../infra/local/aws/place.ts';
import { ownAddress } from '../../../loopback.ts';
import { type PythonServer, startPythonServer } from '../../../pythonTools.ts';

const run = promisify(execFile);

/** Makes requests to other machines fail immediately, since nothing listens at this proxy. */
const offline = { HTTPS_PROXY: 'http://127.0.0.1:9', NODE_USE_ENV_PROXY: '1' };

/**
 * Starts ministack with three corrections: the preflight needs a call that it lacks, its CloudFormation creates public
 * hosted zones only, and it rejects a new stack that imports a bucket, because the name exists. An assertion fails when
 * ministack no longer needs one of the first two.
 */
const program = `
from ministack.core import lambda_runtime
from ministack.core.responses import get_region
from ministack.services import ec2, route53
from ministack.services.cloudformation import provisioners

call = 'DescribeInstanceTypeOfferings'
assert call not in ec2._ACTION_MAP, f'delete the correction: ministack has {call}'
def offerings(_):
    items = [f'<item><instanceType>m5.large</instanceType><location>{get_region()}{zone}</location></item>' for zone in 'abc']
    return ec2._xml(200, call + 'Response', f'<instanceTypeOfferingSet>{"".join(items)}</instanceTypeOfferingSet>')
ec2._ACTION_MAP[call] = offerings

hosted_zones = provisioners._RESOURCE_HANDLERS['AWS::Route53::HostedZone']
create = hosted_zones['create']
def create_private(logical_id, properties, stack):
    created = create(logical_id, properties, stack)
    zone = route53._zones[created[0]]
    assert not zone['private'], 'delete the correction: ministack creates private zones'
    zone.update(private=True, vpcs=properties['VPCs'])
    return created
hosted_zones['create'] = create_private

provisioners.s3_bucket_name_conflict = lambda name: None

# Without these, functions would call 127.0.0.1, and could reach other machines.
lambda_runtime._HOST_PROCESS_ENV += ('AWS_ENDPOINT_URL', 'HTTPS_PROXY', 'NODE_USE_ENV_PROXY')

sys.argv = ['ministack']
from ministack.app import main
main()
`;

/** @param folder for its files; delete it after `stop` */
export function startMinistack(folder: string): Promise<PythonServer> {
  const address = ownAddress(7);
  const port = '4566';
  mkdirSync(folder, { recursive: true });
  return startPythonServer('ministack', program, {
    ...offline,
    BIND_HOST: address,
    MINISTACK_HOST: address,
    GATEWAY_PORT: port,
    // For the Lambda functions.
    AWS_ENDPOINT_URL: `http://${address}:${port}`,
    PATH: [dirname(process.execPath), process.env.PATH].join(delimiter),
    TMPDIR: folder,
    IOT_MTLS_ENABLED: '0',
  });
}

/** @throws Error with the output of a failed command */
export async function cdk(endpoint: string, region: string, folder: string, ...args: readonly string[]): Promise<void> {
  const env = {
    ...offline,
    PATH: process.env.PATH,
    HOME: folder,
    AWS_ENDPOINT_URL: endpoint,
    AWS_REGION: region,
    // ministack derives the account from it.
    AWS_ACCESS_KEY_ID: account,
    AWS_SECRET_ACCESS_KEY: 'test',
    CDK_DISABLE_CLI_TELEMETRY: 'true',
  };
  const command = [join(project, 'node_modules', 'aws-cdk', 'bin', 'cdk'), ...args, '--no-notices'];
  await run(process.execPath, command, { cwd: folder, env, maxBuffer: 64 * 1024 ** 2 });
}
