/** The limits of the web page. */

export const uiLimits = {
  /** Maximum number of browser tabs that can show the web page at one time. */
  pagesMax: 200,
  /**
   * Maximum number of bytes of updates that are buffered for a slow browser. Further updates are skipped. When the
   * browser reads again, it gets the full state.
   */
  unreadBytesMax: 262_144,
} as const;
