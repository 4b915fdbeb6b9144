/** A project with `declaration: true` can export whatever it gets from the packed package. */
// @module-tag long

import { execFileSync, spawnSync } from 'node:child_process';
import { cpSync, mkdirSync, readFileSync, symlinkSync, writeFileSync } from 'node:fs';
import { join, relative } from 'node:path';

import { afterAll, beforeAll, expect, it } from 'vitest';

import { makeFolder, removeFolder } from '../../support/machine/temporary-folder.ts';
import { root } from './packaged-agent.ts';
import { BuiltDeclarations } from './unnameable-types.ts';

const manifest = JSON.parse(readFileSync(join(root, 'package.json'), 'utf8'));
const entries = Object.entries<{ types?: string }>(manifest.exports).flatMap(([path, { types }]) =>
  types === undefined ? [] : [{ name: `folkmoot${path.slice(1)}`, types }],
);
const declarations = new BuiltDeclarations();
let project: string;
let installed: string;

beforeAll(() => {
  project = makeFolder();
  installed = join(project, 'node_modules/folkmoot');
  mkdirSync(installed, { recursive: true });
  writeFileSync(join(project, 'package.json'), '{ "type": "module" }');
  // Pack a copy without scripts. They would rebuild `dist` under the other tests.
  const copy = join(project, 'copy');
  cpSync(join(root, 'dist'), join(copy, 'dist'), { recursive: true, dereference: true });
  writeFileSync(join(copy, 'package.json'), JSON.stringify({ ...manifest, scripts: {} }));
  const pack = ['pack', '--silent', '--pack-destination', project];
  const archive = execFileSync('npm', pack, { cwd: copy, encoding: 'utf8' }).trim();
  execFileSync('tar', ['-xzf', join(project, archive), '--strip-components=1', '-C', installed]);
  const places = (name: string) =>
    [join(root, 'node_modules', name), join(project, 'node_modules', name)] as const;
  // Through a link, the compiler would not find the public names of XState's types.
  cpSync(...places('xstate'), { recursive: true, dereference: true });
  for (const name of ['rxjs', '@types']) symlinkSync(...places(name));
}, 120_000);

afterAll(() => removeFolder(project));

function compile(program: string): { status: number | null; stdout: string } {
  writeFileSync(join(project, 'program.ts'), program);
  const tsc = join(root, 'node_modules/typescript/bin/tsc');
  const flags = '--strict --declaration --skipLibCheck --outDir out --module nodenext --types node';
  const { status, stdout } = spawnSync(process.execPath, [tsc, ...flags.split(' '), 'program.ts'], {
    cwd: project,
    encoding: 'utf8',
  });
  return { status, stdout };
}

const compiled = { status: 0, stdout: '' };

it.each(entries)('$name has a name for each type that it mentions', ({ types }) => {
  const missing = declarations
    .unnameableFrom(join(installed, types))
    .map(({ name, module }) => `${name} of ${relative(installed, module.path)}`);
  expect(missing, 'Export these types from the entry.').toEqual([]);
});

it('a project exports each machine with its own actions, as a child, and as an actor', () => {
  const entry = declarations.moduleAt(join(installed, manifest.exports['./machines'].types));
  const machines = [...declarations.exportsOf(entry).keys()].filter((name) =>
    name.endsWith('Machine'),
  );
  expect(machines).toContain('checkMachine');
  const uses = [...machines, "followMember(node, 'b')", 'followMember(node)'].map(
    (machine, index) => `
      export const own${index} = all.${machine}.provide({});
      export const parent${index} = setup({ actors: { child: own${index} } }).createMachine({});
      export const context${index} = { ...createActor(own${index}, {} as never).getSnapshot().context };`,
  );
  const head = `
    import { createActor, setup } from 'xstate';
    import * as all from 'folkmoot/machines';
    declare const node: all.FollowedNode;
    export const cluster = setup({ actors: { child: all.followMembers(node) } }).createMachine({});`;
  expect(compile(head + uses.join(''))).toEqual(compiled);
});

it('a project that imports one path exports values whose types belong to another', () => {
  const program = `
    import { connectEtcd } from 'folkmoot/etcd';
    export const registry = await connectEtcd({ url: 'http://127.0.0.1:2379' });
    export const instances = registry.resolve('web');
    export const changes = registry.watch('web');`;
  expect(compile(program)).toEqual(compiled);
});

it('a definition takes a type argument in place of a schema', () => {
  const program = `
    import { defineEvent, defineQuery, type FolkmootNode } from 'folkmoot';
    import { defineService, type Registry } from 'folkmoot/registry';
    declare const node: FolkmootNode;
    declare const registry: Registry;
    interface Job { id: string; note?: string }

    export const event = defineEvent<Job>('x');
    node.on(event).subscribe(({ payload }) => payload.id satisfies string);
    // @ts-expect-error
    node.emit(event, { id: 1 });

    export const query = defineQuery<Job, Job, number>('x');
    for await (const { value } of node.query(query, { id: 'a' })) value satisfies number;

    export const service = defineService<Job>('x', { minHealthy: 2 });
    registry.resolve(service).map(({ meta }) => meta satisfies Job);
    registry.register(service, { meta: { id: 'a' } });
    // @ts-expect-error
    registry.register(service, { meta: { note: 'a' } });
    // @ts-expect-error
    defineService<{ shard: number }>('x');
    registry.register(defineService('x'), { meta: { any: 'a' } });
    registry.resolve(defineService('x')).map(({ meta }) => meta['any']);`;
  expect(compile(program)).toEqual(compiled);
});

it('a point in time can be an Instant, and a check of the code narrows the details', () => {
  const program = `
    /// <reference lib="esnext.temporal" />
    import { FolkmootError, type FolkmootNode } from 'folkmoot';
    declare const node: FolkmootNode;
    declare const error: unknown;
    const now = Temporal.Now.instant();
    export const seen = [node.at(now), node.history({ since: now }), node.why('a').explain(now)];
    // @ts-expect-error
    node.at(Temporal.Now.plainDateISO());

    export const own = new FolkmootError('ERR_TIMEOUT', 'late');
    export const size = FolkmootError.is(error) && error.code === 'ERR_EVENT_SIZE' && error.details;
    if (size) size.bytes satisfies number;
    // @ts-expect-error
    if (size) size.service satisfies string;`;
  expect(compile(program)).toEqual(compiled);
});
