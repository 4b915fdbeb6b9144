/**
 * The source code of the worker thread and of the RE2 regex library, for a bundled program that has no `node_modules`.
 * The build (`rolldown.config.mjs`) fills it in. Only `thread-code.ts` imports this module.
 */

export interface BundledScripts {
  /** `text-thread.ts` with all that it imports. */
  readonly thread: string;
  /** RE2 as a CommonJS module. It is a text, so that both threads can use one copy. */
  readonly re2: string;
}

export const scripts: BundledScripts = { thread: '', re2: '' };
