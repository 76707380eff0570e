// The entry `etcd-appliance/app`. The bundle is imported late, because an older Node cannot parse it.
import './requireNode.mjs';

await import('../../dist/app.mjs');
