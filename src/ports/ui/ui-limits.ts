/** The limits of the web page. */

export const uiLimits = {
  /** Maximum number of pages that are open at one time. */
  pagesMax: 200,
  /**
   * Maximum number of bytes of changes that a page has not read yet. Beyond this, changes are skipped. The page then
   * gets the full state when it reads again.
   */
  unreadBytesMax: 262_144,
} as const;
