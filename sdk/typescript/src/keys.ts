export type Jwk = JsonWebKey & { kid: string };

/** Age from which the keys are loaded again. */
const MAX_AGE = 300_000;

/** Limit of the loads for one cause. */
class Throttle {
  readonly #interval: number;
  readonly #maxWait: number;
  #startedAt = -Infinity;
  /** Ends with the last load, or `maxWait` after its start. */
  running?: Promise<void>;

  constructor({ interval, maxWait }: { interval: number; maxWait: number }) {
    this.#interval = interval;
    this.#maxWait = maxWait;
  }

  /** Starts a load if one is permitted now. A clock that was set back does not extend the interval. */
  start(load: () => Promise<void>): Promise<void> | undefined {
    if (Math.abs(Date.now() - this.#startedAt) < this.#interval) return undefined;
    this.#startedAt = Date.now();
    return (this.running = new Promise((resolve) => {
      const timer = setTimeout(resolve, this.#maxWait);
      load().then(() => (clearTimeout(timer), resolve()));
    }));
  }

  reset(): void {
    this.#startedAt = -Infinity;
  }
}

/**
 * Cache of the public keys of a tenant.
 *
 * Invariant: a token with an unknown key id waits only for a load that is already running, never for the throttle to
 * allow the next one. Otherwise each forged token could hold a request open for seconds.
 */
export class KeyCache {
  readonly #request: () => Promise<Jwk[]>;
  #keys?: Jwk[];
  #failure?: unknown;
  #loadedAt = 0;
  /** Number of started loads, and the number of the one that has returned the keys. */
  #loads = 0;
  #version = 0;
  #firstLoad?: Promise<void>;
  /** The next key of the tenant has its own limit, so tokens with arbitrary ids do not delay a rotation. */
  readonly #forSuccessor = new Throttle({ interval: 2_000, maxWait: 1_500 });
  readonly #forOthers = new Throttle({ interval: 10_000, maxWait: 500 });

  constructor(request: () => Promise<Jwk[]>) {
    this.#request = request;
  }

  /** Returns a key, or `undefined` if it is unknown. */
  async find(kid: string): Promise<Jwk | undefined> {
    const cached = () => this.#keys?.find((key) => key.kid === kid);
    if (!this.#keys) {
      await (this.#firstLoad ??= this.#load().finally(() => (this.#firstLoad = undefined)));
      if (!this.#keys) throw this.#failure;
    } else if (!cached()) {
      const throttle = isSuccessor(kid, this.#keys) ? this.#forSuccessor : this.#forOthers;
      await (throttle.start(() => this.#load()) ?? throttle.running);
      // A genuine key does not count.
      if (cached()) throttle.reset();
    } else if (Math.abs(Date.now() - this.#loadedAt) > MAX_AGE) {
      await this.#forOthers.start(() => this.#load());
    }
    return cached();
  }

  async #load(): Promise<void> {
    const version = ++this.#loads;
    try {
      const keys = await this.#request();
      // A late response must not restore a revoked key.
      if (version > this.#version) [this.#keys, this.#version, this.#loadedAt] = [keys, version, Date.now()];
    } catch (error) {
      // An unavailable server does not invalidate its keys.
      this.#failure = error;
    }
  }
}

/** True if an id of the form `tenant.number.tag` has the number after the newest key. */
function isSuccessor(kid: string, keys: Jwk[]): boolean {
  const parts = keys.map((key) => String(key.kid).split('.'));
  return kid.startsWith(`${parts[0]?.[0]}.${Math.max(...parts.map(([, number]) => Number(number))) + 1}.`);
}
