import { randomKey } from '../base64.js';
import { claimsOf, refreshTime } from '../claims.js';
import { JanuaClient } from '../client.js';
import type { OrganizationName, SessionUser } from '../elements/source.js';
import { isSessionEnd, JanuaError } from '../errors.js';
import { memoryStorage } from '../storage.js';
import { restrictedSession } from '../tokens.js';
import type { CallOptions } from '../transport.js';
import type { Settings } from './settings.js';

/** Content of the session cookie. */
export interface CookieSession extends Tokens {
  user: SessionUser;
  /** The organization that the access token names. */
  organization?: OrganizationName;
  /** Start of the last check at Janua. */
  checkedAt: number;
  /** Time of the last refresh. It is absent after the login. */
  refreshedAt?: number;
}

interface Tokens {
  accessToken: string;
  refreshToken: string;
  /**
   * `Idempotency-Key` of the next refresh. It is in the cookie from the start, so all requests and processes send the
   * same one, also after a lost response. It is random, so a copy of the cookie gets another key and is detected.
   */
  refreshKey: string;
  /** Time of the next refresh, by the clock of this server. */
  refreshAt: number;
}

/** Codes with which Janua rejects the refresh of a session that still exists. Only a new login can help. */
const NEEDS_LOGIN = ['account_suspended', 'mfa_required', 'reauthentication_required', 'sso_required'];

/** Milliseconds after a refresh in which no early one follows. Requests with the previous cookie end meanwhile. */
const EARLY_REFRESH_INTERVAL = 10_000;

/**
 * Requests to Janua about the sessions of visitors.
 *
 * Invariant: this object stores no session. Requests share only the running renewal for the same tokens and IP
 * address.
 */
export class Sessions {
  /** Client with the secret key. It keeps no session. */
  readonly server: JanuaClient;
  readonly #settings: Settings;
  readonly #renewals = new Map<string, Promise<CookieSession | undefined>>();

  constructor(settings: Settings) {
    this.#settings = settings;
    const storage = { get: () => undefined, set: () => {} };
    this.server = new JanuaClient({ ...settings.client, apiKey: settings.apiKey, storage });
  }

