/** A bootstrap that fails after the members have formed, with real etcd. */
import './unfinishedCases.ts';
