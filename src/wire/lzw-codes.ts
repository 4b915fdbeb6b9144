/** The special codes and limits of LZW with 8-bit literals. */

export const lzw = {
  /** The code that resets the string table. */
  clear: 256,
  /** The code that marks the end of the data. */
  end: 257,
  widthMin: 9,
  widthMax: 12,
  codesMax: 4096,
} as const;
