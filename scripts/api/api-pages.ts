/** Makes the API reference in docs/api: one page for each subpath in the `exports` of package.json, and the limits. */

import { boundsTables } from '../tables/bounds.ts';
import { code, tableOf } from '../tables/markdown.ts';
import { Declarations } from './declarations.ts';
import type { Declaration } from './declarations.ts';
import { firstSentenceOf, proseOf } from './prose.ts';
import { isOfProtocol, sourceOf } from './protocol-types.ts';
import { signaturesOf } from './signature.ts';
import type { Kind, Signature } from './signature.ts';
import { readSubpaths } from './subpaths.ts';
import type { Subpath } from './subpaths.ts';

/** Where a declaration is printed: in the first subpath that exports it. The other subpaths link there. */
interface Home {
  readonly declaration: Declaration;
  readonly subpath: Subpath;
  readonly name: string;
  readonly signatures: readonly Signature[];
  readonly isExported: boolean;
}

const kindSections = ['Functions', 'Classes', 'Constants', 'Types'] as const;
const unexportedSection = 'Types that are not exported';
const protocolSection = 'Types of the protocol';
const protocolNote = 'Few programs name these types, but the signatures above mention them:';

type Section = (typeof kindSections)[number] | typeof unexportedSection | typeof protocolSection;

const sectionOfKind: Readonly<Record<Kind, Section>> = {
  function: 'Functions',
  class: 'Classes',
  const: 'Constants',
  interface: 'Types',
  type: 'Types',
};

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
    const exported = [...subpath.exports.keys()].sort((a, b) => a.localeCompare(b, 'en'));
    const here = [...this.#homes.values()]
      .filter((home) => home.subpath === subpath && !subpath.mainNames.includes(home.name))
      .sort((a, b) => a.name.localeCompare(b.name, 'en'));
    const linksIn = (section: Section): readonly string[] =>
      exported
        .filter((name) => !subpath.mainNames.includes(name))
        .map((name) => ({ name, home: this.#exportOf(subpath, name) }))
        .filter(({ home }) => sectionOf(home) === section)
        .map(({ name, home }) => linkTo(home, subpath, name));
    const entriesIn = (section: Section): readonly string[] =>
      here.filter((home) => sectionOf(home) === section).map((home) => this.#entryOf(home));

    // A declaration that an earlier subpath exports too is printed there, and only linked here.
    const main = subpath.mainNames.map((name) => ({ name, home: this.#exportOf(subpath, name) }));
    const mainRows = main.map(({ name, home }) => [
      linkTo(home, subpath, name),
      firstSentenceOf(home.signatures[0]?.comment ?? ''),
    ]);
    const mainEntries = main
      .filter(({ home }) => home.subpath === subpath)
      .map(({ home }) => this.#entryOf(home));
    const contents = kindSections.flatMap((section) => listOf(section, linksIn(section)));
    const protocolLinks = linksIn(protocolSection);
    return pageOf(
      code(subpath.name),
      subpath.summary,
      tableOf(['most programs use', 'what it is'], mainRows),
      ...titled('Main exports', mainEntries),
      ...titled('Further exports', contents.length === 0 ? [] : [contents.join('\n')]),
      ...kindSections.flatMap((section) => titled(section, entriesIn(section))),
      ...titled(unexportedSection, entriesIn(unexportedSection)),
      ...titled(protocolSection, [
        ...(protocolLinks.length === 0 ? [] : [`${protocolNote} ${protocolLinks.join(', ')}`]),
        ...entriesIn(protocolSection),
      ]),
    );
  }

  #exportOf(subpath: Subpath, name: string): Home {
    const declaration = subpath.exports.get(name);
    const home = declaration && this.#homes.get(declaration);
    if (home !== undefined) return home;
    throw new Error(`${subpath.name} does not export ${name}. Correct scripts/api/subpaths.ts.`);
  }

  #place(declaration: Declaration, home: Omit<Home, 'declaration' | 'signatures'>): void {
    if (this.#homes.has(declaration)) return;
    const isTypeOnly = this.#declarations.isTypeOnly(home.subpath.module, home.name);
    const signatures = signaturesOf(declaration).map((one) =>
      this.#withUnions(declaration, isTypeOnly ? asType(one) : one),
    );
    this.#homes.set(declaration, { ...home, declaration, signatures });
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

  #entryOf(home: Home): string {
    const { declaration } = home;
    const links = this.#usedBy(declaration, home.signatures).flatMap((used) => {
      const target = this.#homes.get(used);
      return target === undefined ? [] : [linkTo(target, home.subpath, target.name)];
    });
    const signatures = home.signatures.flatMap((signature) => [
      proseOf(signature.comment),
      `\`\`\`ts\n${signature.code.replace(declaration.name, home.name)}\n\`\`\``,
    ]);
    const source = `Source: ${code(sourceOf(declaration))}.`;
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
    'Each page lists the exports of one import path, with their signatures and comments. It begins with the few that most programs use. For explanations and examples, start at [the manual](../README.md). A further page lists [the fixed limits](limits.md).',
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

/** A section of a page, or nothing if it would be empty. */
function titled(title: string, blocks: readonly string[]): readonly string[] {
  return blocks.length === 0 ? [] : [`## ${title}`, ...blocks];
}

function listOf(title: string, links: readonly string[]): readonly string[] {
  return links.length === 0 ? [] : [`- **${title}:** ${links.join(', ')}`];
}

function sectionOf(home: Home): Section {
  if (!home.isExported) return unexportedSection;
  const section = sectionOfKind[kindOf(home)];
  return section === 'Types' && isOfProtocol(home.declaration) ? protocolSection : section;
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
