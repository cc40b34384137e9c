import type { SessionTokens } from './generated/types.gen.js';

export type Awaitable<T> = T | Promise<T>;

/** Tokens of a session. Without a refresh token, the session ends with its access token. */
export type StoredSession = Pick<SessionTokens, 'accessToken'> &
  Partial<SessionTokens> & {
    /** `Idempotency-Key` of a refresh that has not succeeded yet. */
    refreshKey?: string;
  };

/** Storage of the session. On a server, it may read and write the cookie of the current request. */
export interface SessionStorage {
  /** Returns the stored session, or `undefined` if there is none. */
  get(): Awaitable<StoredSession | undefined>;
  /** Stores the session, or removes it if there is none. */
  set(session: StoredSession | undefined): Awaitable<void>;
  /** Runs a task while no other tab or process runs one for the same session. */
  lock?<T>(task: () => Promise<T>): Promise<T>;
  /** Reports each change by another tab or process, until the returned function is called. */
  subscribe?(listener: () => void): () => void;
}

/** Keeps a session in memory. */
export function memoryStorage(session?: StoredSession): SessionStorage {
  return {
    get: () => session,
    set: (next) => void (session = next),
  };
}

/** Keeps a session in `localStorage`. All tabs of the browser share it. */
export function browserStorage(key = 'janua.session'): SessionStorage {
  return {
    get: () => toSession(readItem(key)),
    set: (session) => (session ? localStorage.setItem(key, JSON.stringify(session)) : localStorage.removeItem(key)),
    // Pages without HTTPS have no locks. The server then returns the same tokens to all tabs.
    lock: async (task) => (globalThis.navigator?.locks ? navigator.locks.request(key, task) : task()),
    subscribe(listener) {
      // The event of `localStorage.clear()` has no key.
      const receive = (event: StorageEvent) => (event.key ?? key) === key && listener();
      globalThis.addEventListener?.('storage', receive);
      return () => globalThis.removeEventListener?.('storage', receive);
    },
  };
}

/** Returns the default storage: that of the browser on a web page, else memory. */
export function defaultStorage(): SessionStorage {
  try {
    // Access throws an error if the user has blocked cookies.
    if (typeof document !== 'undefined' && localStorage) return browserStorage();
  } catch {}
  return memoryStorage();
}

/** Returns an item of `localStorage`, or `undefined` if it is absent or no JSON. */
export function readItem(key: string): unknown {
  try {
    return JSON.parse(localStorage.getItem(key) ?? '');
  } catch {
    return undefined;
  }
}

/** Returns a stored value if it is a session. Damaged data counts as no session. */
export function toSession(value: unknown): StoredSession | undefined {
  const { accessToken, refreshToken, refreshKey } = Object(value);
  const isSession = isToken(accessToken) && [refreshToken, refreshKey].every((one) => one == null || isToken(one));
  return isSession ? (value as StoredSession) : undefined;
}

/** True if a header can contain the value as a bearer token (RFC 6750 §2.1). */
export function isToken(value: unknown): value is string {
  return typeof value === 'string' && /^[\w.~+/=-]+$/.test(value);
}
