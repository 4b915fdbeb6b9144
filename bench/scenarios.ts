/** All benchmarks, in the order of the document. */

import type { Scenario } from './harness/scenario.ts';
import { age } from './scenarios/age.ts';
import { busy, busySockets } from './scenarios/busy.ts';
import { calls } from './scenarios/calls.ts';
import { changes } from './scenarios/changes.ts';
import { churn } from './scenarios/churn.ts';
import { consulPorts } from './scenarios/consul.ts';
import { detection } from './scenarios/detection.ts';
import { eventLoad } from './scenarios/event-load.ts';
import { eventRate, eventSize } from './scenarios/event-rate.ts';
import { events } from './scenarios/events.ts';
import { fairness, fleet } from './scenarios/fleet.ts';
import { httpChecks } from './scenarios/http-checks.ts';
import { idle } from './scenarios/idle.ts';
import { join } from './scenarios/join.ts';
import { largeFleet } from './scenarios/large-fleet.ts';
import { largeJoin } from './scenarios/large-join.ts';
import { lostMachines, lostSimulated } from './scenarios/lost.ts';
import { memoryUse } from './scenarios/memory.ts';
import { logWrite } from './scenarios/log-write.ts';
import { monitoring } from './scenarios/monitoring.ts';
import { partitions } from './scenarios/partitions.ts';
import { planted } from './scenarios/planted.ts';
import { readers } from './scenarios/readers.ts';
import { registry } from './scenarios/registry.ts';
import { reload } from './scenarios/reload.ts';
import { rpc } from './scenarios/rpc.ts';
import { scale } from './scenarios/scale.ts';
import { start } from './scenarios/start.ts';
import { storedFollower } from './scenarios/stored-follower.ts';
import { vanish } from './scenarios/vanish.ts';
import { openPage, serviceHistory } from './scenarios/watched.ts';
import { lostZone } from './scenarios/zone.ts';

export const scenarios: readonly Scenario[] = [
  start,
  idle,
  age,
  churn,
  memoryUse,
  join,
  detection,
  lostMachines,
  lostSimulated,
  lostZone,
  events,
  eventLoad,
  eventRate,
  eventSize,
  registry,
  changes,
  scale,
  largeJoin,
  openPage,
  serviceHistory,
  readers,
  rpc,
  consulPorts,
  largeFleet,
  monitoring,
  reload,
  httpChecks,
  storedFollower,
  busy,
  busySockets,
  fleet,
  fairness,
  calls,
  vanish,
  partitions,
  logWrite,
  planted,
];
