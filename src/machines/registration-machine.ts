/** Tracks whether the registrar has a service of this node. */

import { assign, setup } from 'xstate';

type RegistrationEvent =
  /** The registrar has answered a change. */
  | { readonly type: 'accepted' | 'refused' }
  /** The worker thread has restarted, and its new registrar knows no service. */
  | { readonly type: 'registrar-lost' }
  /** A check was critical for too long. */
  | { readonly type: 'expired' }
  /** The server of an expired service is well again. */
  | { readonly type: 'recovered' }
  | { readonly type: 'deregistered' };

// This value is never read at run time. XState infers the machine's types from it.
const types = {} as { context: { readonly hasComeBack: boolean }; events: RegistrationEvent };

export const registrationMachine = setup({ types }).createMachine({
  id: 'registration',
  initial: 'new',
  context: { hasComeBack: false },
  on: { expired: '.expired', deregistered: '.ended' },
  states: {
    new: { on: { accepted: 'registered', refused: 'ended' } },
    registered: { on: { 'registrar-lost': 'lost' } },
    lost: { on: { accepted: 'registered' } },
    expired: { on: { recovered: 'returning' } },
    returning: {
      // The service is registered again, although the program has not asked for it.
      entry: assign({ hasComeBack: true }),
      on: { accepted: 'registered', refused: 'expired' },
    },
    ended: { on: { expired: {} } },
  },
});
