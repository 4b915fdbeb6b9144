/** The bundled source code of `text-thread.ts`. The build (`rolldown.config.mjs`) inserts it here. */
export const threadText: string = '';
