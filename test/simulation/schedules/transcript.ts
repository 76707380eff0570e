/** Turns a trace into a transcript, which stays the same unless the product behaves differently. Pure. */

/** Values that differ between machines or releases, or that any change of the code moves a little. */
const varying: readonly (readonly [RegExp, string])[] = [
  [/\b127\.\d+\.\d+\./g, '127.0.0.'],
  [/\bip-127-\d+-\d+-/g, 'ip-127-0-0-'],
  [/\d{4}-?\d\d-?\d\dT(\d\d):?(\d\d):?(\d\d)(\.\d+)?Z/g, '$1:$2:$3'],
  [/\b(17\d{8})\d{3}(\.\d+)?\b/g, '$1e3'],
  [/arn:aws:states:[\w-]+:\d+:execution:etcd-etcd-|\.etcd\.etcd\.internal\./g, ''],
  [/[0-9a-f]{8}-[0-9a-f-]{27}|(?<!":)\b[0-9a-f]{12,}\b|\bZ[0-9A-F]{20}\b/g, '#'],
  [/-----BEGIN.*?-----END [A-Z ]+-----(\\n)?/g, 'PEM'],
  [/"(pid|\w*[bB]ytes|slowestMs)":[\d.]+/g, '"$1":#'],
  [/\d+\.\d+\.\d+\+\w+/g, 'RELEASE'],
  [/\/\S*\/instances\//g, '/'],
];

/** Other lines show what these cause. */
const noise = /command (received|ended) |settings of etcd|agent started/;

/** Numbers the instances, rounds the time to seconds, and sorts the lines of each second by component. */
export function transcriptOf(trace: readonly string[]): string {
  const instances = [...new Set(trace.join().match(/\bi-[0-9a-f]{17}/g))].sort();
  const lines = trace
    // The scenarios of ClusterBootstrap show how a cluster begins.
    .slice(trace.findIndex((line) => line.endsWith('has a cluster')) + 1)
    .filter((line) => !noise.test(line))
    .map((line) => {
      const numbered = line.replace(/\bi-[0-9a-f]{17}/g, (id) => `i-${instances.indexOf(id) + 1}`);
      const [, second = '', who = '', what = ''] = /^ *(\d+)\.\d+ +(\S+) +(.*)/s.exec(numbered) ?? [];
      return { second, who, what: varying.reduce((text, [from, to]) => text.replace(from, to), what).trim() };
    })
    .toSorted((a, b) => Number(a.second) - Number(b.second) || a.who.localeCompare(b.who, 'en'));
  return lines.map(({ second, who, what }) => `${second.padStart(4)} ${who.padEnd(8)} ${what}\n`).join('');
}
