/**
 * Tunes the V8 of Node.js 20 for a process that is mostly idle (docs/COSTS.md). Later versions of V8 have other
 * flags.
 */

const flags = [
  // V8 counts how much of a function has run, but not in what time, so it optimises an idle agent for no
  // benefit. This is four times the default; with ten times, a busy agent stays slow for too long.
  '--interrupt-budget=270336',
  // V8 collects an idle heap up to three times in a row, although the first collection frees nearly all.
  '--memory-reducer-single-gc',
];

/**
 * Once a flag is changed, V8 rejects the compiled code that Node.js ships for its own modules, which doubles the
 * time that a thread takes to start. So the flags wait until the agent runs.
 */
const startMs = 5_000;

/** Only for a process that runs nothing but Folkmoot. */
export function tuneV8(): void {
  if (!process.versions.node.startsWith('20.')) return;
  setTimeout(() => {
    process.getBuiltinModule('node:v8').setFlagsFromString(flags.join(' '));
  }, startMs).unref();
}
