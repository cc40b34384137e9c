import { type Body, type Input, type Operation, type Output, pathOf } from './api.js';
import { claimsOf, covers } from './claims.js';
import { JanuaError, unexpectedResponse } from './errors.js';
import type { SessionTokens } from './generated/types.gen.js';
import { type Jwk, KeyCache } from './keys.js';
import {
  assertOnePermission,
  assertQuery,
  type PermissionQuery,
  PermissionSet,
  requestPermissions,
} from './permissions.js';
import { type CompletedRedirect, type RedirectOptions, Redirects } from './redirect.js';
import { AccessKeys } from './resources/access-keys.js';
import { Admin } from './resources/admin.js';
import { ApiKeys } from './resources/api-keys.js';
import { Claims, Clients, ResourceServers, TrustedIssuers } from './resources/clients.js';
import { Auth } from './resources/auth.js';
import { Audit, Events } from './resources/events.js';
import { Groups } from './resources/groups.js';
import { Hooks } from './resources/hooks.js';
import { LdapConnections } from './resources/ldap.js';
import { Passkeys } from './resources/me.js';
import { Organizations } from './resources/organizations.js';
import { Permissions, Roles, TenantRoles } from './resources/roles.js';
import { Scim } from './resources/scim.js';
import { Service } from './resources/service.js';
import { Sessions } from './resources/sessions.js';
import { CurrentTenant } from './resources/tenant.js';
import { Users } from './resources/users.js';
import { Webhooks } from './resources/webhooks.js';
import { CurrentSession, MAX_REFRESHES } from './session.js';
import { defaultStorage, isToken, memoryStorage, type SessionStorage, type StoredSession } from './storage.js';
import {
  type AccessTokenClaims,
  type ExpectedClaims,
  type ExpectedSessionClaims,
  type OAuthTokenClaims,
  verifyToken,
} from './tokens.js';
import { type CallOptions, Transport, type TransportOptions } from './transport.js';
import { keepWatching } from './watch.js';
import { createCredential, getCredential, type PasskeyDialog } from './webauthn.js';

/** Time limit of a request for the keys. Only the first tokens wait for so long. */
const KEYS_TIMEOUT = 5_000;

export interface ClientOptions extends TransportOptions {
  /**
   * Storage of the session. By default, a web page keeps it in `localStorage`, other programs keep it in memory, and a
   * client with a secret key keeps no session, because it serves many users.
   */
  storage?: SessionStorage;
  /** Holds a stream while `session.onChange` has listeners, which then receive a revocation at once. */
  watchSession?: boolean;
}

/** A client of the Janua API. */
export class JanuaClient {
  readonly auth = new Auth(this);
  readonly users = new Users(this);
  readonly sessions = new Sessions(this);
  readonly passkeys = new Passkeys(this);
  readonly organizations = new Organizations(this);
  readonly roles = new Roles(this);
  readonly tenantRoles = new TenantRoles(this);
  readonly permissions = new Permissions(this);
  readonly accessKeys = new AccessKeys(this);
  readonly apiKeys = new ApiKeys(this);
  readonly clients = new Clients(this);
  readonly resourceServers = new ResourceServers(this);
  readonly trustedIssuers = new TrustedIssuers(this);
  readonly claims = new Claims(this);
  readonly groups = new Groups(this);
  readonly webhooks = new Webhooks(this);
  readonly hooks = new Hooks(this);
  readonly ldapConnections = new LdapConnections(this);
  readonly events = new Events(this);
  readonly audit = new Audit(this);
  readonly scim = new Scim(this);
  readonly tenant = new CurrentTenant(this);
  readonly admin = new Admin(this);
  readonly service = new Service(this);

  /** The session of the user who is signed in. */
  readonly session: CurrentSession;

  readonly #transport: Transport;
  /** Public keys by their path. */
  readonly #keys: Map<string, KeyCache>;
  readonly #redirects = new Redirects(this);
  /** True if the token comes from `withToken`, and therefore from anybody. */
  readonly #hasForeignToken: boolean;

