import type { Body } from '../api.js';
import { randomKey } from '../base64.js';
import { claimsOf, refreshTime } from '../claims.js';
import { JanuaClient } from '../client.js';
import { lookOf, type OrganizationName, type Overview, type SessionUser, sessionUser } from '../elements/source.js';
import { isSessionEnd, JanuaError } from '../errors.js';
import type { SessionTokens } from '../generated/types.gen.js';
import { memoryStorage } from '../storage.js';
import { restrictedSession } from '../tokens.js';
import type { CallOptions, Supervisor } from '../transport.js';
import { Breaker } from './breaker.js';
import { BoundedCache } from './cache.js';
import type { Rights } from './session-cookies.js';
import type { Settings } from './settings.js';

/** The result of a login or refresh. */
export interface Tokens {
  refreshToken: string;
  /**
   * `Idempotency-Key` of the next refresh. It is in the cookie from the start, so all requests and processes send the
   * same one, also after a lost response. It is random, so a copy of the cookie gets another key and is detected.
   */
  refreshKey: string;
  /** Time of the next refresh, by the clock of this server. */
  refreshAt: number;
}

/** The organization in which a session acts, with the features of its plan. */
export type VisitorOrganization = OrganizationName & { features: string[] };

/** The result of a check at Janua. Its times are by the clock of this server. */
export interface Check {
  user: SessionUser;
  organization?: VisitorOrganization;
  accessToken: string;
  /** The permissions in the organization, if the token omits them. */
  permissions?: string[];
  /** The groups that the check has named. */
  checkedGroups?: string[];
  /** The groups among them in which the user is. */
  groups?: string[];
  /** The IP address that the rules of the organization have judged. */
  ipAddress?: string;
  /** Start of the check. */
  checkedAt: number;
  /** Expiry of the access token. */
  expiresAt: number;
}

/** A check with its overview, which no cookie or cache keeps. */
export type CheckResult = Check & { overview?: Overview };

/** The questions of a check. Without an organization, Janua takes the default of the session or token. */
export interface CheckQuery {
  organizationId?: string;
  groups?: string[];
  overview?: boolean;
}

/** The request of a visitor, for which the middleware calls Janua. */
export interface Caller {
  ipAddress?: string;
  supervisor: Supervisor;
}

/** Codes with which Janua rejects the refresh of a session that still exists. Only a new login can help. */
const NEEDS_LOGIN = ['account_suspended', 'mfa_required', 'reauthentication_required', 'sso_required'];

/** Milliseconds between two log lines about an unknown group. */
const WARNING_INTERVAL = 600_000;

const KEY_REJECTED = 'application_key_rejected';
const MAX_CACHED_SESSIONS = 2000;
const MAX_UNKNOWN_GROUPS = 100;
const VISITOR_ADDRESS = 'X-Janua-Visitor-Address';

/** Calls to Janua about the sessions of visitors, and the state that the requests of a process share. */
export class Sessions {
  /** Client with the secret key. It keeps no session. */
  readonly server: JanuaClient;
  readonly breaker: Breaker;
  /** The last rights of each session, by its id. A lost entry costs at most one check. */
  readonly cache = new BoundedCache<Rights>(MAX_CACHED_SESSIONS);
  /** The last rights of each access token, by a digest of the token and the IP address. */
  readonly tokenCache = new BoundedCache<Rights>(MAX_CACHED_SESSIONS);
  /** Returns the tenant's branding. */
  readonly loadLook: ReturnType<typeof lookOf>;
  /** The option `checkInterval` in milliseconds. */
  readonly checkInterval: number;
  readonly #settings: Settings;
  readonly #running = new Map<string, { startedAt: number; result: Promise<unknown> }>();
  readonly #ends = new BoundedCache<number>(MAX_CACHED_SESSIONS);
  /** Time of the last log line about each unknown group. */
  readonly #warnings = new BoundedCache<number>(MAX_UNKNOWN_GROUPS);
  #tenantId?: string;
  #isKeyAccepted = false;

  constructor(settings: Settings) {
    this.#settings = settings;
    this.breaker = new Breaker(`${settings.origin} ${settings.client.baseUrl}`);
    this.#tenantId = settings.client.tenantId;
    this.checkInterval = settings.checkInterval * 1000;
    const storage = { get: () => undefined, set: () => {} };
    this.server = new JanuaClient({ ...settings.client, apiKey: settings.apiKey, storage });
    this.loadLook = lookOf(this.server);
  }

