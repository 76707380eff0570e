/** The fields of the main operations. They read and write the JSON input, which stays the only state of the form. */

import type { ComponentChildren } from 'preact';
import { regionOfZone } from '#model/rules/regions.ts';
import { compareVersions } from '#model/versions/versions.ts';
import type { MemberView } from '../views.ts';

export type Input = Readonly<Record<string, unknown>>;

export interface Surroundings {
  readonly members: readonly MemberView[];
  /** The home region first. */
  readonly regions: readonly string[];
  /** Oldest first. */
  readonly releases: readonly string[];
}

interface FieldsProps extends Surroundings {
  readonly input: Input;
  readonly set: (input: Input) => void;
}

interface MainOperation {
  readonly title: string;
  /** Returns the first input, or why this cluster cannot have the operation. */
  readonly suggest: (surroundings: Surroundings) => Input | string;
  readonly Fields: (props: FieldsProps) => ComponentChildren;
}

/** By state machine. */
export const mainOperations: Readonly<Record<string, MainOperation>> = {
  RollingUpgrade: {
    title: 'Upgrade etcd',
    suggest: ({ releases }) => ({ to: releases.at(-1) ?? 'latest' }),
    Fields: UpgradeFields,
  },
  RotateInstances: { title: 'Replace instances', suggest: () => ({ reason: 'routine' }), Fields: RotationFields },
  MultiregionMigration: { title: 'Change the regions', suggest: suggestMigration, Fields: MigrationFields },
};

function UpgradeFields({ input, set, members, releases }: FieldsProps) {
  const running = members.flatMap(({ version }) => version ?? []);
  const describe = (release: string): string => {
    if (running.includes(release)) return `${release} (runs now)`;
    return running.some((one) => compareVersions(release, one) < 0) ? `${release} (downgrade)` : release;
  };
  return (
    <>
      <Choice
        label="Target release"
        value={input.to}
        options={releases.toReversed().map((release) => [release, describe(release)])}
        choose={(to) => set({ ...input, to })}
      />
      <Choice
        label="Strategy"
        value={input.strategy ?? 'inPlace'}
        options={[
          ['inPlace', 'Restart each member'],
          ['replace', 'Replace each instance'],
        ]}
        choose={(strategy) => set({ ...input, strategy })}
      />
    </>
  );
}

function RotationFields({ input, set, members }: FieldsProps) {
  return (
    <>
      <Choice
        label="Instances"
        value={input.instances ?? 'all'}
        options={[
          ['all', 'All'],
          ...members.map(({ instanceId, zone }) => [instanceId, `${zone}, ${instanceId}`] as const),
        ]}
        choose={(id) => set({ ...input, instances: id === 'all' ? undefined : [id] })}
      />
      <label>
        Reason
        <input
          value={String(input.reason ?? '')}
          onInput={({ currentTarget }) => set({ ...input, reason: currentTarget.value })}
        />
      </label>
    </>
  );
}

const countIn = (region: string | undefined, members: readonly MemberView[]): number =>
  members.filter(({ zone }) => regionOfZone(zone) === region).length;

function buildMigration(region: string, homeMembers: number, secondMembers: number): Input {
  return secondMembers === 0 ? { leaveRegion: region, homeMembers } : { addRegion: region, homeMembers, secondMembers };
}

/** Keeps the size of the cluster: one member moves to an empty region, and the members of another one move home. */
function suggestMigration({ members, regions: [home, ...far] }: Surroundings, chosen?: string): Input | string {
  const region = chosen ?? far.find((one) => countIn(one, members) === 0) ?? far.at(-1);
  if (region === undefined)
    return 'This local cluster has one region. To try a second one, run: npm start -- --data .local/regions --members 3+0';
  const [atHome, there] = [countIn(home, members), countIn(region, members)];
  return there === 0 ? buildMigration(region, Math.max(1, atHome - 1), 1) : buildMigration(region, atHome + there, 0);
}

function MigrationFields({ input, set, ...surroundings }: FieldsProps) {
  const { members, regions } = surroundings;
  const [home, ...far] = regions;
  const region = String(input.addRegion ?? input.leaveRegion ?? '');
  const [atHome, there] = [Number(input.homeMembers), Number(input.secondMembers ?? 0)];
  const counts = (place: string | undefined, numbers: readonly number[]) =>
    numbers.map((count) => [String(count), `${count}${count === countIn(place, members) ? ' (now)' : ''}`] as const);
  return (
    <>
      <Choice
        label="Region that changes"
        value={region}
        options={far.map((one) => [one, one])}
        choose={(one) => set(suggestMigration(surroundings, one) as Input)}
      />
      <Choice
        label={`Members in ${region}`}
        value={there}
        options={counts(region, [0, 1, 2, 3])}
        choose={(count) => set(buildMigration(region, atHome, Number(count)))}
      />
      <Choice
        label={`Members in ${home}`}
        value={atHome}
        options={counts(home, [1, 2, 3, 4, 5, 6, 7])}
        choose={(count) => set(buildMigration(region, Number(count), there))}
      />
    </>
  );
}

interface ChoiceProps {
  readonly label: string;
  readonly value: unknown;
  readonly options: readonly (readonly [value: string, text: string])[];
  readonly choose: (value: string) => void;
}

/** Also shows a value that was typed into the JSON. */
function Choice({ label, value, options, choose }: ChoiceProps) {
  const shown = String(value ?? '');
  const all = options.some(([one]) => one === shown) ? options : [[shown, shown] as const, ...options];
  return (
    <label>
      {label}
      <select value={shown} onChange={({ currentTarget }) => choose(currentTarget.value)}>
        {all.map(([one, text]) => (
          <option key={one} value={one}>
            {text}
          </option>
        ))}
      </select>
    </label>
  );
}
