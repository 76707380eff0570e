/** An etcd cluster, and a Lambda function that uses it. See README.md. */
import { App, CfnOutput, Duration, Stack } from 'aws-cdk-lib';
import { Vpc } from 'aws-cdk-lib/aws-ec2';
import { Runtime } from 'aws-cdk-lib/aws-lambda';
import { NodejsFunction, OutputFormat } from 'aws-cdk-lib/aws-lambda-nodejs';
import { EtcdCluster } from 'etcd-appliance';

const app = new App();
// Without it, the VPC would have only two availability zones.
const env = { account: process.env.CDK_DEFAULT_ACCOUNT, region: process.env.CDK_DEFAULT_REGION };
const stack = new Stack(app, 'Shop', { env });
const vpc = new Vpc(stack, 'Vpc', { restrictDefaultSecurityGroup: false });

const etcd = new EtcdCluster(stack, 'Orders', { cluster: 'orders', vpc, members: 3 });

const service = new NodejsFunction(stack, 'Service', {
  entry: 'handler.ts',
  runtime: Runtime.NODEJS_26_X,
  // After weeks without a call, the function that signs its certificate needs up to two minutes.
  timeout: Duration.minutes(3),
  vpc,
  environment: { ETCD_DOMAIN: etcd.discoveryDomain },
  bundling: { format: OutputFormat.ESM },
});
etcd.connections.allowDefaultPortFrom(service);
service.addEnvironment('ETCD_CERTIFIER', etcd.grantClientCertificate(service, 'shop'));

new CfnOutput(stack, 'ServiceName', { value: service.functionName });
