/** A tracer that keeps its spans for a test, with contexts that follow asynchronous calls. */

import { context, trace } from '@opentelemetry/api';
import type { Tracer } from '@opentelemetry/api';
import { AsyncLocalStorageContextManager } from '@opentelemetry/context-async-hooks';
import {
  TracerProvider,
  InMemorySpanExporter,
  SimpleSpanProcessor,
} from '@opentelemetry/sdk-trace';
import type { ReadableSpan } from '@opentelemetry/sdk-trace';

export class KeptSpans implements Disposable {
  readonly tracer: Tracer;
  readonly #exporter = new InMemorySpanExporter();

  constructor() {
    context.setGlobalContextManager(new AsyncLocalStorageContextManager().enable());
    const spanProcessors = [new SimpleSpanProcessor({ exporter: this.#exporter })];
    this.tracer = new TracerProvider({ spanProcessors }).getTracer('test');
  }

  /** Those that have ended. */
  get spans(): readonly ReadableSpan[] {
    return this.#exporter.getFinishedSpans();
  }

  named(name: string): ReadableSpan | undefined {
    return this.spans.find((span) => span.name === name);
  }

  /** The id of the span in whose context this is called. */
  static get active(): string | undefined {
    return trace.getActiveSpan()?.spanContext().spanId;
  }

  [Symbol.dispose](): void {
    context.disable();
  }
}
