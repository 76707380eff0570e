/**
 * HTTP proxy for connections of an instance to AWS and to package repositories. Members connect to each other directly:
 * etcd runs without these variables, and the agent only uses the proxy for AWS and for etcd releases.
 */
import type { HttpProxy } from '../settings/accountSettings.ts';

/** Instance metadata must not be read through a proxy, which would return its own role (Systems Manager user guide). */
const always = ['169.254.169.254', 'localhost', '127.0.0.1'];

/** Returns the variables for the agent. */
export function proxyVariables({ url, except }: HttpProxy): string {
  return `export HTTPS_PROXY='${url}' NO_PROXY='${[...always, ...except].join()}'\n`;
}

/**
 * Returns the commands that configure the proxy for dnf and the AWS CLI in this script, and for the Systems Manager
 * agent (its user guide: Configuring SSM Agent to use a proxy on Linux nodes). Some programs only read the variables in
 * lower case.
 */
export function useProxy({ url, except }: HttpProxy): readonly string[] {
  const variables = [`http_proxy=${url}`, `https_proxy=${url}`, `no_proxy=${[...always, ...except].join()}`];
  const unit = '/etc/systemd/system/amazon-ssm-agent.service.d';
  return [
    `export ${variables.join(' ')}`,
    `mkdir -p ${unit}`,
    `cat > ${unit}/proxy.conf <<'PROXY'\n[Service]\nEnvironment="${variables.join('" "')}"\nPROXY`,
    'systemctl daemon-reload',
    'systemctl try-restart amazon-ssm-agent.service || true',
  ];
}
