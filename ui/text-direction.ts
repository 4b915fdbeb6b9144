/** Keeps a name from reversing the rest of its line. */

import { options } from 'preact';
import type { ComponentChildren } from 'preact';

/** The characters that set the direction of all the text after them. */
const overrides = /[\u202A-\u202E\u2066-\u2069]/g;

export function withoutOverrides(text: string): string {
  return text.replaceAll(overrides, '\uFFFD');
}

/** Applies that to all rendered text. The data must keep these characters, because links and requests use the names. */
export function renderWithoutOverrides(): void {
  options.vnode = ({ props }) => {
    if (props.children !== undefined) props.children = cleaned(props.children);
  };
}

function cleaned(children: ComponentChildren): ComponentChildren {
  if (typeof children === 'string') return withoutOverrides(children);
  return Array.isArray(children) ? children.map(cleaned) : children;
}
