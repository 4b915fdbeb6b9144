/** Questions as resolvers send them. */

import { encode, RECURSION_DESIRED } from 'dns-packet';

export function query(
  name: string,
  type: string,
  {
    udpBytesMax,
    isDnssecOk = false,
  }: { readonly udpBytesMax?: number; readonly isDnssecOk?: boolean } = {},
): Uint8Array {
  return encode({
    type: 'query',
    id: 7,
    flags: RECURSION_DESIRED,
    questions: [{ type: type as 'A', name }],
    ...(udpBytesMax !== undefined && {
      additionals: [
        {
          type: 'OPT',
          name: '.',
          udpPayloadSize: udpBytesMax,
          extendedRcode: 0,
          ednsVersion: 0,
          flags: isDnssecOk ? 0x8000 : 0,
          flag_do: isDnssecOk,
          options: [],
        },
      ],
    }),
  });
}
