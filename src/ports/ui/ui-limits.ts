/** The limits of the web page. */

export const uiLimits = {
  /** Maximum number of pages that are open at one time. */
  pagesMax: 200,
  /**
   * Maximum bytes of changes that a page has not read. Beyond this, changes are skipped, and the page gets the full
   * state when it reads again.
   */
  unreadBytesMax: 262_144,
} as const;
