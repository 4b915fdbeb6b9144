/** Sends cluster changes to all open web pages. Listens for changes only while at least one page is open. */

import type { ServerResponse } from 'node:http';

import { auditTime, interval, merge, Subscription, tap } from 'rxjs';

import type { AvoidedInstance } from '../../model/services/avoidance.ts';
import { internalsOf } from '../../node/internals.ts';
import { Pacer } from '../../system/tasks/pacer.ts';
import { LivePage } from './live-page.ts';
import { Picture } from './picture.ts';
import type { PictureSources } from './picture.ts';
import { beatMs } from './protocol.ts';
import type { InstanceScope, LiveMessage, ShownInstance } from './protocol.ts';
import { listedIn, toShownInstance } from './shown.ts';
import type { UiSources } from './ui-sources.ts';

/** How long changes are collected before they are sent to the browsers in one message. */
const gatherMs = 50;

export class LiveFeed {
  readonly #sources: UiSources & PictureSources;
  readonly #pages = new Set<LivePage>();
  #picture: Picture | undefined;
  #subscription = new Subscription();

  constructor(sources: UiSources) {
    this.#sources = { ...sources, now: Date.now };
    internalsOf(sources.node).onClose.add(this, () => this.close());
  }

  get size(): number {
    return this.#pages.size;
  }

  /** Sends the cluster's changes through `response`, until the page is closed or the node shuts down. */
  open(response: ServerResponse, isCompressed: boolean): void {
    const picture = (this.#picture ??= this.#follow());
    const page = new LivePage(response, isCompressed, () => line(picture.all()));
    this.#pages.add(page);
    response.once('close', () => {
      this.#pages.delete(page);
      if (this.#pages.size === 0) this.#stop();
    });
  }

  /** The instances of a view. They have no avoidances while no page is open, because nobody asks the callers then. */
  instancesIn(scope: InstanceScope): readonly ShownInstance[] {
    const listed = listedIn(scope, this.#sources.registry);
    return (this.#picture?.judged(listed) ?? listed).map(toShownInstance);
  }

  avoidedIn(service: string): readonly AvoidedInstance[] {
    return this.#picture?.avoidedIn(service) ?? [];
  }

  close(): void {
    this.#stop();
    for (const page of this.#pages) page.end();
  }

  #follow(): Picture {
    const { node, registry } = this.#sources;
    const picture = new Picture(this.#sources);
    const changed$ = merge(
      internalsOf(node).feed.members$.pipe(tap((name) => picture.touchNode(name))),
      registry.changed$.pipe(tap((services) => picture.touchServices(services))),
      registry.freeze$,
      registry.callers.avoided$.pipe(tap((avoided) => picture.setAvoided(avoided))),
    );
    const pacer = new Pacer();
    const emit = (): void => this.#emit(picture.changes());
    const emitPaced = (): void => pacer.run(picture.touchedSize, emit);
    this.#subscription = changed$.pipe(auditTime(gatherMs)).subscribe(emitPaced);
    // A beat must not wait for the pacer, or the page would take a busy cluster for a silent agent.
    const beats = interval(beatMs).subscribe(() => {
      if (!pacer.flush()) emit();
    });
    this.#subscription.add(beats);
    this.#subscription.add(() => pacer.cancel());
    return picture;
  }

  #emit(message: LiveMessage): void {
    const text = line(message);
    for (const page of this.#pages) page.send(text);
  }

  #stop(): void {
    this.#subscription.unsubscribe();
    this.#picture = undefined;
  }
}

function line(message: LiveMessage): string {
  return `${JSON.stringify(message)}\n`;
}
