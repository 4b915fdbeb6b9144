/** All ways to hold services that the checker knows, by name. */

import type { Subject } from '../subject.ts';
import { consul } from './consul.ts';
import { etcd } from './etcd.ts';
import { mirrorFromGossip } from './mirror-from-gossip.ts';
import { mirror } from './mirror.ts';
import { observer } from './observer.ts';
import { shared } from './shared.ts';
import { zookeeper } from './zookeeper.ts';

export const subjects: Readonly<Record<string, Subject>> = {
  consul,
  etcd,
  zookeeper,
  shared,
  observer,
  mirror,
  'mirror-from-gossip': mirrorFromGossip,
};
