import { describe, expect, test } from '@jest/globals';
import type { MachineName } from '../../../../infra/cdk/operations/machines.ts';
import { allStates, defaultLabel, parseDefinition } from '../../../../infra/local/page/definition.ts';
import { elementId, graphOf, ruleLabel } from '../../../../infra/local/page/graph.ts';
import { svgOf } from '../../../../infra/local/page/svg.ts';
import { definitionsWith, machineNames, settings } from '../../../workflows/definitions.ts';
import { definition } from './rehearsal.ts';

const pass = { Type: 'Pass', End: true } as const;

/** Returns `a -> b [class]` for every edge. */
function edges(dot: string): string[] {
  const found = dot.matchAll(/"((?:[^"\\]|\\.)*)" -> "((?:[^"\\]|\\.)*)" \[(.*)\];/g);
  const short = (name = ''): string => name.replace(/^state:/, '');
  return [...found].map(([, from, to, rest = '']) => {
    const label = /label="\s*(.*?)\s*"/.exec(rest)?.[1]?.replaceAll(' \\n ', ' ');
    const how = rest.includes('style=dashed') ? '~>' : '->';
    return `${short(from)} ${how} ${short(to)}${label ? `: ${label}` : ''}`;
  });
}

describe('graphOf', () => {
  test('leads from Start through every transition to End', () => {
    expect(edges(graphOf(definition)).sort()).toEqual(
      [
        'Start -> Read the cluster record',
        'Read the cluster record -> Already created?',
        'Already created? -> Cluster created: yes',
        'Already created? -> Wait until the instances are in service: no',
        'Wait until the instances are in service -> Each member',
        'Each member -> Wait until the member is healthy',
        'Wait until the member is healthy -> Mark the cluster created',
        'Mark the cluster created -> Cluster created',
        'Cluster created -> End',
        'Read the cluster record ~> Bootstrap failed: if this or a later step fails',
        'Wait until the instances are in service ~> Bootstrap failed: on the error instances not in service',
      ].sort(),
    );
  });

  test('draws a frame around a Map and around each branch of a Parallel', () => {
    const dot = graphOf({
      StartAt: 'Both',
      States: {
        Both: {
          Type: 'Parallel',
          End: true,
          Branches: [
            { StartAt: 'Left', States: { Left: pass } },
            {
              StartAt: 'Right',
              States: { Right: { Type: 'Map', End: true, ItemProcessor: { StartAt: 'Each', States: { Each: pass } } } },
            },
          ],
        },
      },
    });
    expect(dot.match(/subgraph \S+/g)).toEqual([
      'subgraph cluster_0',
      'subgraph cluster_0_0',
      'subgraph cluster_0_1',
      'subgraph cluster_1',
    ]);
    expect(edges(dot)).toEqual([
      'Start -> Both',
      'Both -> Left',
      'Left -> exit:0',
      'Both -> Right',
      'Right -> Each',
      'Each -> exit:0',
      'exit:0 -> End',
    ]);
  });

  test('marks the states that only a Catch leads to, also inside a container', async () => {
    const Catch = (Next: string) => [{ ErrorEquals: ['States.ALL'], Next }];
    const svg = await svgOf(
      graphOf({
        StartAt: 'Work',
        States: {
          Work: { Type: 'Task', Next: 'Check', Catch: Catch('Undo') },
          Check: { Type: 'Task', Next: 'Done', Catch: Catch('Done') },
          Undo: { Type: 'Map', Next: 'Explain', ItemProcessor: { StartAt: 'Each', States: { Each: pass } } },
          Explain: { Type: 'Pass', Next: 'Check' },
          Done: { Type: 'Succeed' },
        },
      }),
    );
    const faint = [...svg.replaceAll('&#45;', '-').matchAll(/id="state:(\w+)" class="[^"]*after-error/g)];
    expect(faint.map(([, name]) => name).sort()).toEqual(['Each', 'Explain', 'Undo']);
  });

  test('merges several edges to the same state', () => {
    const dot = graphOf({
      StartAt: 'Ask',
      States: {
        Ask: {
          Type: 'Choice',
          Choices: [
            { Variable: '$.a', StringEquals: 'x', Next: 'Done' },
            { Variable: '$.a', StringEquals: 'y', Next: 'Done' },
          ],
          Default: 'Ask',
        },
        Done: { Type: 'Succeed' },
      },
    });
    expect(edges(dot)).toEqual(['Start -> Ask', 'Ask -> Ask: otherwise', 'Ask -> Done: x, y', 'Done -> End']);
  });

  test.each(['Say "yes"', 'a\\N\\G', 'R&D &lt; <b>', "it's 100 %", 'ñ ✓', 'Start', 'two\nlines', '</title><script>'])(
    'keeps the name %j unchanged',
    async (name) => {
      const svg = await svgOf(graphOf({ StartAt: name, States: { [name]: pass } }));
      const id = /<g id="(state:[^"]*)" class="node state/.exec(svg.replaceAll('&#45;', '-'))?.[1] ?? '';
      expect(id.replaceAll('&#39;', "'")).toBe(elementId(name));
      expect(decodeURIComponent(elementId(name).slice('state:'.length))).toBe(name);
      const texts = [...svg.matchAll(/<text[^>]*>([^<]*)<\/text>/g)].map(([, text]) => plain(text ?? ''));
      expect(texts.filter((text) => text !== 'Start' && text !== 'End').join(' ')).toBe(
        name === 'Start' ? '' : name.replace('\n', ' '),
      );
      expect(svg).not.toContain('<script');
    },
  );
});

