/** etcd's alarms, as its database and its log have them. From 3.0 on. Pure. */
import { fieldsOf, idIn, messageOf, numberIn } from '../protobuf/wire.ts';

/** etcdserverpb.AlarmType, by number. */
const alarmTypes = ['NONE', 'NOSPACE', 'CORRUPT'];
/** etcdserverpb.AlarmRequest.AlarmAction */
const actions = { raise: 1, disarm: 2 } as const;
/** Field numbers of etcdserverpb.AlarmMember and AlarmRequest. */
const ofMember = { member: 1, type: 2 } as const;
const ofRequest = { action: 1, member: 2, type: 3 } as const;

export interface StoredAlarm {
  /** 0: no particular member. */
  readonly member: bigint;
  /** `NOSPACE` or `CORRUPT` */
  readonly alarm: string;
}

/** Returns the alarm that a key of the bucket `alarm` describes. */
export function parseAlarmKey(key: Buffer): StoredAlarm {
  const fields = fieldsOf(key);
  return { member: idIn(fields, ofMember.member), alarm: alarmTypes[numberIn(fields, ofMember.type)] ?? 'UNKNOWN' };
}

export function encodeAlarmRequest(action: keyof typeof actions, { member, alarm }: StoredAlarm): Buffer {
  return messageOf(ofRequest, { action: actions[action], member, type: alarmTypes.indexOf(alarm) });
}

/** Returns each name once, sorted. */
export function listAlarmNames(alarms: readonly Pick<StoredAlarm, 'alarm'>[]): readonly string[] {
  return [...new Set(alarms.map(({ alarm }) => alarm))].sort();
}
