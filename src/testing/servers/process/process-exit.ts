/** What `process.exit` throws in a simulated process. Nothing else can keep the next line from running. */

export class ProcessExit extends Error {
  override readonly name = 'ProcessExit';

  constructor(code: number) {
    super(`process.exit(${code}) has ended this simulated server`);
  }
}
