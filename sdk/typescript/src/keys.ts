import { sleep } from './timing.js';

export type Jwk = JsonWebKey & { kid: string };

/** Age from which the keys are loaded again. */
const MAX_AGE = 300_000;

/** Longest time that a token with a cached key waits for that load. */
const MAX_WAIT = 500;

/**
 * Time between two loads. It doubles while loads follow each other, so forged tokens cause about 360 requests an hour.
 * The limit of an API key is 1,000 by default.
 */
const MIN_INTERVAL = 1_000;
const MAX_INTERVAL = 10_000;

/** Cache of the public keys of a tenant. */
export class KeyCache {
  readonly #request: () => Promise<Jwk[]>;
  #keys?: Jwk[];
  #failure?: unknown;
  #loadedAt = 0;
  #startedAt = -Infinity;
  #interval = 0;
  /** The load that waits for its time, and the one whose request is running. */
  #next?: Promise<void>;
  #running?: Promise<void>;

  constructor(request: () => Promise<Jwk[]>) {
    this.#request = request;
  }

  /** Returns a key, or `undefined` if the tenant does not publish it. */
  async find(kid: string): Promise<Jwk | undefined> {
    const cached = () => this.#keys?.find((key) => key.kid === kid);
    if (!cached()) {
      // A running request may be older than the key, so only a later one proves that the key does not exist.
      const later = this.#next;
      await this.#running;
      if (!cached()) await (later ?? this.#schedule());
    } else if (Math.abs(Date.now() - this.#loadedAt) > MAX_AGE && !this.#next && !this.#running && !this.#delay()) {
      await Promise.race([this.#schedule(), sleep(MAX_WAIT)]);
    }
    if (!this.#keys) throw this.#failure;
    return cached();
  }

  /** Returns the time until the next permitted load. A clock that was set back does not extend it. */
  #delay(): number {
    return Math.max(0, this.#interval - Math.abs(Date.now() - this.#startedAt));
  }

  #schedule(): Promise<void> {
    const delay = this.#delay();
    return (this.#next ??= Promise.resolve(delay ? sleep(delay) : undefined).then(() => {
      this.#next = undefined;
      return (this.#running = this.#load().finally(() => (this.#running = undefined)));
    }));
  }

  async #load(): Promise<void> {
    const isFrequent = Date.now() - this.#startedAt < 3 * MAX_INTERVAL;
    this.#interval = isFrequent ? Math.min(2 * this.#interval, MAX_INTERVAL) : MIN_INTERVAL;
    this.#startedAt = Date.now();
    try {
      this.#keys = await this.#request();
      this.#loadedAt = Date.now();
    } catch (error) {
      // An unavailable server does not invalidate its keys.
      this.#failure = error;
    }
  }
}
