/** The files of the web page, built from `ui/`. The build inserts them here (`rolldown.config.mjs`). */

export interface PageFile {
  readonly type: string;
  readonly text: string;
}

/** The files by name. */
export const pageFiles: Readonly<Record<string, PageFile>> = {};
