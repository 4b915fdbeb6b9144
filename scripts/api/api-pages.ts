/** Makes the API reference in docs/api: one page for each subpath in the `exports` of package.json, and the limits. */

import { relative } from 'node:path';
import { boundsTables } from '../tables/bounds.ts';
import { code, tableOf } from '../tables/markdown.ts';
import { root } from '../tables/root.ts';
import { Declarations } from './declarations.ts';
import type { Declaration } from './declarations.ts';
import { proseOf } from './prose.ts';
import { signaturesOf } from './signature.ts';
import type { Kind, Signature } from './signature.ts';
import { readSubpaths } from './subpaths.ts';
import type { Subpath } from './subpaths.ts';

/** Where a declaration is printed: in the first subpath that exports it. The other subpaths link there. */
interface Home {
  readonly subpath: Subpath;
  readonly name: string;
  readonly signatures: readonly Signature[];
  readonly isExported: boolean;
}

const sections: readonly (readonly [title: string, kinds: readonly Kind[]])[] = [
  ['Functions', ['function']],
  ['Classes', ['class']],
  ['Constants', ['const']],
  ['Types', ['interface', 'type']],
];

const notice = '<!-- Made by `npm run docs` from the declarations in src. Do not edit. -->';

/** The text of each page, by its path from the root of the repository. */
export function apiPages(): ReadonlyMap<string, string> {
  const reference = new Reference();
  const pages = reference.subpaths.map(
    (subpath) => [`docs/api/${subpath.file}`, reference.pageOf(subpath)] as const,
  );
  return new Map([
    ['docs/api/README.md', indexOf(reference.subpaths)],
    ['docs/api/limits.md', limitsPage()],
    ...pages,
  ]);
}

