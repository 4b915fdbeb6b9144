/** The public exports of `folkmoot/fastify`: a plugin that registers a Fastify server as a service. */

export { folkmoot, folkmoot as default } from './plugin.ts';

export type { Health } from '../../registry/serving/health.ts';
export type { FastifyService } from './plugin.ts';
export type { FolkmootFastifyOptions } from './service-options.ts';
