/** Runs the command of version 0.2.0, but ignores the V8 flags that its agent sets on Node.js 20. */

import v8 from 'node:v8';

v8.setFlagsFromString = () => undefined;
await import(new URL('../.cache/released-917c1fb/dist/agent/main.js', import.meta.url));
