// Removes optional peers from the output of `npm sbom`: typescript is one of valibot, and is not deployed. npm's own
// --omit=dev and --omit=peer also remove deployed libraries that the tools use too.
import { execFileSync } from 'node:child_process';

const line = 'sbom --sbom-format=cyclonedx --package-lock-only --workspace=etcd-appliance-deployed --omit=optional';
const bill = JSON.parse(execFileSync('npm', line.split(' '), { encoding: 'utf8' }));
const optional = new Set(bill.components.filter(({ scope }) => scope === 'optional').map((one) => one['bom-ref']));
const components = bill.components.filter((one) => !optional.has(one['bom-ref']));
const dependencies = bill.dependencies
  .filter(({ ref }) => !optional.has(ref))
  .map(({ ref, dependsOn }) => ({ ref, dependsOn: dependsOn.filter((one) => !optional.has(one)) }));
console.log(JSON.stringify({ ...bill, components, dependencies }, null, 2));
