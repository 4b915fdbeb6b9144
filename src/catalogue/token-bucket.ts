/** The token bucket is in `model`, where the backends can import it too. */

export { TokenBucket } from '../model/token-bucket.ts';
