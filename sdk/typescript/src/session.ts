import { randomKey } from './base64.js';
import { claimsOf, refreshTime } from './claims.js';
import { isSessionEnd, JanuaError } from './errors.js';
import type { SessionTokens } from './generated/types.gen.js';
import { type SessionStorage, type StoredSession, toSession } from './storage.js';

/** Receives the new session, or `undefined` if nobody is signed in any more. */
export type SessionListener = (session: StoredSession | undefined) => void;

/** A repeated refresh receives the access token of the lost response. If that has expired, a second refresh follows. */
export const MAX_REFRESHES = 2;

/** The parts of the client that a session uses. */
interface Server {
  /** Exchanges a refresh token. A repeated request with the same key receives the same successor. */
  refresh(refreshToken: string, idempotencyKey: string): Promise<SessionTokens>;
  now(): Promise<number>;
  /** Watches the session with this id until the signal aborts. */
  watch?(sessionId: string, signal: AbortSignal): void;
}

/**
 * The session of the user who is signed in.
 *
 * Invariant: each call reads and writes the storage itself, and calls share only the request for the same refresh
 * token. On a server, the storage may return another user's session for each call, so a session that was kept here
 * could reach the wrong user.
 */
export class CurrentSession {
  readonly #storage: SessionStorage;
  readonly #server: Server;
  /** Running requests, by refresh token. */
  readonly #refreshes = new Map<string, { refreshKey: string; request: Promise<SessionTokens> }>();
  readonly #subscriptions = new Set<{ listener: SessionListener }>();
  #unsubscribe?: () => void;
  /** Access token that the listeners know. It is `null` until the storage was read. */
  #reported?: string | null;
  #watched?: { sessionId: string; controller: AbortController };

  constructor(storage: SessionStorage, server: Server) {
    this.#storage = storage;
    this.#server = server;
  }

