import { JanuaError } from '../errors.js';
import { isTimeout, type Supervisor } from '../transport.js';

/** Milliseconds that a request waits for a hanging Janua. In Next.js, the proxy and the page may each wait so long. */
const MAX_WAIT = 700;

/** Milliseconds after which a long request, such as a stream, may wait again. */
const WAIT_INTERVAL = 10_000;

/** Milliseconds after which a 502 or 503 counts as a timeout. A cluster without a quorum responds so. */
const SLOW_FAILURE = 1500;

interface State {
  isOpen: boolean;
  /** Number of Janua's responses. */
  responses: number;
}

/** The state of each application. It is global, because Next.js loads this module for its proxy and for its pages. */
const states = ((globalThis as Record<symbol, Map<string, State>>)[Symbol.for('janua.breakers')] ??= new Map());

/**
 * Circuit breaker for the calls of visitors. A timeout opens it, unless Janua has responded to another call meanwhile.
 * Any response of Janua closes it.
 *
 * Decision: an open breaker still sends each call, and only shortens the wait for it. If it rejected calls, the first
 * requests after an outage would fail, and one visitor's slow call could lock out the others.
 */
export class Breaker {
  readonly #state: State;

  constructor(application: string) {
    this.#state = states.get(application) ?? { isOpen: false, responses: 0 };
    states.set(application, this.#state);
  }

  get isOpen(): boolean {
    return this.#state.isOpen;
  }

  /** Limits all waits until the next response. */
  open(): void {
    this.#state.isOpen = true;
  }

  /** Returns the supervisor for the calls of one request, which share one wait. */
  createSupervisor(): Supervisor {
    let deadline = -Infinity;
    return async (send) => {
      if (!this.isOpen) return this.#observe(send);
      const now = performance.now();
      if (now > deadline + WAIT_INTERVAL) deadline = now + MAX_WAIT;
      if (now >= deadline) throw noResponse();
      return this.#waitAtMost(deadline - now, this.#observe(send));
    };
  }

  async #observe<T>(send: () => Promise<T>): Promise<T> {
    const [startedAt, responses] = [performance.now(), this.#state.responses];
    try {
      const result = await send();
      this.#recordResponse();
      return result;
    } catch (error) {
      if (!(error instanceof JanuaError)) throw error;
      const isSlowFailure = error.status > 500 && performance.now() - startedAt >= SLOW_FAILURE;
      if (!isOutage(error)) this.#recordResponse();
      else if ((isTimeout(error) || isSlowFailure) && responses === this.#state.responses) this.open();
      throw error;
    }
  }

  #recordResponse(): void {
    this.#state.isOpen = false;
    this.#state.responses++;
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
