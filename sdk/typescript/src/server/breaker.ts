import { JanuaError } from '../errors.js';
import { isTimeout, type Supervisor } from '../transport.js';

/** Milliseconds that a request waits for a hanging Janua. In Next.js, the proxy and the page may each wait so long. */
const MAX_WAIT = 700;

/** Milliseconds after which a long request, such as a stream, may wait again. */
const WAIT_INTERVAL = 10_000;

/**
 * Circuit breaker for the calls that the middleware sends for visitors. A timeout opens it, and any response of Janua
 * closes it.
 *
 * Decision: an open breaker still sends the calls, and only limits the wait for them. The first request after an outage
 * then succeeds, and the slow call of one visitor rejects no other visitor.
 */
export class Breaker {
  isOpen = false;

  /**
   * Returns the supervisors for the calls of one request, which share one wait. Only the middleware's `own` calls open
   * the breaker: the `application` may call an operation that is slow by itself.
   */
  createSupervisors(): { own: Supervisor; application: Supervisor } {
    let deadline = -Infinity;
    const application: Supervisor = async (send) => {
      if (!this.isOpen) return this.#closeAtResponse(send());
      const now = performance.now();
      if (now > deadline + WAIT_INTERVAL) deadline = now + MAX_WAIT;
      if (now >= deadline) throw noResponse();
      return this.#waitAtMost(deadline - now, this.#closeAtResponse(send()));
    };
    const own: Supervisor = (send) =>
      application(send).catch((error) => {
        if (isTimeout(error)) this.isOpen = true;
        throw error;
      });
    return { own, application };
  }

  async #closeAtResponse<T>(call: Promise<T>): Promise<T> {
    try {
      const result = await call;
      this.isOpen = false;
      return result;
    } catch (error) {
      if (!isOutage(error) && error instanceof JanuaError) this.isOpen = false;
      throw error;
    }
  }

  /** The call continues after the wait, so a slow Janua closes the breaker too. */
  #waitAtMost<T>(delay: number, call: Promise<T>): Promise<T> {
    return new Promise((resolve, reject) => {
      const timer = setTimeout(() => this.isOpen && reject(noResponse()), delay);
      call.then(resolve, reject).finally(() => clearTimeout(timer));
    });
  }
}

/** True if Janua is unavailable. A 429 is no outage, because a visitor can cause it. */
export function isOutage(error: unknown): boolean {
  return error instanceof JanuaError && (error.status < 400 || error.status >= 500);
}

function noResponse(): JanuaError {
  return new JanuaError('The server has not responded since a timeout', { code: 'connection_failed' });
}
