/** All that is known about each member, and the upkeep of the cluster. */
import { bytesText } from '../../../cli/shared/text.ts';
import type { MemberView, UpkeepView } from '../views.ts';
import { CopyButton } from './button.tsx';
import { Mark } from './mark.tsx';
import { MemberName } from './text.tsx';
import { Upkeep } from './upkeep.tsx';
import { healthStatus } from './words.ts';

export function Members({ members, upkeep }: { members: readonly MemberView[]; upkeep: UpkeepView }) {
  if (members.length === 0) return <p class="quiet">There are no instances yet.</p>;
  return (
    <>
      <table>
        <thead>
          <tr>
            {columns.map((column) => (
              <th key={column} scope="col">
                {column}
              </th>
            ))}
          </tr>
        </thead>
        <tbody>
          {members.map((member) => (
            <Member key={member.instanceId} member={member} />
          ))}
        </tbody>
      </table>
      <Upkeep upkeep={upkeep} />
      {upkeep.timing && <p class="quiet">{describeTiming(upkeep.timing)}</p>}
    </>
  );
}

function describeTiming({ roundTripMs, electionTimeoutMs }: NonNullable<UpkeepView['timing']>): string {
  const timeout = `Election timeout ${electionTimeoutMs} ms`;
  return roundTripMs === 0 ? timeout : `${timeout}, for a measured round trip of ${roundTripMs} ms between the regions`;
}

const columns = ['Member', 'Health', 'Role', 'Version', 'Serves', 'Database', 'Zone', 'Address'] as const;

function Member({ member }: { member: MemberView }) {
  return (
    <tr>
      <th scope="row">
        <MemberName id={member.name} />
        <small class="whole">
          {member.instanceId} <CopyButton text={member.instanceId} what="id" />
        </small>
      </th>
      <td data-label="Health">
        <Mark status={healthStatus[member.health]} word={member.condition ?? member.health} />
        {member.reasons.map((reason) => (
          <small key={reason}>{reason}</small>
        ))}
      </td>
      <td data-label="Role">{member.role === 'leader' ? <strong>★ leader</strong> : (member.role ?? '–')}</td>
      <td data-label="Version">{member.version ?? '–'}</td>
      <td data-label="Serves">
        {member.serves === null ? '–' : transportWords[member.serves.transport]}
        {member.serves?.certificateEndsAt != null && (
          <small>certificate expires {member.serves.certificateEndsAt.slice(0, 10)}</small>
        )}
      </td>
      <td data-label="Database">
        {member.database === null ? '–' : bytesText(member.database.bytes)}
        {member.database !== null && isNearQuota(member.database) && (
          <small>of {bytesText(member.database.quotaBytes)}: near its quota</small>
        )}
        {member.fsyncMs !== null && <small>fsync {member.fsyncMs} ms</small>}
      </td>
      <td data-label="Zone">{member.zone}</td>
      <td data-label="Address">{member.address}</td>
    </tr>
  );
}

const transportWords = { plain: 'HTTP', both: 'HTTP and TLS', tls: 'TLS' } as const;

/** The same threshold as the alarm. */
function isNearQuota({ bytes, quotaBytes }: NonNullable<MemberView['database']>): boolean {
  return bytes >= 0.8 * quotaBytes;
}
