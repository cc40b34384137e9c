import { type Input, type Operation, type Output, pathOf } from './api.js';
import { JanuaError } from './errors.js';
import type { SessionTokens } from './generated/types.gen.js';
import { Admin } from './resources/admin.js';
import { ApiKeys } from './resources/api-keys.js';
import { Auth } from './resources/auth.js';
import { Audit, Events } from './resources/events.js';
import { Passkeys } from './resources/me.js';
import { Organizations } from './resources/organizations.js';
import { Permissions, Roles } from './resources/roles.js';
import { Scim } from './resources/scim.js';
import { Service } from './resources/service.js';
import { Sessions } from './resources/sessions.js';
import { Users } from './resources/users.js';
import { Webhooks } from './resources/webhooks.js';
import { CurrentSession, defaultStorage, memoryStorage, type SessionStorage, type StoredSession } from './session.js';
import { type AccessTokenClaims, type ExpectedClaims, TokenVerifier } from './tokens.js';
import { type CallOptions, Transport, type TransportOptions } from './transport.js';

export interface ClientOptions extends TransportOptions {
  /**
   * Storage of the session. By default, a web page keeps it in `localStorage`, other programs keep it in memory, and a
   * client with a secret key keeps no session, because it serves many users.
   */
  storage?: SessionStorage;
}

/** A client of the Janua API. */
export class JanuaClient {
  readonly auth = new Auth(this);
  readonly users = new Users(this);
  readonly sessions = new Sessions(this);
  readonly passkeys = new Passkeys(this);
  readonly organizations = new Organizations(this);
  readonly roles = new Roles(this);
  readonly permissions = new Permissions(this);
  readonly apiKeys = new ApiKeys(this);
  readonly webhooks = new Webhooks(this);
  readonly events = new Events(this);
  readonly audit = new Audit(this);
  readonly scim = new Scim(this);
  readonly admin = new Admin(this);
  readonly service = new Service(this);

  /** The session of the user who is signed in. */
  readonly session: CurrentSession;

  readonly #transport: Transport;
  readonly #verifier: TokenVerifier;

  constructor(options: ClientOptions);
  /** @internal */
  constructor(options: ClientOptions, parent: JanuaClient);
  constructor(options: ClientOptions, parent?: JanuaClient) {
    const isServer = options.apiKey?.startsWith('jsk_');
    const storage = options.storage ?? (isServer ? { get: () => undefined, set: () => {} } : defaultStorage());
    this.session = new CurrentSession(storage, (refreshToken, idempotencyKey) =>
      this.auth.refresh({ refreshToken }, { idempotencyKey }),
    );
    this.#transport = parent ? parent.#transport : new Transport(options);
    this.#verifier = parent ? parent.#verifier : new TokenVerifier(() => this.#loadKeys());
  }

  /**
   * Returns a client that sends its requests with a bearer token: the access token of a user, the operator token
   * `jop_…`, or the SCIM token `scim_…` of an organization.
   *
   * The requests still contain the secret key of this client. It allows methods for servers, such as `users.list`, no
   * matter who the user is.
   */
  withToken(token: string): JanuaClient {
    return new JanuaClient({ baseUrl: this.#transport.baseUrl, storage: memoryStorage({ accessToken: token }) }, this);
  }

  /**
   * Verifies the access token of a user with the public keys of the tenant, without a request for each token. A tenant
   * with the algorithm HS256 has no public keys.
   *
   * The token of a revoked session stays valid here until it expires. `withToken(token).users.me.get()` rejects it at
   * once.
   */
  verifyAccessToken(token: string, expected?: ExpectedClaims): Promise<AccessTokenClaims> {
    return this.#verifier.verify(token, expected);
  }

  /** Sends a request to any operation of the API, such as `GET /users/{userId}`. */
  async request<O extends Operation>(operation: O, input: Input<O>, options?: CallOptions): Promise<Output<O>> {
    const result = await this.#send(operation, input, readBody, options);
    if (hasSession(result)) await this.session.set(result.session);
    return result as Output<O>;
  }

  /** Opens a response that arrives in parts. */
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

  /** Loads the keys without the session. All users share them, and a token would select the keys of its own tenant. */
  async #loadKeys() {
    const keys = await this.#transport.send({ method: 'GET', path: '/.well-known/jwks.json' }, readBody);
    return keys as Output<'GET /.well-known/jwks.json'>;
  }

  async #send<T>(
    operation: Operation,
    { path, query, body }: Input<Operation>,
    read: (response: Response) => Promise<T>,
    options?: CallOptions,
  ): Promise<T> {
    const request = { method: operation.split(' ', 1)[0]!, path: pathOf(operation, path, query), body };
    const send = (token?: string) => this.#transport.send({ ...request, token }, read, options);
    const isRefresh = operation === 'POST /auth/refresh';
    const session = isRefresh ? undefined : await this.session.get();
    try {
      return await send(session?.accessToken);
    } catch (error) {
      if (!session || !(error instanceof JanuaError)) throw error;
      if (error.code === 'tenant_mismatch' && session.refreshToken) {
        // The storage contains a session from before the API key was changed.
        await this.session.set(undefined);
        return send();
      }
      if (!needsRefresh(error, session)) throw error;
      const { accessToken } = await this.session.refresh(session);
      return send(accessToken);
    }
  }
}

/** True if the access token has expired, or its session or signing key may have been revoked. */
function needsRefresh({ code }: JanuaError, { refreshToken }: StoredSession): boolean {
  if (code === 'invalid_token') return Boolean(refreshToken);
  return code === 'session_expired' || code === 'session_revoked';
}

/** True if the response contains the tokens of a new session. */
function hasSession(result: unknown): result is { session: SessionTokens } {
  return Boolean((result as { session?: SessionTokens } | undefined)?.session?.refreshToken);
}

/** Reads a response, and returns `data` of the usual form `{ success, data, message }`. */
async function readBody(response: Response): Promise<unknown> {
  const text = await response.text();
  if (!response.headers.get('Content-Type')?.includes('json')) return text || undefined;
  const body = JSON.parse(text);
  return 'success' in body ? body.data : body;
}
