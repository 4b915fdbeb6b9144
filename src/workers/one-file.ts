/**
 * Exports the worker thread's script and the RE2 regex library, for a bundled program that has no `node_modules`. Only
 * `thread-code.ts` imports this module.
 */

export { loadRe2 } from './re2-inside.ts';
export { threadText } from './thread-text.ts';
