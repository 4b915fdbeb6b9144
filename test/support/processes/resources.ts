/** What a test has started, to be ended together when the test is over. */

export class Resources implements AsyncDisposable {
  readonly #members: AsyncDisposable[] = [];

  add<T extends AsyncDisposable>(member: T): T {
    this.#members.push(member);
    return member;
  }

  async [Symbol.asyncDispose](): Promise<void> {
    try {
      await endAll(this.#members.filter((member) => !('endsLast' in member)));
    } finally {
      await endAll(this.#members.filter((member) => 'endsLast' in member));
    }
  }
}

async function endAll(members: readonly AsyncDisposable[]): Promise<void> {
  await Promise.all(members.map((member) => member[Symbol.asyncDispose]()));
}
