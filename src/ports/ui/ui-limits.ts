/** The limits of the page for people. */

export const uiLimits = {
  /** Maximum number of pages that are open at one time. */
  pagesMax: 200,
  /** Changes that a page has not read yet, in bytes. Beyond them it gets everything anew once it reads again. */
  unreadBytesMax: 262_144,
} as const;
