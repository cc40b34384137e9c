import { claimsOf } from '../claims.js';
import type { JanuaClient, PermissionContext } from '../client.js';
import type { OrganizationName, SessionUser } from '../elements/source.js';
import { isSessionEnd, JanuaError } from '../errors.js';
import type { VerifiedAccessKey } from '../resources/access-keys.js';
import type { AccessTokenClaims } from '../tokens.js';
import type { CallOptions } from '../transport.js';
import {
  acceptsPage,
  failure,
  forbiddenPage,
  isRead,
  redirect,
  reject,
  rejectCrossOrigin,
  type RequestHead,
} from './responses.js';
import type { CookieSession, Sessions } from './sessions.js';
import type { Settings } from './settings.js';

/** Codes with which a rule of an organization rejects a session. A hosted page repairs or explains each. */
const RULES = ['mfa_required', 'sso_required', 'reauthentication_required', 'ip_not_allowed'];

/** The result of reading the cookies or the access key of a request. */
export interface Authentication {
  headers: Headers;
  session?: CookieSession;
  /** Options that state the visitor's IP address. */
  call?: CallOptions;
  /** Refreshes the session before that is due, and updates the cookie. */
  refresh?(session: CookieSession): Promise<CookieSession | undefined>;
  /** True if the request has an access key, valid or not. Its cookies then do not count. */
  hasKey?: boolean;
  accessKey?: VerifiedAccessKey;
  error?: JanuaError;
}

/** The sender of one request. Tokens are private fields, so `JSON.stringify` and logs do not contain them. */
export class Visitor {
  /** The user, or `undefined` if nobody is signed in. */
  readonly user?: SessionUser;
  /** The organization in which the session acts, or `undefined` if there is none. */
  readonly organization?: OrganizationName;
  /** Claims of the access token, such as `org` and `roles`. */
  readonly claims?: AccessTokenClaims;
  /** The valid access key in `Authorization`. The visitor then has neither `user` nor `claims`. */
  readonly accessKey?: VerifiedAccessKey;
  /** Failure of a necessary refresh or check. The visitor then has no `user`, but keeps the cookie. */
  readonly error?: JanuaError;

  readonly #authentication: Authentication;
  readonly #request: RequestHead;
  readonly #settings: Settings;
  readonly #sessions: Sessions;
  #client?: JanuaClient;

  /** @internal */
  constructor(authentication: Authentication, request: RequestHead, settings: Settings, sessions: Sessions) {
    this.accessKey = authentication.accessKey;
    this.error = authentication.error;
    this.#authentication = authentication;
    this.#request = request;
    this.#settings = settings;
    this.#sessions = sessions;
    this.#setSession(authentication.session);
  }

  /** `Set-Cookie`, `Cache-Control` and `Vary` for the response. A guard may change them. The middleware adds them. */
  get headers(): Headers {
    return this.#authentication.headers;
  }

  /** Token for requests to your other servers. */
  get accessToken(): string | undefined {
    return this.#authentication.session?.accessToken;
  }

