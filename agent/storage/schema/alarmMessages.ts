/** etcd's alarms, as its database and its log have them. From 3.0 on. Pure. */
import { AlarmAction, AlarmMember, AlarmRequest, AlarmType } from '../protobuf/messages.ts';
import { fieldsOf, idIn, messageOf, numberIn } from '../protobuf/wire.ts';

const actions = { raise: AlarmAction.indexOf('ACTIVATE'), disarm: AlarmAction.indexOf('DEACTIVATE') };

export interface StoredAlarm {
  /** 0: no particular member. */
  readonly member: bigint;
  /** `NOSPACE` or `CORRUPT` */
  readonly alarm: string;
}

/** Returns the alarm that a key of the bucket `alarm` describes. */
export function parseAlarmKey(key: Buffer): StoredAlarm {
  const fields = fieldsOf(key);
  return {
    member: idIn(fields, AlarmMember.memberId),
    alarm: AlarmType[numberIn(fields, AlarmMember.alarm)] ?? 'UNKNOWN',
  };
}

export function encodeAlarmRequest(action: keyof typeof actions, { member, alarm }: StoredAlarm): Buffer {
  return messageOf(AlarmRequest, {
    action: actions[action],
    memberId: member,
    alarm: (AlarmType as readonly string[]).indexOf(alarm),
  });
}

/** Returns each name once, sorted. */
export function listAlarmNames(alarms: readonly Pick<StoredAlarm, 'alarm'>[]): readonly string[] {
  return [...new Set(alarms.map(({ alarm }) => alarm))].sort();
}
