/** The gRPC method that the benchmarks call. Its messages are plain bytes. */

const same = (bytes: Buffer): Buffer => bytes;

export const readMethod = {
  path: '/bench.Store/Read',
  requestStream: false,
  responseStream: false,
  requestSerialize: same,
  requestDeserialize: same,
  responseSerialize: same,
  responseDeserialize: same,
};
