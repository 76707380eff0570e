/**
 * The field numbers of the messages in etcd's files, with the names of its .proto files in camel case. Unused fields are
 * omitted. The agent's gRPC client takes the same messages from here. Fields are in ascending order, for `messageOf`.
 */

// server/storage/wal/walpb/record.proto. Other packages have the same names.
export const walpb = {
  Record: { type: 1, crc: 2, data: 3 },
  Snapshot: { index: 1, term: 2, confState: 3 },
} as const;

// server/etcdserver/api/snap/snappb/snap.proto
export const snappb = { Snapshot: { crc: 1, data: 2 } } as const;

// go.etcd.io/raft: raftpb/raft.proto
export const Entry = { type: 1, term: 2, index: 3, data: 4 } as const;
export const HardState = { term: 1, vote: 2, commit: 3 } as const;
export const Snapshot = { data: 1, metadata: 2 } as const;
export const SnapshotMetadata = { confState: 1, index: 2, term: 3 } as const;
export const ConfState = { voters: 1, learners: 2 } as const;
export const ConfChange = { id: 1, type: 2, nodeId: 3, context: 4 } as const;

// api/etcdserverpb/etcdserver.proto
export const Metadata = { nodeId: 1, clusterId: 2 } as const;
/** Of the v2 API. */
export const Request = { method: 2, path: 3, val: 4, recursive: 12 } as const;

// api/etcdserverpb/raft_internal.proto
export const RequestHeader = { username: 2, authRevision: 3 } as const;
export const InternalRaftRequest = {
  v2: 2,
  range: 3,
  put: 4,
  deleteRange: 5,
  txn: 6,
  compaction: 7,
  leaseGrant: 8,
  leaseRevoke: 9,
  alarm: 10,
  leaseCheckpoint: 11,
  header: 100,
  authEnable: 1000,
  authDisable: 1011,
  authenticate: 1012,
  authStatus: 1013,
  authUserAdd: 1100,
  authUserDelete: 1101,
  authUserGet: 1102,
  authUserChangePassword: 1103,
  authUserGrantRole: 1104,
  authUserRevokeRole: 1105,
  authUserList: 1106,
  authRoleList: 1107,
  authRoleAdd: 1200,
  authRoleDelete: 1201,
  authRoleGet: 1202,
  authRoleGrantPermission: 1203,
  authRoleRevokePermission: 1204,
  clusterVersionSet: 1300,
  clusterMemberAttrSet: 1301,
  downgradeInfoSet: 1302,
} as const;

// api/etcdserverpb/rpc.proto
export const RangeRequest = { key: 1, rangeEnd: 2, limit: 3, revision: 4, serializable: 7 } as const;
export const PutRequest = { key: 1, value: 2, lease: 3, prevKv: 4, ignoreValue: 5, ignoreLease: 6 } as const;
export const DeleteRangeRequest = { key: 1, rangeEnd: 2, prevKv: 3 } as const;
export const RequestOp = { requestRange: 1, requestPut: 2, requestDeleteRange: 3, requestTxn: 4 } as const;
/** The other operands follow `version` in the order of the enum CompareTarget. */
export const Compare = { result: 1, target: 2, key: 3, version: 4, rangeEnd: 64 } as const;
export const TxnRequest = { compare: 1, success: 2, failure: 3 } as const;
export const CompactionRequest = { revision: 1, physical: 2 } as const;
export const LeaseGrantRequest = { ttl: 1, id: 2 } as const;
export const LeaseRevokeRequest = { id: 1 } as const;
export const AlarmRequest = { action: 1, memberId: 2, alarm: 3 } as const;
export const AlarmMember = { memberId: 1, alarm: 2 } as const;
export const AuthUserGrantRoleRequest = { user: 1, role: 2 } as const;
export const AuthUserRevokeRoleRequest = { name: 1, role: 2 } as const;
export const AuthRoleGrantPermissionRequest = { name: 1, perm: 2 } as const;
export const AuthRoleRevokePermissionRequest = { role: 1, key: 2, rangeEnd: 3 } as const;
/** The names of an enum, by number. */
export const AlarmAction = ['GET', 'ACTIVATE', 'DEACTIVATE'] as const;
export const AlarmType = ['NONE', 'NOSPACE', 'CORRUPT'] as const;

// api/membershippb/membership.proto
export const ClusterMemberAttrSetRequest = { memberId: 1 } as const;

// api/mvccpb/kv.proto
export const KeyValue = { key: 1, createRevision: 2, modRevision: 3, version: 4, value: 5, lease: 6 } as const;

// api/authpb/auth.proto
export const User = { roles: 3 } as const;
export const Role = { keyPermission: 2 } as const;
export const Permission = { permType: 1, key: 2, rangeEnd: 3 } as const;

// server/lease/leasepb/lease.proto
export const Lease = { ttl: 2 } as const;
