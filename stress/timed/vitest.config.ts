import { defineConfig } from 'vitest/config';

export default defineConfig({
  test: {
    include: ['stress/timed/*.test.ts'],
    server: { deps: { external: [/\/dist\/.*\.js$/] } },
    tags: [{ name: 'long' }],
    fileParallelism: false,
    testTimeout: 180_000,
  },
});
