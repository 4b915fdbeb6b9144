/** The names of the strategies that order instances. The types, the validation and the help all come from this list. */

export const strategies = [
  'random',
  'round-robin',
  'weighted',
  'least-rtt',
  'rendezvous',
  'zone-first',
] as const;
