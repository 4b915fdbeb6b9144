/** Exports metrics and spans through the installed `@opentelemetry/api`. Without an SDK, its own providers take them. */

import { createNode } from 'folkmoot';
import { exportMetrics, exportSpans } from 'folkmoot/opentelemetry';

const node = await createNode({ name: 'observed', bind: '127.0.0.1:0', profile: 'local' });
exportMetrics(node);
exportSpans();
await node.join([`127.0.0.1:${node.address.port}`]);
await node.shutdown();
console.log('whole');