  /** Returns a client that acts as a user. Without the secret key, it has the user's rights and rate limit. */
  clientOf(accessToken?: string): JanuaClient {
    const storage = memoryStorage(accessToken ? { accessToken } : undefined);
    return new JanuaClient({ ...this.#settings.client, baseUrl: this.server.baseUrls, storage });
  }

  /** Exchanges the code of a login. */
  async start(code: string, codeVerifier: string, options: CallOptions): Promise<CookieSession> {
    const { session } = await this.server.auth.oauth.exchange({ code, codeVerifier }, options).catch((error) => {
      if (error?.code === 'invalid_token') {
        console.warn("Janua has rejected a login. If that repeats, check that JANUA_SECRET_KEY is this application's key.");
      }
      throw error;
    });
    // The owner of another tenant chooses its addresses and permissions.
    if (!session || claimsOf(session).tid !== this.#settings.client.tenantId) {
      const message = 'The login is of another tenant. Set JANUA_TENANT_ID to the id, not the slug';
      throw new JanuaError(message, { code: 'invalid_token', status: 401 });
    }
    return this.#check(await this.#tokensOf(session), options);
  }

  /** Returns the session after a refresh or check that was due, or `undefined` if it has ended. */
  async renew(session: CookieSession, options: CallOptions): Promise<CookieSession | undefined> {
    const [now, interval] = [Date.now(), this.#settings.checkInterval * 1000];
    if (Math.abs(now - session.checkedAt) < interval && now < session.refreshAt) return session;
    const renewed = await this.#shareRenewal(session, options);
    // A shared check may have started too long before this request.
    return renewed && renewed.checkedAt < now - interval ? this.#shareRenewal(renewed, options) : renewed;
  }

  /**
   * Returns the session with the user's present permissions, or `undefined` if it has ended. Shortly after another
   * refresh, and after a failure, it keeps its tokens.
   */
  async refreshEarly(session: CookieSession, options: CallOptions): Promise<CookieSession | undefined> {
    if (Math.abs(Date.now() - (session.refreshedAt ?? 0)) < EARLY_REFRESH_INTERVAL) return session;
    try {
      return await this.renew({ ...session, refreshAt: 0 }, options);
    } catch (error) {
      if (!(error instanceof JanuaError)) throw error;
      return { ...session, refreshedAt: Date.now() };
    }
  }

  /** Selects the organization in which the session acts. */
  async switch(session: CookieSession, organizationId: string, options: CallOptions): Promise<CookieSession> {
    const user = this.server.withToken(session.accessToken);
    const { accessToken } = await user.organizations.switch(organizationId, options);
    return this.#check({ ...session, accessToken, refreshAt: await this.#refreshAt(accessToken) }, options);
  }

  /** Revokes the session, and the browser's session at the hosted pages. */
  async end({ refreshToken }: CookieSession, options: CallOptions): Promise<void> {
    try {
      await this.server.request('POST /auth/logout', { body: { refreshToken } }, options);
    } catch (error) {
      if (!hasEnded(error)) throw error;
    }
  }

  #shareRenewal(session: CookieSession, options: CallOptions): Promise<CookieSession | undefined> {
    const isDue = Date.now() >= session.refreshAt;
    const key = JSON.stringify([session.accessToken, session.refreshKey, isDue, options.headers]);
    const renewal = this.#renewals.get(key) ?? this.#renew(session, options).finally(() => this.#renewals.delete(key));
    this.#renewals.set(key, renewal);
    return renewal;
  }

  async #renew(session: CookieSession, options: CallOptions): Promise<CookieSession | undefined> {
    const onceAtEachNode = { ...options, maxRetries: this.#settings.client.baseUrl.length - 1 };
    if (Date.now() < session.refreshAt) {
      try {
        return await this.#check(session, onceAtEachNode);
      } catch (error) {
        // Decision: during an outage, a session lasts as long as its access token. A 429 is none: visitors can cause it.
        if (isOutage(error)) return { ...session, checkedAt: Date.now() };
        // Only a refresh tells a revoked session from a revoked signing key. Tokens of such a key share the limit of
        // the application's IP address, so a 429 may hide it.
        if (!hasEnded(error) && !isRateLimit(error)) throw error;
      }
    }
    try {
      const { refreshToken, refreshKey: idempotencyKey } = session;
      const tokens = await this.#tokensOf(
        await this.server.auth.refresh({ refreshToken }, { ...options, idempotencyKey }),
      );
      const refreshed = { ...session, ...tokens, checkedAt: Date.now(), refreshedAt: Date.now() };
      return await this.#check(refreshed, onceAtEachNode).catch((error) => {
        // The refresh has checked the session, so the previous names can stay, except for another organization.
        const { org } = claimsOf(tokens);
        if (org && org !== session.organization?.id) throw error;
        return { ...refreshed, organization: org ? session.organization : undefined };
      });
    } catch (error) {
      if (hasEnded(error)) return undefined;
      throw error;
    }
  }

  async #tokensOf({ accessToken, refreshToken }: Pick<Tokens, 'accessToken' | 'refreshToken'>): Promise<Tokens> {
    this.#admit(accessToken);
    return { accessToken, refreshToken, refreshKey: randomKey(), refreshAt: await this.#refreshAt(accessToken) };
  }

  /** The owner of an organization controls its identity provider, and can obtain a restricted session of each guest. */
  #admit(accessToken: string): void {
    if (claimsOf({ accessToken }).restricted && !this.#settings.allowRestricted) throw restrictedSession();
  }

  async #refreshAt(accessToken: string): Promise<number> {
    return Math.round(refreshTime({ accessToken }) - (await this.server.serverTime()) + Date.now());
  }

  /** Returns the session with its present rights. With the secret key, Janua judges the visitor's IP address. */
  async #check(tokens: Tokens, options: CallOptions): Promise<CookieSession> {
    const checkedAt = Date.now();
    const current = await this.server.withToken(tokens.accessToken).sessions.current(options);
    const accessToken = current.accessToken ?? tokens.accessToken;
    this.#admit(accessToken);
    const { id, email, username, emailVerified, firstName, lastName } = current.user;
    const user = { id, email, username, emailVerified, firstName, lastName };
    return { ...tokens, accessToken, user, organization: current.organization ?? undefined, checkedAt };
  }
}

function hasEnded(error: unknown): boolean {
  return isSessionEnd(error) || (error instanceof JanuaError && NEEDS_LOGIN.includes(error.code));
}

function isOutage(error: unknown): boolean {
  return error instanceof JanuaError && (error.status < 400 || error.status >= 500);
}

function isRateLimit(error: unknown): boolean {
  return error instanceof JanuaError && error.status === 429;
}