  constructor(options: ClientOptions);
  /** @internal */
  constructor(options: ClientOptions, parent: JanuaClient);
  constructor(options: ClientOptions, parent?: JanuaClient) {
    const isServer = options.apiKey?.startsWith('jsk_');
    const storage = options.storage ?? (isServer ? { get: () => undefined, set: () => {} } : defaultStorage());
    const watch = (id: string, signal: AbortSignal) => keepWatching(this, id, signal, Boolean(storage.subscribe));
    this.session = new CurrentSession(storage, {
      refresh: (refreshToken, idempotencyKey) => this.auth.refresh({ refreshToken }, { idempotencyKey }),
      now: () => this.serverTime(),
      watch: options.watchSession ? watch : undefined,
    });
    this.#transport = parent ? parent.#transport : new Transport(options);
    this.#keys = parent ? parent.#keys : new Map();
    this.#hasForeignToken = Boolean(parent);
  }

  /** @internal */
  get baseUrls(): string[] {
    return this.#transport.baseUrls;
  }

  /** @internal */
  get hasApiKey(): boolean {
    return this.#transport.hasApiKey;
  }

  /** The option `tenantId`. */
  get tenantId(): string | undefined {
    return this.#transport.tenantId;
  }

  /** Returns the time of the server in Unix milliseconds. Expiry times refer to it. */
  serverTime(): Promise<number> {
    return this.#transport.clock.now();
  }

  /**
   * Opens the hosted sign-in page. `state` and PKCE bind the login to this browser.
   *
   * @throws JanuaError with a common code if the tenant of the API key cannot be loaded.
   */
  signInWithRedirect(options: RedirectOptions = {}): Promise<void> {
    return this.#redirects.start(options);
  }

  /**
   * Completes the login with which the browser has returned, and removes its parameters from the address.
   * It returns `undefined` if the address has neither `code` nor `error`.
   *
   * @throws JanuaError with the code `invalid_state` if this browser has not started the login.
   */
  handleCallback(url = location.href): Promise<CompletedRedirect | undefined> {
    return this.#redirects.complete(url);
  }

  /**
   * Signs in with a passkey. If the user cancels, it throws the browser's `NotAllowedError`.
   *
   * It needs no scope.
   * @throws JanuaError with the codes of `auth.passkeys.beginLogin` and `completeLogin`.
   */
  async signInWithPasskey(options: Body<'POST /auth/passkeys/authenticate/begin'> & PasskeyDialog = {}) {
    const { mediation, signal, ...login } = options;
    const challenge = await this.auth.passkeys.beginLogin(login, { signal });
    return this.auth.passkeys.completeLogin(await getCredential(challenge, { mediation, signal }), { signal });
  }

  /**
   * Creates a passkey for the user who is signed in.
   *
   * It needs the access token of a session.
   * @throws JanuaError with the codes of `auth.passkeys.beginRegistration` and `completeRegistration`.
   */
  async registerPasskey(
    options: Body<'POST /auth/passkeys/register/begin'> & { name?: string; signal?: AbortSignal } = {},
  ) {
    const { name, signal, ...passkey } = options;
    const credential = await createCredential(await this.auth.passkeys.beginRegistration(passkey, { signal }), signal);
    return this.auth.passkeys.completeRegistration({ ...credential, name }, { signal });
  }

  /**
   * Confirms the session with a passkey, after a sensitive change has failed with `mfa_required`. If the user cancels,
   * it throws the browser's `NotAllowedError`.
   *
   * It needs the access token of a session.
   * @throws JanuaError with the codes of `users.me.mfa.beginStepUp` and `stepUp`.
   */
  async stepUpWithPasskey({ signal }: { signal?: AbortSignal } = {}) {
    const { mfa } = this.users.me;
    const credential = await getCredential(await mfa.beginStepUp({ signal }), { signal });
    return mfa.stepUp({ credential }, { signal });
  }

  /**
   * True if the stored access token has a permission. It sends no request, and needs no `await`. It neither refreshes
   * nor verifies the token, so use it only to show or hide parts of a page.
   *
   * @throws TypeError for an empty permission or a second argument, and if only `loadPermissions` has the result: for a
   * token that omits its permissions, an asynchronous storage, or a client from `withToken`.
   */
  has(permission: string): boolean {
    assertOnePermission(arguments);
    const claims = this.#hasForeignToken ? undefined : this.session.peekClaims();
    if (!claims || (claims.org && !claims.permissions)) {
      throw new TypeError('The permissions are not loaded. Use (await client.loadPermissions()).has(permission)');
    }
    return covers(claims.permissions ?? [], permission);
  }

