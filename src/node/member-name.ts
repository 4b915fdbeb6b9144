import { isObject } from '../utils/is-object.ts';

/** Lets a JavaScript caller pass a member where its name is wanted. */
export function memberName(given: string): string {
  const value: unknown = given;
  return isObject(value) && typeof value['name'] === 'string' ? value['name'] : given;
}
