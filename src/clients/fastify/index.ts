/** The public exports of `folkmoot/fastify`: a server that registers itself. */

export { folkmoot, folkmoot as default } from './plugin.ts';

export type { Health } from '../../serving/health.ts';
export type { FastifyService } from './plugin.ts';
export type { FolkmootFastifyOptions } from './service-options.ts';