  /**
   * Returns a client with the rights and the rate limit of a visitor. The secret key only selects the tenant, and
   * entitles the client to state the visitor's IP address.
   */
  clientOf(
    { ipAddress, supervisor }: Caller,
    { accessToken, organizationId }: { accessToken?: string; organizationId?: string },
  ): JanuaClient {
    const { client, apiKey } = this.#settings;
    return new JanuaClient({
      ...client,
      tenantId: accessToken ? claimsOf({ accessToken }).tid : this.#tenantId,
      ...(organizationId && { organizationId }),
      baseUrl: this.server.baseUrls,
      storage: memoryStorage(accessToken ? { accessToken } : undefined),
      supervisor,
      fetch: (url, init) => {
        const headers = new Headers(init?.headers);
        headers.set('X-Janua-Application-Key', apiKey);
        if (ipAddress) headers.set(VISITOR_ADDRESS, ipAddress);
        return (client.fetch ?? fetch)(url, { ...init, headers });
      },
    });
  }

  /** Returns the id of the key's tenant. A process requests it until Janua has accepted the key. */
  async tenantId(caller: Caller): Promise<string> {
    try {
      if (!this.#isKeyAccepted) await this.#verifyApplicationKey(caller);
    } catch (error) {
      if (!this.#tenantId || (error instanceof JanuaError && error.code === KEY_REJECTED)) throw error;
    }
    return this.#tenantId!;
  }

  /** Throws if the application's key may have caused an error. A wrong key and an unknown token have the same code. */
  async ruleOutWrongKey(error: unknown, caller: Caller): Promise<void> {
    if (isInvalidToken(error)) await this.#verifyApplicationKey(caller);
  }

  async #verifyApplicationKey(caller: Caller): Promise<void> {
    // With this header, the request does not count for the secret key.
    const options = { ...optionsOf(caller), headers: { 'Cache-Control': 'no-cache' } };
    try {
      const { id } = await this.#share('tenant', Infinity, () => this.server.auth.tenant(options));
      this.#tenantId ??= id;
      this.#isKeyAccepted = true;
    } catch (cause) {
      if (!isInvalidToken(cause)) throw cause;
      this.#isKeyAccepted = false;
      const message = 'JANUA_APP_KEY is wrong or replaced, or its application is disabled';
      throw new JanuaError(message, { code: KEY_REJECTED, cause });
    }
  }

  /** Exchanges the code of a login. */
  async exchange(code: string, codeVerifier: string, caller: Caller): Promise<{ tokens: Tokens; accessToken: string }> {
    const options = optionsOf(caller);
    const { session } = await this.server.auth.oauth.exchange({ code, codeVerifier }, options).catch(async (error) => {
      await this.ruleOutWrongKey(error, caller);
      if (isInvalidToken(error)) {
        console.warn(
          "Janua has rejected a login. If that repeats, check that JANUA_APP_KEY is this application's key.",
        );
      }
      throw error;
    });
    // The owner of another tenant chooses its addresses and permissions.
    if (!session || claimsOf(session).tid !== (await this.tenantId(caller))) {
      const message = 'The login is of another tenant. Remove JANUA_TENANT_ID, or set it to the id, not the slug';
      throw new JanuaError(message, { code: 'invalid_token', status: 401 });
    }
    return { tokens: await this.#tokensOf(session), accessToken: session.accessToken };
  }

  /** Replaces the refresh token. */
  refresh({ refreshToken, refreshKey }: Tokens, caller: Caller): Promise<Tokens> {
    return this.#share(`refresh ${refreshKey} ${caller.ipAddress}`, Infinity, async () => {
      const options = { ...optionsOf(caller), idempotencyKey: refreshKey };
      return this.#tokensOf(await this.server.auth.refresh({ refreshToken }, options));
    });
  }

  /** Returns the current rights of a refresh token's session. */
  check({ refreshToken }: Tokens, query: CheckQuery, caller: Caller): Promise<CheckResult> {
    return this.#check({ refreshToken, ...query }, caller);
  }

  /** Returns the current rights of an access token's session, if the application accepts that token. */
  checkToken(accessToken: string, query: CheckQuery, caller: Caller): Promise<CheckResult> {
    const { acceptClients, allowTokensWithoutClient } = this.#settings;
    return this.#check({ accessToken, acceptClients, allowTokensWithoutClient, ...query }, caller);
  }

