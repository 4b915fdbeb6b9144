// Like the timers of a plain socket, this one is hidden from a test's fake timers.
import { clearTimeout, setImmediate, setTimeout } from 'node:timers';

/** How often an overdue connection attempt looks for another instance. */
const repeatMs = 500;

/**
 * Calls `onOverdue` after `timeoutMs`, and then repeatedly, because another instance may appear while the attempt keeps
 * waiting. Returns a function that stops the timer.
 */
export function startConnectTimer(timeoutMs: number, onOverdue: () => void): () => void {
  let isStopped = false;
  // After the event loop was blocked, timers run before I/O. So let the loop poll once: the connection may be there.
  const after = (ms: number): NodeJS.Timeout => setTimeout(() => setImmediate(expire), ms).unref();
  const expire = (): void => {
    if (isStopped) return;
    timer = after(repeatMs);
    onOverdue();
  };
  let timer = after(timeoutMs);
  return () => {
    isStopped = true;
    clearTimeout(timer);
  };
}
