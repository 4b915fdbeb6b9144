import type { ObservedRegistry } from 'folkmoot/observer';
import type { Registry } from 'folkmoot/registry';
import type { Subscription } from 'rxjs';

import type { Call, Refusal, View } from './history.ts';

/** Carries out a call. Resolves to `undefined` if the registry took it. */
export type Owner = (call: Call) => Promise<Refusal | undefined>;

export function ownerOf(registry: Registry): Owner;

/** Shows the present view, and each later one, as the registry's watches emit them. */
export function followView(registry: ObservedRegistry, show: (view: View) => void): Subscription;

/** What the registry resolves now. */
export function viewOf(registry: ObservedRegistry): View;
