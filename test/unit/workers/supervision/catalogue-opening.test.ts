import { describe, expect, it } from 'vitest';

import { catalogueDefaults } from '../../../../src/catalogue/settings.ts';
import type { CatalogueStart } from '../../../../src/catalogue/settings.ts';
import { FolkmootError } from '../../../../src/model/error.ts';
import { CatalogueOpening } from '../../../../src/workers/supervision/catalogue-opening.ts';
import type { OpeningRuntime } from '../../../../src/workers/supervision/catalogue-opening.ts';

const start: CatalogueStart = { limits: catalogueDefaults, epoch: 5 };
const lost = new FolkmootError('ERR_WORKER', 'it was lost', {});

/** Lives that do what a test says. */
class FakeRuntime implements OpeningRuntime {
  readonly opened: CatalogueStart[] = [];
  running: () => Promise<void> = () => Promise.resolve();
  answer: () => Promise<unknown> = () => Promise.resolve();

  async open(asked: CatalogueStart) {
    this.opened.push(asked);
    await this.answer();
    return { kind: 'open-catalogue', epoch: asked.epoch } as const;
  }
}

describe('opening the catalogue', () => {
  it('sends the command to the running engine, and starts each later engine with the catalogue open', async () => {
    const runtime = new FakeRuntime();
    const opening = new CatalogueOpening(runtime, undefined);
    expect(opening.forNextInstance()).toBeUndefined();
    await opening.open(start);
    expect(runtime.opened).toEqual([start]);
    expect(opening.forNextInstance()).toEqual(start);
    expect(opening.forNextInstance()).toEqual(start);
  });

  it('is done once', async () => {
    const runtime = new FakeRuntime();
    const opening = new CatalogueOpening(runtime, undefined);
    await opening.open(start);
    await expect(opening.open(start)).rejects.toMatchObject({ code: 'ERR_STATE' });
    const given = new CatalogueOpening(runtime, start);
    await expect(given.open(start)).rejects.toMatchObject({ code: 'ERR_STATE' });
    expect(runtime.opened).toHaveLength(1);
  });

  it('is not repeated after a lost thread if the next engine starts with the catalogue open', async () => {
    const runtime = new FakeRuntime();
    const opening = new CatalogueOpening(runtime, undefined);
    opening.forNextInstance();
    runtime.answer = () => {
      runtime.running = async () => {
        opening.forNextInstance();
      };
      return Promise.reject(lost);
    };
    await opening.open(start);
    expect(runtime.opened).toHaveLength(1);
  });

  it('is repeated after a lost thread if the next engine has started without the catalogue', async () => {
    const runtime = new FakeRuntime();
    const opening = new CatalogueOpening(runtime, undefined);
    opening.forNextInstance();
    runtime.answer = () => {
      runtime.answer = () => Promise.resolve();
      return Promise.reject(lost);
    };
    await opening.open(start);
    expect(runtime.opened).toEqual([start, start]);
  });

  it('rejects with the engine’s error, and can be tried again', async () => {
    const runtime = new FakeRuntime();
    const opening = new CatalogueOpening(runtime, undefined);
    const refusal = new FolkmootError('ERR_TAGS_SIZE', 'no room for the tag', {});
    runtime.answer = () => Promise.reject(refusal);
    await expect(opening.open(start)).rejects.toBe(refusal);
    expect(opening.forNextInstance()).toBeUndefined();
    runtime.answer = () => Promise.resolve();
    await opening.open(start);
    expect(opening.forNextInstance()).toEqual(start);
  });

  it('fails if no engine runs any more', async () => {
    const runtime = new FakeRuntime();
    const opening = new CatalogueOpening(runtime, undefined);
    runtime.running = () => Promise.reject(lost);
    await expect(opening.open(start)).rejects.toBe(lost);
    expect(runtime.opened).toEqual([]);
  });
});