  /**
   * Loads the user's permissions. It reads the access token, and sends a request if the token omits them, for another
   * organization, or for resources. They are empty if nobody is signed in, or if the organization rejects the session.
   *
   * @throws TypeError for an undefined or empty id.
   * @throws JanuaError with `invalid_token` or `session_expired` for a token from `withToken`, or with a common code.
   */
  loadPermissions(query: PermissionQuery = {}): Promise<PermissionSet> {
    assertQuery(query);
    return this.#loadPermissions(query);
  }

  async #loadPermissions(query: PermissionQuery): Promise<PermissionSet> {
    const accessToken = await this.session.accessToken();
    if (!accessToken) return new PermissionSet([], query.resourceIds);
    const { sub, org, permissions } = this.#hasForeignToken
      ? await this.verifyAccessToken(accessToken, { allowAnyClient: true, allowRestricted: true })
      : claimsOf({ accessToken });
    const { organizationId = org, resourceIds } = query;
    if (permissions && organizationId === org && !resourceIds?.length) return new PermissionSet(permissions);
    return requestPermissions(this, sub!, { organizationId, resourceIds });
  }

  /**
   * Returns a client that sends its requests with a bearer token: the access token of a user, the operator token
   * `jop_…`, or the SCIM token `scim_…` of an organization.
   *
   * The requests have only the rights of that token, and none of this client's secret key.
   *
   * @throws JanuaError with `invalid_token` for an empty or malformed token.
   */
  withToken(token: string): JanuaClient {
    // Without a token, the requests would be those of the server.
    if (!isToken(token)) throw new JanuaError('The token is malformed', { code: 'invalid_token', status: 401 });
    return new JanuaClient({ baseUrl: this.#transport.baseUrl, storage: memoryStorage({ accessToken: token }) }, this);
  }

  /**
   * Verifies the access token of a user with the public keys of the tenant, without a request for each token. A tenant
   * with the algorithm HS256 has no public keys.
   *
   * The token of a revoked session stays valid here until it expires. `withToken(token).users.me.get()` rejects it at
   * once.
   *
   * It needs no scope.
   * @throws JanuaError with `invalid_token` or `session_expired`, or with a common code if the keys cannot be loaded.
   * @throws TypeError without `clientId` or `allowAnyClient`.
   */
  verifyAccessToken(token: string, expected: ExpectedSessionClaims): Promise<AccessTokenClaims> {
    return verifyToken(this.#keysAt('/.well-known/jwks.json'), 'session', token, expected);
  }

  /**
   * Verifies a bearer token that the OpenID provider has issued for a resource server. `issuer` has the form
   * `https://id.example.com/tenants/default`, or ends with the tenant's `issuerPath`. `audience` is the identifier of
   * the resource server.
   *
   * Check `scope` afterwards. A revoked token stays valid here until it expires; introspection rejects it at once.
   *
   * It needs no scope.
   * @throws JanuaError with `invalid_token` or `session_expired`, or with a common code if the keys cannot be loaded.
   * @throws TypeError without the audience, or for an issuer of another form.
   */
  async verifyOAuthToken(
    token: string,
    expected: ExpectedClaims & { issuer: string; audience: string },
  ): Promise<OAuthTokenClaims> {
    const path = /\/(tenants|(auth\/)?realms)\/[\w.~%-]+$/.exec(expected.issuer)?.[0];
    if (!path || !expected.audience) {
      throw new TypeError('Pass the audience, and an issuer that ends with /tenants/ID or /realms/NAME');
    }
    const keys = path.startsWith('/tenants/')
      ? 'oauth/jwks'
      : `protocol/openid-connect/certs?host=${new URL(expected.issuer).hostname}`;
    return verifyToken(this.#keysAt(`${path}/${keys}`), 'provider', token, expected);
  }

  /**
   * Sends a request to any operation of the API, such as `GET /users/{userId}`.
   *
   * It needs the scope of that operation.
   * @throws JanuaError with the codes of that operation.
   */
  async request<O extends Operation>(operation: O, input: Input<O>, options?: CallOptions): Promise<Output<O>> {
    const result = await this.#send(operation, input, readBody, options);
    if (hasSession(result)) await this.session.set(result.session);
    return result as Output<O>;
  }

  /** Opens a response that arrives in parts. Scope and errors are those of `request`. */
  open(
    operation: Operation,
    input: Input<Operation>,
    options?: CallOptions,
  ): Promise<ReadableStream<Uint8Array<ArrayBuffer>>> {
    return this.#send(operation, input, async (response) => response.body!, { timeout: Infinity, ...options });
  }

  /** Returns a URL for the browser. */
  url(operation: Operation | `GET /ui/${string}`, { path, query = {} }: { path?: object; query?: object }): string {
    const snakeCase = (name: string) => name.replace(/[A-Z]/g, (letter) => `_${letter.toLowerCase()}`);
    const parameters = Object.entries(query).map(([name, value]) => [snakeCase(name), value]);
    return this.#transport.baseUrl + pathOf(operation, path, Object.fromEntries(parameters));
  }

  #keysAt(path: string): KeyCache {
    if (!this.#keys.has(path)) this.#keys.set(path, new KeyCache(() => this.#loadKeys(path)));
    return this.#keys.get(path)!;
  }

  /** Loads the keys without the session. All users share them, and a token would select the keys of its own tenant. */
  #loadKeys(path: string): Promise<Jwk[]> {
    const read = async (response: Response) => {
      const { keys } = Object(await response.json().catch(() => ({})));
      if (!Array.isArray(keys)) throw unexpectedResponse(response);
      return keys;
    };
    const options = {
      maxRetries: this.#transport.baseUrls.length - 1,
      timeout: KEYS_TIMEOUT,
      retriesRateLimit: false,
      // With this header, the request does not count for a secret key.
      headers: { 'Cache-Control': 'no-cache' },
    };
    return this.#transport.send({ method: 'GET', path }, read, options);
  }

  async #send<T>(
    operation: Operation,
    { path, query, body }: Input<Operation>,
    read: (response: Response) => Promise<T>,
    options?: CallOptions,
  ): Promise<T> {
    const request = { method: operation.split(' ', 1)[0]!, path: pathOf(operation, path, query), body };
    const send = (token?: string) => this.#transport.send({ ...request, token }, read, options);
    let session = operation === 'POST /auth/refresh' ? undefined : await this.session.get();
    for (let refreshes = 0; ; refreshes++) {
      try {
        return await send(session?.accessToken);
      } catch (error) {
        if (!session || !(error instanceof JanuaError)) throw error;
        if (error.code === 'tenant_mismatch' && session.refreshToken) {
          // The storage contains a session from before the API key was changed.
          await this.session.set(undefined);
          return send();
        }
        const limit = error.code === 'session_expired' ? MAX_REFRESHES : 1;
        if (refreshes >= limit || !needsRefresh(error, session)) throw error;
        session = await this.session.refresh(session);
      }
    }
  }
}

/** True if the access token has expired, or its session or signing key may have been revoked. */
function needsRefresh({ code }: JanuaError, { refreshToken }: StoredSession): boolean {
  // The verification of an email address treats an expired token as an absent one.
  if (code === 'invalid_token' || code === 'authentication_required') return Boolean(refreshToken);
  return code === 'session_expired' || code === 'session_revoked';
}

/** True if the response contains the tokens of a new session. */
function hasSession(result: unknown): result is { session: SessionTokens } {
  return Boolean((result as { session?: SessionTokens } | undefined)?.session?.refreshToken);
}

/** Reads a response, and returns `data` of the usual form `{ success, data, message }`. */
async function readBody(response: Response): Promise<unknown> {
  const text = await response.text();
  let body: unknown = text || undefined;
  try {
    if (response.headers.get('Content-Type')?.includes('json')) body = JSON.parse(text);
  } catch {
    throw unexpectedResponse(response);
  }
  const { success, data } = Object(body);
  if (success === true) return data;
  // SCIM, health checks and documents have other forms. The header tells them from the response of a proxy.
  if (!response.headers.has('X-Janua-Node')) throw unexpectedResponse(response);
  return body;
}
