/** The files of the web page. The build (`rolldown.config.mjs`) compiles them from `ui/` into this module. */

export interface PageFile {
  readonly type: string;
  readonly text: string;
}

/** The files of the web page, keyed by file name. */
export const pageFiles: Readonly<Record<string, PageFile>> = {};
