/** `folkmoot-why`: explains the status of a member, as this agent sees it. */

import type { FolkmootNode } from '../../../node/api.ts';
import type { RpcExtension } from '../server/extensions.ts';
import { fieldsOf, textOf } from './request-body.ts';

export interface WhyResponse {
  readonly name: string;
  /** The name of the node that gives this explanation. */
  readonly observer: string;
  readonly status: string;
  /** When the member got its status. All times here are in milliseconds since the Unix epoch. */
  readonly since?: number;
  readonly refutedBefore: number;
  readonly gaps: readonly string[];
  readonly journalSince?: number;
  readonly chain: readonly WhyStep[];
  /** The whole explanation as human-readable text. */
  readonly text: string;
}

export interface WhyStep {
  readonly at: number;
  readonly text: string;
  /** The facts behind this step, each with its kind and its cause. */
  readonly facts: readonly { readonly kind: string; readonly cause: string }[];
}

export function whyCommand(node: Pick<FolkmootNode, 'why'>): RpcExtension {
  return {
    ask: async (body): Promise<WhyResponse> => {
      const reasons = node.why(textOf(fieldsOf(body), 'name'));
      const { name, observer, status, since, refutedBefore, gaps, journalSince } = reasons;
      const chain = reasons.chain.map(({ at, text, entries }) => ({
        at,
        text,
        facts: entries.map(({ fact }) => ({ kind: fact.kind, cause: fact.cause.kind })),
      }));
      return {
        name,
        observer,
        status,
        ...(since !== undefined && { since }),
        refutedBefore,
        gaps,
        ...(journalSince !== undefined && { journalSince }),
        chain,
        // Remove the advice to call `history()`, because an RPC client cannot call that method.
        text: reasons.explain().replace(`; history({ name: '${name}' }) has them`, ''),
      };
    },
  };
}
