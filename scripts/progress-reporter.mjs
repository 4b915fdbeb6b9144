/** A Vitest reporter that prints a line of progress every few seconds, and each failure in full. */

import { MinimalReporter } from 'vitest/node';

/** The clock decides when a line is due, because the longest files run first and end late. */
const lineEveryMs = 5_000;

export default class ProgressReporter extends MinimalReporter {
  #project = '';
  #files = 0;
  #filesDone = 0;
  #testsDone = 0;
  #startedAt = 0;
  #timer;

  onTestRunStart(specifications) {
    super.onTestRunStart(specifications);
    this.#project = specifications[0]?.project.name ?? 'property';
    this.#files = specifications.length;
    this.#startedAt = performance.now();
    this.#timer = setInterval(() => this.#printProgress(), lineEveryMs).unref();
    this.#printProgress();
  }

  onTestCaseResult(test) {
    super.onTestCaseResult(test);
    this.#testsDone += 1;
  }

  onTestModuleEnd(module) {
    super.onTestModuleEnd(module);
    this.#filesDone += 1;
  }

  onTestRunEnd(...results) {
    clearInterval(this.#timer);
    this.#printProgress();
    return super.onTestRunEnd(...results);
  }

  /** `test.mjs` prints the sum of all runs instead. */
  reportTestSummary() {}

  #printProgress() {
    const seconds = Math.round((performance.now() - this.#startedAt) / 1_000);
    const files = `${this.#filesDone} of ${this.#files} files`;
    this.log(`${this.#project}: ${files} and ${this.#testsDone} tests done after ${seconds} s`);
  }
}
