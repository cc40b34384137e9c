import type { JanuaClient } from './client.js';
import { JanuaError } from './errors.js';
import { sleep } from './timing.js';

/** Delay after the server or a proxy has rejected the stream. */
const RETRY_DELAY = 30_000;

/**
 * Watches a session until it ends or the signal aborts.
 *
 * Decision: of the tabs that share a storage, only one holds a stream. A browser opens six connections to a host with
 * HTTP/1.1, so six streams would block all other requests.
 */
export function keepWatching(client: JanuaClient, sessionId: string, signal: AbortSignal, isShared: boolean): void {
  const watch = async () => {
    while (!signal.aborted) {
      try {
        await client.sessions.watch({ signal });
        return;
      } catch (error) {
        // The restricted session of a guest has no stream.
        if (error instanceof JanuaError && error.code === 'insufficient_permissions') return;
      }
      if (!signal.aborted) await sleep(RETRY_DELAY, signal);
    }
  };
  const locks = isShared ? globalThis.navigator?.locks : undefined;
  // Both reject when the signal aborts.
  (locks?.request(`janua.watch.${sessionId}`, { signal }, watch) ?? watch()).catch(() => {});
}