class Reference {
  readonly #declarations = new Declarations();
  readonly #homes = new Map<Declaration, Home>();
  readonly subpaths = readSubpaths(this.#declarations);

  constructor() {
    for (const subpath of this.subpaths) {
      for (const [name, declaration] of subpath.exports) {
        this.#place(declaration, { subpath, name, isExported: true });
      }
    }
    // Users need the types in an exported signature, even those that they cannot import.
    for (const [declaration, { subpath, isExported, signatures }] of this.#homes) {
      for (const used of this.#usedBy(declaration, isExported ? signatures : headsOf(signatures))) {
        this.#place(used, { subpath, name: used.name, isExported: false });
      }
    }
  }

  pageOf(subpath: Subpath): string {
    const here = [...this.#homes]
      .filter(([, home]) => home.subpath === subpath)
      .sort(([, a], [, b]) => a.name.localeCompare(b.name, 'en'));
    const groups = sections.map(([title, kinds]) => {
      const isListed = (home: Home): boolean => home.isExported && kinds.includes(kindOf(home));
      return { title, entries: here.filter(([, home]) => isListed(home)) };
    });
    const contents = sections.flatMap(([title, kinds]) => {
      const links = [...subpath.exports]
        .sort(([a], [b]) => a.localeCompare(b, 'en'))
        .flatMap(([name, declaration]) => {
          const home = this.#homes.get(declaration);
          return home && kinds.includes(kindOf(home)) ? [linkTo(home, subpath, name)] : [];
        });
      return links.length === 0 ? [] : [`- **${title}:** ${links.join(', ')}`];
    });
    const others = here.filter(([, home]) => !home.isExported);
    const body = [...groups, { title: 'Types that are not exported', entries: others }]
      .filter(({ entries }) => entries.length > 0)
      .flatMap(({ title, entries }) => [
        `## ${title}`,
        ...entries.map(([declaration, home]) => this.#entryOf(declaration, home)),
      ]);
    return pageOf(code(subpath.name), subpath.summary, contents.join('\n'), ...body);
  }

  #place(declaration: Declaration, home: Omit<Home, 'signatures'>): void {
    if (this.#homes.has(declaration)) return;
    const isTypeOnly = this.#declarations.isTypeOnly(home.subpath.module, home.name);
    const signatures = signaturesOf(declaration).map((one) =>
      this.#withUnions(declaration, isTypeOnly ? asType(one) : one),
    );
    this.#homes.set(declaration, { ...home, signatures });
  }

  /** Replaces `(typeof list)[number]` with the strings of the list, which users may have no way to look up. */
  #withUnions({ module }: Declaration, signature: Signature): Signature {
    const text = signature.code.replaceAll(/\(typeof (\w+)\)\[number\]/g, (type, name: string) => {
      const list = this.#declarations.find(module, name);
      const items = list && signaturesOf(list)[0]?.code.match(/= \[(?:\s*'[^']*',?)+\s*\]/)?.[0];
      return items?.match(/'[^']*'/g)?.join(' | ') ?? type;
    });
    return { ...signature, code: text };
  }

  #entryOf(declaration: Declaration, home: Home): string {
    const links = this.#usedBy(declaration, home.signatures).flatMap((used) => {
      const target = this.#homes.get(used);
      return target === undefined ? [] : [linkTo(target, home.subpath, target.name)];
    });
    const signatures = home.signatures.flatMap((signature) => [
      proseOf(signature.comment),
      `\`\`\`ts\n${signature.code.replace(declaration.name, home.name)}\n\`\`\``,
    ]);
    const source = `Source: ${code(relative(root, declaration.module.path).replaceAll('\\', '/'))}.`;
    const footer = links.length === 0 ? source : `See also ${links.join(', ')}. ${source}`;
    return [`### ${headingOf(home)}`, ...signatures, footer].filter(Boolean).join('\n\n');
  }

  /** The types of Folkmoot that these signatures mention. */
  #usedBy(declaration: Declaration, signatures: readonly Signature[]): readonly Declaration[] {
    const text = signatures.map((signature) => withoutComments(signature.code)).join('\n');
    return [...new Set(text.match(/\b[A-Z]\w+/g))]
      .flatMap((name) => this.#declarations.find(declaration.module, name) ?? [])
      .filter((used) => used !== declaration);
  }
}

/** A class that is exported only as a type is an interface to users: they can neither construct nor extend it. */
function asType(signature: Signature): Signature {
  if (signature.kind !== 'class') return signature;
  const text = signature.code
    .replace(/^class (.*?) (?:implements|extends) /, 'class $1 extends ')
    .replace(/^class/, 'interface')
    // The constructor's comment goes too, or it would stand above the next member.
    .replace(/^(?: {2}\/\*\*(?:(?!\*\/).)*\*\/\n)? {2}constructor\(.*?\);\n/ms, '')
    .replaceAll(/^( {2})(?:override |async )+/gm, '$1');
  return { ...signature, kind: 'interface', code: text };
}

/** The signatures without their members. What remains names the types that an interface extends. */
function headsOf(signatures: readonly Signature[]): readonly Signature[] {
  return signatures.map((signature) => ({
    ...signature,
    code: signature.code.replace(/\{.*/s, ''),
  }));
}

function indexOf(subpaths: readonly Subpath[]): string {
  const rows = subpaths.map((each) => [`[${code(each.name)}](${each.file})`, each.summary]);
  return pageOf(
    'API reference',
    'Each page lists the exports of one import path, with their signatures and comments. For explanations and examples, start at [the manual](../README.md). A further page lists [the fixed limits](limits.md).',
    tableOf(['import path', 'contents'], rows),
  );
}

function limitsPage(): string {
  return pageOf(
    'Fixed limits',
    'These limits are fixed, except for `connectionsMax` and `heldBytesMax` of [`serveRpc`](../reference/RPC.md#server). [Limits](../operations/LIMITS.md) lists those that you can set.',
    'A name in parentheses, such as (`too-large`), is [a counter](../operations/OBSERVING.md#counters-of-refusals). _Instructions_ measure the compiled size of a regular expression in RE2, which matches in linear time.',
    boundsTables(),
  );
}

function pageOf(title: string, ...blocks: readonly string[]): string {
  return `${[notice, `# ${title}`, ...blocks].join('\n\n')}\n`;
}

function kindOf({ signatures }: Home): Kind {
  return signatures[0]?.kind ?? 'type';
}

/** The kind is part of the heading, because `registryDispatcher` and `RegistryDispatcher` would share an anchor. */
function headingOf(home: Home): string {
  return `${kindOf(home)} ${code(home.name)}`;
}

function linkTo(home: Home, from: Subpath, text: string): string {
  const anchor = `${kindOf(home)}-${home.name.toLowerCase().replaceAll('$', '')}`;
  return `[${code(text)}](${home.subpath === from ? '' : home.subpath.file}#${anchor})`;
}

function withoutComments(text: string): string {
  return text.replaceAll(/\/\*.*?\*\/|\/\/[^\n]*/gs, '');
}