  /** Returns the tokens, or `undefined` if nobody is signed in. */
  async get(): Promise<StoredSession | undefined> {
    return toSession(await this.#storage.get());
  }

  /**
   * Returns the claims of the stored token at once, or `undefined` if the storage is asynchronous.
   * @internal
   */
  peekClaims(): ReturnType<typeof claimsOf> | undefined {
    const stored = this.#storage.get();
    if (Object(stored).then) return void Promise.resolve(stored).catch(() => {});
    const session = toSession(stored);
    return session ? claimsOf(session) : {};
  }

  /** Replaces the session. `undefined` removes it from the client, but does not revoke it. */
  async set(session: StoredSession | undefined): Promise<void> {
    await this.#storage.set(session);
    this.#report(session);
  }

  /**
   * Calls the listener after each login, refresh, change of the organization and end of the session, also in other
   * tabs. It returns a function that removes the listener.
   */
  onChange(listener: SessionListener): () => void {
    const subscription = { listener };
    if (this.#subscriptions.add(subscription).size === 1) this.#subscribe();
    return () => {
      if (!this.#subscriptions.delete(subscription) || this.#subscriptions.size > 0) return;
      this.#unsubscribe?.();
      this.#watch(undefined);
    };
  }

  /** Replaces the access token, unless the session now belongs to another user. */
  async update(tokens: StoredSession): Promise<void> {
    const current = await this.get();
    if (current && haveSame('sub', current, tokens)) await this.set({ ...current, ...tokens });
  }

  /** Removes a session that has ended, unless a login has replaced it. */
  async remove(ended: StoredSession): Promise<void> {
    const current = await this.get();
    if (current && haveSame('sid', current, ended)) await this.set(undefined);
  }

  /**
   * Returns a valid access token for requests to other servers, or `undefined` if nobody is signed in.
   *
   * @throws JanuaError if a refresh fails although the session has not ended.
   */
  async accessToken(): Promise<string | undefined> {
    let session = await this.get();
    if (!session?.refreshToken && !session?.expiresAt) return session?.accessToken;
    try {
      for (let count = 0; count < MAX_REFRESHES && (await this.#server.now()) >= refreshTime(session); count++) {
        session = await this.refresh(session);
      }
      return session.accessToken;
    } catch (error) {
      if (isSessionEnd(error)) return undefined;
      throw error;
    }
  }

  /**
   * Replaces an expired access token. Parallel calls for one session share one request, also those of other tabs.
   *
   * @throws JanuaError with the codes of `auth.refresh`.
   */
  refresh(expired: StoredSession): Promise<StoredSession> {
    const refresh = () => this.#refresh(expired);
    return this.#storage.lock?.(refresh) ?? refresh();
  }

  async #refresh(expired: StoredSession): Promise<StoredSession> {
    const current = await this.get();
    // The user has signed out, and somebody else may have signed in.
    if (!current || !haveSame('sub', current, expired)) throw sessionEnded();
    // Another tab or an earlier request has refreshed the session.
    if (current.accessToken !== expired.accessToken) return current;
    const { refreshToken } = current;
    if (!refreshToken) throw sessionEnded();
    const running = this.#refreshes.get(refreshToken);
    // The key is stored first: after a lost response, only a request with the same key receives the successor.
    const refreshKey = running?.refreshKey ?? current.refreshKey ?? randomKey();
    const stored = this.set({ ...current, refreshKey });
    const request = running?.request ?? stored.then(() => this.#server.refresh(refreshToken, refreshKey));
    this.#refreshes.set(refreshToken, { refreshKey, request });
    try {
      const [session] = await Promise.all([request, stored]);
      if (!toSession(session)?.refreshToken) {
        throw new JanuaError('The response to a refresh has no tokens', { code: 'unexpected_response', status: 200 });
      }
      await this.#replace(current, session);
      return session;
    } catch (error) {
      if (isSessionEnd(error)) await this.#replace(current, undefined);
      throw error;
    } finally {
      if (!running) this.#refreshes.delete(refreshToken);
    }
  }

  /** Stores the result of a refresh, unless a login or logout has changed the session meanwhile. */
  async #replace(previous: StoredSession, next: StoredSession | undefined): Promise<void> {
    if ((await this.get())?.refreshToken === previous.refreshToken) await this.set(next);
  }

  #subscribe(): void {
    this.#reported = null;
    this.#unsubscribe = this.#storage.subscribe?.(() => this.get().then((now) => this.#report(now), console.error));
    this.get().then((session) => {
      if (this.#reported !== null || this.#subscriptions.size === 0) return;
      this.#reported = session?.accessToken;
      this.#watch(session);
    }, console.error);
  }

  #report(session: StoredSession | undefined): void {
    if (this.#subscriptions.size === 0 || session?.accessToken === this.#reported) return;
    this.#reported = session?.accessToken;
    this.#watch(session);
    for (const { listener } of [...this.#subscriptions]) {
      // The failure of a listener concerns neither the other listeners nor the login.
      (async () => listener(session))().catch(console.error);
    }
  }

  /** Watches this session instead of the previous one. */
  #watch(session: StoredSession | undefined): void {
    const sessionId = session && claimsOf(session).sid;
    if (sessionId === this.#watched?.sessionId) return;
    this.#watched?.controller.abort();
    this.#watched = sessionId ? { sessionId, controller: new AbortController() } : undefined;
    if (this.#watched) this.#server.watch?.(this.#watched.sessionId, this.#watched.controller.signal);
  }
}

function sessionEnded(): JanuaError {
  return new JanuaError('The session has ended', { code: 'session_expired', status: 401 });
}

/** Compares an unverified claim of two access tokens. A token without the claim stands for itself. */
function haveSame(claim: 'sub' | 'sid', one: StoredSession, other: StoredSession): boolean {
  return (claimsOf(one)[claim] ?? one.accessToken) === (claimsOf(other)[claim] ?? other.accessToken);
}