  #check(body: Body<'POST /sessions/check'>, caller: Caller): Promise<CheckResult> {
    return this.#share(`check ${JSON.stringify(body)} ${caller.ipAddress}`, this.checkInterval, async () => {
      const checkedAt = Date.now();
      const onceAtEachNode = { ...optionsOf(caller), maxRetries: this.server.baseUrls.length - 1 };
      const result = await this.server.sessions.check(body, onceAtEachNode);
      this.#admit(result.accessToken);
      for (const name of result.unknownGroups) this.#reportUnknownGroup(name);
      return {
        user: sessionUser(result.user, claimsOf(result)),
        organization: result.organization ?? undefined,
        accessToken: result.accessToken,
        permissions: claimsOf(result).permissions ? undefined : result.permissions,
        ...(body.groups?.length && { checkedGroups: body.groups, groups: result.groups }),
        overview: result.overview ?? undefined,
        ipAddress: caller.ipAddress,
        checkedAt,
        expiresAt: await this.#toLocalTime(Date.parse(result.expiresAt)),
      };
    });
  }

  #reportUnknownGroup(name: string): void {
    if (Date.now() - (this.#warnings.get(name) ?? 0) < WARNING_INTERVAL) return;
    this.#warnings.set(name, Date.now());
    console.warn(
      `A guard admits nobody: the tenant has no group ${JSON.stringify(name)}. Create it, or correct the name.`,
    );
  }

  /** Selects an organization at Janua, which rejects a session that does not meet its rules. */
  async switch(accessToken: string, organizationId: string, caller: Caller): Promise<void> {
    await this.server.withToken(accessToken).organizations.switch(organizationId, optionsOf(caller));
  }

  /** Revokes the session, and the browser's session at the hosted pages. It also works after a lost refresh. */
  async end({ refreshToken }: Tokens, caller: Caller): Promise<void> {
    try {
      await this.server.request('POST /auth/logout', { body: { refreshToken } }, optionsOf(caller));
    } catch (error) {
      if (!hasEnded(error)) throw error;
      await this.ruleOutWrongKey(error, caller);
    }
  }

  /** Records the end of a session. No earlier check counts afterwards, even from a cookie during an outage. */
  recordEnd(sessionId: string): void {
    this.cache.delete(sessionId);
    this.#ends.set(sessionId, Date.now());
  }

  /** Returns the time of a session's recorded end, or 0. */
  endedAt(sessionId: string): number {
    return this.#ends.get(sessionId) ?? 0;
  }

  /** Returns an access key if it is valid. */
  async verifyKey(key: string, caller: Caller) {
    try {
      const result = await this.server.accessKeys.verify({ key, ipAddress: caller.ipAddress }, optionsOf(caller));
      return result.valid ? result : undefined;
    } catch (error) {
      await this.ruleOutWrongKey(error, caller);
      throw error;
    }
  }

  /** Joins a running call that is younger than `maxAge`. With an open breaker, that call could wait too long. */
  #share<T>(key: string, maxAge: number, call: () => Promise<T>): Promise<T> {
    const running = this.#running.get(key);
    if (running && Date.now() - running.startedAt < maxAge && !this.breaker.isOpen) return running.result as Promise<T>;
    const result = call().finally(() => this.#running.delete(key));
    this.#running.set(key, { startedAt: Date.now(), result });
    return result;
  }

  async #tokensOf({ accessToken, refreshToken }: SessionTokens): Promise<Tokens> {
    this.#admit(accessToken);
    return { refreshToken, refreshKey: randomKey(), refreshAt: await this.#toLocalTime(refreshTime({ accessToken })) };
  }

  /** The owner of an organization controls its identity provider, and can obtain a restricted session of each guest. */
  #admit(accessToken: string): void {
    if (claimsOf({ accessToken }).restricted && !this.#settings.allowRestricted) throw restrictedSession();
  }

  async #toLocalTime(serverTime: number): Promise<number> {
    return Math.round(serverTime - (await this.server.serverTime()) + Date.now());
  }
}

/** True if the visitor needs a new login. */
export function hasEnded(error: unknown): boolean {
  return isSessionEnd(error) || (error instanceof JanuaError && NEEDS_LOGIN.includes(error.code));
}

function isInvalidToken(error: unknown): boolean {
  return error instanceof JanuaError && error.code === 'invalid_token';
}

function optionsOf({ ipAddress, supervisor }: Caller): CallOptions {
  // Without the header, an IP rule would judge the application's server.
  return { supervisor, headers: { [VISITOR_ADDRESS]: ipAddress ?? '0.0.0.0' } };
}