  /** Client that acts as the user during this request. It has no secret key. */
  get client(): JanuaClient {
    return (this.#client ??= this.#sessions.clientOf(this.accessToken));
  }

  /**
   * True if the user has a permission, by default in the organization of the session.
   *
   * Invariant: without a context, it is true only if `claims.org` exists. The application selects its data by that claim.
   */
  async has(permission: string, context?: PermissionContext): Promise<boolean> {
    if (this.accessKey) {
      const { organizationId, permissions } = this.accessKey;
      return (context?.organizationId ?? organizationId) === organizationId && permissions.includes(permission);
    }
    if (!this.claims || !(context?.organizationId ?? this.claims.org)) return false;
    return this.#checker().hasWith(this.claims, permission, context, this.#authentication.call);
  }

  /**
   * Returns `undefined` for a user or access key with the permission, and else the response that rejects the request:
   * a redirect to the login or to the step of an organization for a page, 401, 403 or 503.
   * It also rejects changes that a page of another origin requests. Without a permission, it admits only users,
   * unless `allowAccessKeys` is set.
   *
   * The token may be older than a permission. The guard therefore refreshes it before a 403, which updates `claims`.
   */
  async guard(permission?: string, context?: PermissionContext): Promise<Response | undefined> {
    const { hasKey } = this.#authentication;
    const rejection = await (hasKey ? this.#guardKey(permission, context) : this.#guardSession(permission, context));
    if (rejection?.status !== 403 || !acceptsPage(this.#request)) return rejection;
    rejection.headers.set('Content-Type', 'text/html; charset=utf-8');
    const page = (await this.#settings.forbiddenPage?.(this)) ?? forbiddenPage(await rejection.text());
    return new Response(page, rejection);
  }

  async #guardSession(permission?: string, context?: PermissionContext): Promise<Response | undefined> {
    const request = this.#request;
    const crossOrigin = rejectCrossOrigin(request, this.#settings.origin);
    if (crossOrigin) return crossOrigin;
    if (this.error) return failure(request, this.error);
    if (!this.user) return this.#rejectAnonymous();
    try {
      if (permission === undefined || (await this.has(permission, context))) return undefined;
      if ((await this.refresh()) && (await this.has(permission, context))) return undefined;
      if (!this.user) return this.#rejectAnonymous();
      const step = await this.#toOpenStep(this.user.id, permission, context?.organizationId ?? this.claims?.org);
      return step ?? reject(request, 403, 'insufficient_permissions', `You need the permission ${permission}.`);
    } catch (error) {
      return (isSessionEnd(error) && this.#toLogin({})) || failure(request, error);
    }
  }

  /**
   * Refreshes the token before that is due. Returns true if it has changed.
   * @internal
   */
  async refresh(): Promise<boolean> {
    const { session, refresh } = this.#authentication;
    if (session && refresh) this.#setSession(await refresh(session));
    return this.accessToken !== session?.accessToken;
  }

  #setSession(session: CookieSession | undefined): void {
    this.#authentication.session = session;
    this.#client = undefined;
    // The cookie is authenticated, and its token came from Janua.
    const claims = session && claimsOf(session);
    Object.assign(this, { user: session?.user, organization: session?.organization, claims });
  }

  /** Client for permission checks. With the secret key, Janua judges the visitor's IP address. */
  #checker(): JanuaClient {
    return this.#sessions.server.withToken(this.accessToken!);
  }

  #rejectAnonymous(): Response {
    return this.#toLogin({}) ?? reject(this.#request, 401, 'authentication_required', 'Sign in to continue.');
  }

  /** A browser adds no key by itself, so other origins are no risk. */
  async #guardKey(permission?: string, context?: PermissionContext): Promise<Response | undefined> {
    const request = this.#request;
    if (this.error?.status === 429) {
      const response = reject(request, 429, 'rate_limit_exceeded', 'Too many requests. Try again later.');
      response.headers.set('Retry-After', String(this.error.retryAfter ?? 1));
      return response;
    }
    if (this.error) return failure(request, this.error);
    if (!this.accessKey) return reject(request, 401, 'invalid_token', 'The access key is invalid.');
    if (permission === undefined) {
      // Decision: a key in an organization is limited to its permissions, so a route that names none is closed to it.
      if (this.#settings.allowAccessKeys && !this.accessKey.organizationId) return undefined;
      return reject(request, 403, 'insufficient_permissions', 'This route needs a login.');
    }
    if (await this.has(permission, context)) return undefined;
    return reject(request, 403, 'insufficient_permissions', `The access key needs the permission ${permission}.`);
  }

  /** Returns a response if the visitor has yet to choose an organization, or to meet its rules. */
  async #toOpenStep(userId: string, permission: string, organizationId?: string): Promise<Response | undefined> {
    const isOfToken = organizationId !== undefined && organizationId === this.claims?.org;
    if (isOfToken && this.claims?.permissions) return undefined;
    if (!organizationId) {
      const [first, second] = (await this.client.organizations.list({ limit: 2 })).organizations;
      if (second) return this.#toLogin({ page: 'continue' });
      if (!first) return undefined;
      organizationId = first.id;
    }
    try {
      const check = { permissions: [permission], context: { organizationId } };
      await this.#checker().users.checkPermissions(userId, check, this.#authentication.call);
      return undefined;
    } catch (error) {
      if (!(error instanceof JanuaError) || ![403, 404].includes(error.status)) throw error;
      if (!RULES.includes(error.code)) return undefined;
      return this.#toLogin({ page: 'continue', organization: organizationId }) ?? failure(this.#request, error);
    }
  }

  /** Returns the redirect to the hosted pages, if the request is for a page. */
  #toLogin(query: Record<string, string>): Response | undefined {
    if (!isRead(this.#request) || !acceptsPage(this.#request)) return undefined;
    const { origin, basePath } = this.#settings;
    const { pathname, search } = new URL(this.#request.url);
    return redirect(`${origin}${basePath}/login?${new URLSearchParams({ returnTo: pathname + search, ...query })}`);
  }
}
