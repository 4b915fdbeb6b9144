/**
 * Preloaded by a process of the long run. The engine's thread collects its garbage and reports its heap on
 * request, because garbage that waits for a collection would look like growth.
 */

const { BroadcastChannel, isMainThread } = require('node:worker_threads');

if (!isMainThread) {
  const channel = new BroadcastChannel('thread-heap');
  channel.addEventListener('message', () => {
    globalThis.gc();
    channel.postMessage(process.memoryUsage().heapUsed);
  });
  channel.unref();
}
