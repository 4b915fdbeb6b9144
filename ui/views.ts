/** The views of the page, by the first part of their path. */

import type { JSX } from 'preact';

import { Distances } from './distances.tsx';
import { Happened } from './happened.tsx';
import { Node } from './node.tsx';
import { Nodes } from './nodes.tsx';
import type { PageRoute } from './route.ts';
import { Service } from './service.tsx';
import { Services } from './services.tsx';
import type { ViewProps } from './services.tsx';

interface View {
  readonly title: string;
  readonly list: (props: ViewProps) => JSX.Element;
  /** The detail view for one item of the list. */
  readonly one?: (props: ViewProps) => JSX.Element;
}

const firstView: View = { title: 'Services', list: Services, one: Service };

export const views = new Map<string, View>([
  ['services', firstView],
  ['nodes', { title: 'Nodes', list: Nodes, one: Node }],
  ['history', { title: 'History', list: Happened }],
  ['map', { title: 'Map', list: Distances }],
]);

export function viewOf({ path: [name = ''] }: PageRoute): View {
  return views.get(name) ?? firstView;
}
