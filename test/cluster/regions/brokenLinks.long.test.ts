/** Closed, cut and slow links between three regions, with real etcd. */
import './brokenLinkCases.ts';
