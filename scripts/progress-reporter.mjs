/** A Vitest reporter that prints a few lines of progress, and each failure in full. */

import { MinimalReporter } from 'vitest/node';

const linesPerRun = 5;

export default class ProgressReporter extends MinimalReporter {
  #files = 0;
  #done = 0;

  onTestRunStart(specifications) {
    super.onTestRunStart(specifications);
    this.#files = specifications.length;
  }

  onTestModuleEnd(module) {
    super.onTestModuleEnd(module);
    this.#done += 1;
    if (this.#done % Math.ceil(this.#files / linesPerRun) === 0 || this.#done === this.#files)
      this.log(`${module.project.name}: ${this.#done} of ${this.#files} files`);
  }

  /** `test.mjs` prints the sum of all runs instead. */
  reportTestSummary() {}
}
