/** Whether a test has put a mock or a spy of Vitest, Jest, `node:test` or Sinon in the place of a function. */
export function isMock(method: object): boolean {
  return Reflect.get(method, 'mock') !== undefined || Reflect.get(method, 'isSinonProxy') === true;
}
