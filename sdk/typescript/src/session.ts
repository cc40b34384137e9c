import { decodeBase64 } from './base64.js';
import { JanuaError } from './errors.js';
import type { SessionTokens } from './generated/types.gen.js';
import { randomKey } from './transport.js';

type Awaitable<T> = T | Promise<T>;

/** Tokens of a session. Without a refresh token, the session ends with its access token. */
export type StoredSession = Pick<SessionTokens, 'accessToken'> &
  Partial<SessionTokens> & {
    /** `Idempotency-Key` of a refresh that has not succeeded yet. */
    refreshKey?: string;
  };

/** Exchanges a refresh token. A repeated request with the same key receives the same successor. */
type RequestTokens = (refreshToken: string, idempotencyKey: string) => Promise<SessionTokens>;

/** Storage of the session. On a server, it may read and write the cookie of the current request. */
export interface SessionStorage {
  get(): Awaitable<StoredSession | undefined>;
  /** Stores the session, or removes it if there is none. */
  set(session: StoredSession | undefined): Awaitable<void>;
  /** Runs a task while no other tab or process runs one for the same session. */
  lock?<T>(task: () => Promise<T>): Promise<T>;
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
    get: () => JSON.parse(localStorage.getItem(key) ?? 'null') ?? undefined,
    set: (session) => (session ? localStorage.setItem(key, JSON.stringify(session)) : localStorage.removeItem(key)),
    // Pages without HTTPS have no locks. The server then returns the same tokens to all tabs.
    lock: async (task) => (navigator.locks ? navigator.locks.request(key, task) : task()),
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

/**
 * The session of the user who is signed in.
 *
 * Invariant: the storage may return another user's session for each call. Calls therefore share nothing but the request
 * for the same refresh token, and each one reads and writes the storage itself.
 */
export class CurrentSession {
  readonly #storage: SessionStorage;
  readonly #requestTokens: RequestTokens;
  /** Running requests, by refresh token. */
  readonly #refreshes = new Map<string, { refreshKey: string; request: Promise<SessionTokens> }>();

  constructor(storage: SessionStorage, requestTokens: RequestTokens) {
    this.#storage = storage;
    this.#requestTokens = requestTokens;
  }

  /** Returns the tokens, or `undefined` if nobody is signed in. */
  async get(): Promise<StoredSession | undefined> {
    return this.#storage.get();
  }

  /** Replaces the session. `undefined` removes it from the client, but does not revoke it. */
  async set(session: StoredSession | undefined): Promise<void> {
    await this.#storage.set(session);
  }

  /** Replaces the access token, unless the session now belongs to another user. */
  async update(tokens: StoredSession): Promise<void> {
    const current = await this.get();
    if (current && isSameUser(current, tokens)) await this.set({ ...current, ...tokens });
  }

  /** Removes a session that has ended, unless a login has replaced it. */
  async remove(ended: StoredSession): Promise<void> {
    const current = await this.get();
    if (current && claimOf(current, 'sid') === claimOf(ended, 'sid')) await this.set(undefined);
  }

  /** Returns a valid access token for requests to other servers, or `undefined` if nobody is signed in. */
  async accessToken(): Promise<string | undefined> {
    const session = await this.get();
    const isExpired = session?.expiresAt && Date.parse(session.expiresAt) < Date.now() + 10_000;
    return (isExpired ? await this.refresh(session) : session)?.accessToken;
  }

  /** Replaces an expired access token. Parallel calls for one session share one request, also those of other tabs. */
  refresh(expired: StoredSession): Promise<StoredSession> {
    const refresh = () => this.#refresh(expired);
    return this.#storage.lock?.(refresh) ?? refresh();
  }

  async #refresh(expired: StoredSession): Promise<StoredSession> {
    const current = await this.get();
    // The user has signed out, and somebody else may have signed in.
    if (!current || !isSameUser(current, expired)) throw sessionEnded();
    // Another tab or an earlier request has refreshed the session.
    if (current.accessToken !== expired.accessToken) return current;
    const { refreshToken } = current;
    if (!refreshToken) throw sessionEnded();
    const running = this.#refreshes.get(refreshToken);
    // The key is stored first: after a lost response, only a request with the same key receives the successor.
    const refreshKey = running?.refreshKey ?? current.refreshKey ?? randomKey();
    const stored = this.set({ ...current, refreshKey });
    const request = running?.request ?? stored.then(() => this.#requestTokens(refreshToken, refreshKey));
    this.#refreshes.set(refreshToken, { refreshKey, request });
    try {
      const [session] = await Promise.all([request, stored]);
      await this.#replace(current, session);
      return session;
    } catch (error) {
      if (error instanceof JanuaError && error.status === 401) await this.#replace(current, undefined);
      throw error;
    } finally {
      if (!running) this.#refreshes.delete(refreshToken);
    }
  }

  /** Stores the result of a refresh, unless a login or logout has changed the session meanwhile. */
  async #replace(previous: StoredSession, next: StoredSession | undefined): Promise<void> {
    if ((await this.get())?.refreshToken === previous.refreshToken) await this.set(next);
  }
}

function sessionEnded(): JanuaError {
  return new JanuaError('The session has ended', { code: 'session_expired', status: 401 });
}

function isSameUser(one: StoredSession, other: StoredSession): boolean {
  return claimOf(one, 'sub') === claimOf(other, 'sub');
}

/** Returns an unverified claim of an access token. A token of another form stands for itself. */
function claimOf({ accessToken }: StoredSession, name: 'sub' | 'sid'): string {
  try {
    return JSON.parse(new TextDecoder().decode(decodeBase64(accessToken.split('.')[1]!)))[name] ?? accessToken;
  } catch {
    return accessToken;
  }
}
