/** The text of docs/settings.md#the-construct, from the doc comments of the construct and the table of its references. */
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { references } from '../cdk/settings/references.ts';

export function constructPage(): string {
  const [props = '', construct = ''] = ['cdk/etcdClusterProps.ts', 'etcdCluster.ts'].map((file) =>
    readFileSync(join(import.meta.dirname, '..', file), 'utf8'),
  );
  const settings = Object.entries(references).map(
    ([name, types]) => [code(name), Object.keys(types).map(code)] as const,
  );
  const withTypes = settings.flatMap(([name, types]) =>
    types.length > 0 ? [`| ${name} | ${types.join(', ')} |`] : [],
  );
  const others = settings.flatMap(([name, types]) => (types.length > 0 ? [] : [name]));
  return `## The construct

\`new EtcdCluster(scope, id, props)\` creates a cluster [in your own CDK app](clients.md#in-your-own-cdk-app).

### Properties

Every setting is a property. \`undefined\` means absent. The construct does not read the context.

${membersOf(props)}

### References

These settings take a token, such as \`topic.topicArn\`, or the construct:

| setting | construct |
| --- | --- |
${withTypes.join('\n')}

These take tokens: ${others.join(', ')}. \`hostedZone\` also takes an \`IHostedZone\`, and \`image\` an \`IMachineImage\`.

\`cdk synth\` cannot check the value of a token. It refuses tokens in other settings, and in those that the stacks of several regions share. The cluster's stack depends on each stack that it refers to, so these cannot use \`loadBalancerDnsName\`.

### Attributes and methods

${membersOf(construct)}
`;
}

/** Returns a table of the public members in a source file, each with the text of its doc comment. */
function membersOf(source: string): string {
  const member =
    /^ {2}\/\*\*((?:(?!\*\/)[\s\S])*)\*\/\n {2}(?:readonly (\w+)\??: (.+);|(?!constructor)(\w+)\((.*)\): (\w+) \{)/gm;
  const rows = [...source.matchAll(member)].map(([, comment = '', field, type, method, parameters = '', result]) => {
    const name = field ?? `${method}(${parameters.replaceAll(/:[^,]+/g, '')})`;
    const text = comment
      .replaceAll(/\s*\n\s*\*?/g, '')
      .replace(/@(param|throws).*?(?=@returns|$)/, '')
      .replace(/@returns(.*?) *(@.*|$)/, 'Returns the$1.')
      .replaceAll(/ \(docs\/[\w-]+\.md[#\w-]*\)/g, '');
    const shown = (type ?? result ?? '').replace(/^readonly | \| undefined$/g, '');
    return `| ${code(name)} | ${code(shown)} | ${text.replaceAll(/\s+/g, ' ').trim()} |`;
  });
  return ['| name | type | description |', '| --- | --- | --- |', ...rows].join('\n');
}

function code(text: string): string {
  return `\`${text}\``;
}
