/**
 * The worker thread's script and RE2, for a program that was bundled and has no `node_modules`. Only `thread-code.ts`
 * imports this module.
 */

export { loadRe2 } from './re2-inside.ts';
export { threadText } from './thread-text.ts';
