/** The example of orders: three servers sell the same seats at once, and agree on who has them. */

import { fileURLToPath } from 'node:url';

import { expect, it } from 'vitest';

import { Child } from '../../support/processes/child.ts';

const example = fileURLToPath(new URL('../../../examples/orders.mjs', import.meta.url));

it('the orders example ends with the same plan on all servers, and sells each seat once', async () => {
  await using program = new Child({ command: process.execPath, args: [example] });
  await program.ended;
  expect({ code: program.process.exitCode, text: program.text() }).toMatchObject({ code: 0 });
  const plans = program.lines.flatMap((line) => line.split(' has ').slice(1));
  expect(plans).toHaveLength(3);
  expect(new Set(plans).size).toBe(1);
  expect(plans[0]).toMatch(/^A1: a guest of \w+, A2: a guest of \w+, A3: a guest of \w+$/);
});
