/** Runs the command of version 0.2.0 without the V8 flags and the code cache that later versions no longer have. */

import module from 'node:module';
import v8 from 'node:v8';

v8.setFlagsFromString = () => undefined;
// Where Node.js has a compile cache, later versions use that cache. So 0.2.0 keeps its own cache there.
if (module.enableCompileCache === undefined) process.env.NODE_DISABLE_COMPILE_CACHE = '1';
await import(new URL('../.cache/released-917c1fb/dist/agent/main.js', import.meta.url));
