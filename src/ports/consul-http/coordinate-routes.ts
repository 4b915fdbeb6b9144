/** The endpoints `coordinate/…`: the network coordinates of the members. */

import type { Coordinate } from '../../coordinates/coordinate.ts';
import type { CoordinateView } from '../../coordinates/proximity.ts';
import { RouteResponse, json } from './route-response.ts';
import type { AgentRoute, ReadRoute, Routes } from './route.ts';

export const coordinateRoutes: Routes<ReadRoute> = {
  // A blocking query wakes only when the members change. New coordinates do not wake the query, because coordinates
  // change all the time.
  'coordinate/nodes': (_, __, cluster) => ({
    key: 'coordinates',
    read: async () => {
      const view = await cluster.coordinates();
      return cluster.members.flatMap(({ name }) => placesOf(view, name));
    },
  }),
};

export const agentCoordinateRoutes: Routes<AgentRoute> = {
  'coordinate/node': {
    method: 'GET',
    needsCluster: true,
    run: async ({ query }, cluster, name) => {
      const places = placesOf(await cluster.coordinates(), cluster.member(name)?.name ?? name);
      return places.length === 0 ? new RouteResponse(404, '') : json(query, places);
    },
  },
  'coordinate/datacenters': {
    method: 'GET',
    run: async (_, cluster) => {
      const Coordinates = placesOf(await cluster.coordinates(), cluster.node.name);
      return [{ Datacenter: cluster.datacenter, AreaID: 'wan', Coordinates }];
    },
  },
};

/** Returns a list that holds the member's coordinate, if known. Consul's API lists one coordinate per segment. */
function placesOf(view: CoordinateView, name: string): readonly object[] {
  const coordinate = view.get(name);
  return coordinate === undefined
    ? []
    : [{ Node: name, Segment: '', Coord: coordinateShape(coordinate) }];
}

export function coordinateShape({ vec, error, adjustment, height }: Coordinate): object {
  return { Vec: vec, Error: error, Adjustment: adjustment, Height: height };
}