const ofThreeMembers = definitionsWith({ ...settings, members: 3 });
const withThreeMembers = (machine: MachineName) => parseDefinition(JSON.stringify(ofThreeMembers(machine)));

async function drawRows(machine: MachineName) {
  const svg = await svgOf(graphOf(withThreeMembers(machine)));
  const texts = [...svg.matchAll(/<text[^>]* x="(.+?)" y="(.+?)"[^>]*>(.*?)</g)]
    .map(([, x, y, text = '']) => ({ x: Number(x), y: Number(y), text: plain(text).trim() }))
    .sort((a, b) => a.x - b.x);
  return [...Map.groupBy(texts, ({ y }) => y).values()];
}

test.each([
  ['UpgradeHop', '1,2,3'],
  ['UpgradeHopByReplacement', '1,2,3,1,2,3'],
  ['RotateInstances', '1,2,3'],
  ['MultiregionMigration', '1,1,2,2,3,3'],
] as const)('%s has each member below the one before', async (machine, order) => {
  const ofMember = /^(?:Upgrade|Begin with|Replace|Add|Remove) (?:member|instance) (\d)/;
  const rows = (await drawRows(machine)).sort(([a], [b]) => (a?.y ?? 0) - (b?.y ?? 0));
  const numbers = rows.map((row) => row.flatMap(({ text }) => ofMember.exec(text)?.[1] ?? []).join(' beside '));
  expect(numbers.filter(Boolean).join()).toBe(order);
});

describe.each(machineNames)('the drawing of %s', (machine) => {
  test('labels the edges of each choice with its comments, which the console shows too', () => {
    const choices = allStates(withThreeMembers(machine)).filter(([, { Type }]) => Type === 'Choice');
    const unlabelled = choices.filter(([, state]) =>
      [defaultLabel(state), ...(state.Choices ?? []).map(({ Comment = '' }) => Comment)].some((label) =>
        /^(otherwise)?$|[a-z][A-Z]/.test(label),
      ),
    );
    expect(unlabelled.map(([name]) => name)).toEqual([]);
  });

  test('has space between neighbouring labels', async () => {
    const texts = (await drawRows(machine)).flat();
    // Half of a letter in a wide font of 11.5 px, such as DejaVu Sans.
    const halfWidth = ({ text }: { text: string }) => text.length * 3.4;
    const overlapping = texts.filter((a) =>
      texts.some((b) => a.x < b.x && Math.abs(a.y - b.y) < 11 && b.x - a.x < halfWidth(a) + halfWidth(b)),
    );
    expect(overlapping).toEqual([]);
  });
});

describe('ruleLabel', () => {
  test.each([
    [{ Variable: '$.a', BooleanEquals: true, Next: 'x' }, 'a'],
    [{ Variable: '$.a', BooleanEquals: false, Next: 'x' }, 'not a'],
    [{ Variable: '$.a', StringEquals: 'healthy', Next: 'x' }, 'healthy'],
    [{ Variable: '$.a', NumericLessThanEquals: 3, Next: 'x' }, 'a ≤ 3'],
    [
      {
        And: [
          { Variable: '$.a', NumericEquals: 1 },
          { Variable: '$.a', BooleanEquals: true },
        ],
        Next: 'x',
      },
      'a = 1 and a',
    ],
    [
      {
        Or: [
          { Variable: '$.a', StringEquals: 'b' },
          { Variable: '$.a', StringEquals: 'c' },
        ],
        Next: 'x',
      },
      'b or c',
    ],
    [{ Variable: '$.a', StringEquals: 'x'.repeat(60), Next: 'x' }, `${'x'.repeat(39)}…`],
    [{ Variable: '$.a', NumericEquals: 1, Comment: 'one left', Next: 'x' }, 'one left'],
    [{ Next: 'x' }, ''],
  ])('the rule %j has the label %j', (rule, label) => {
    expect(ruleLabel(rule)).toBe(label);
  });
});

function plain(text: string): string {
  return text
    .replaceAll('&#45;', '-')
    .replaceAll('&#39;', "'")
    .replaceAll('&#160;', ' ')
    .replaceAll('&quot;', '"')
    .replaceAll('&lt;', '<')
    .replaceAll('&gt;', '>')
    .replaceAll('&amp;', '&');
}
