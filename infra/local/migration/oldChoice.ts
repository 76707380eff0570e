/** Converts the cluster.json of earlier releases, which is read before the folder is opened. */

interface OldFields {
  /** Of releases with at most two regions. */
  readonly secondMembers?: number;
  /** Of version 0.1. */
  readonly remoteMembers?: number;
}

/** Clusters from before TLS was supported have no field `tls`. */
export function convertChoice({ remoteMembers, secondMembers = remoteMembers, ...saved }: OldFields): object {
  return { tls: false, ...(secondMembers !== undefined && { farMembers: [secondMembers] }), ...saved };
}
