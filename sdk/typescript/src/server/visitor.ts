import { claimsOf } from '../claims.js';
import type { JanuaClient, PermissionContext } from '../client.js';
import type { JanuaError } from '../errors.js';
import type { AccessTokenClaims } from '../tokens.js';
import { acceptsPage, failure, isRead, redirect, reject, rejectCrossOrigin, type RequestHead } from './responses.js';
import type { CookieSession, Sessions, SessionUser } from './sessions.js';
import type { Settings } from './settings.js';

/** The result of reading the cookies of a request. */
export interface Authentication {
  headers: Headers;
  session?: CookieSession;
  error?: JanuaError;
}

/** The sender of one request. Tokens are private fields, so `JSON.stringify` and logs do not contain them. */
export class Visitor {
  /** The user, or `undefined` if nobody is signed in. */
  readonly user?: SessionUser;
  /** Claims of the access token, such as `org` and `roles`. */
  readonly claims?: AccessTokenClaims;
  /** Failure of a necessary refresh or check. The visitor then has no `user`, but keeps the cookie. */
  readonly error?: JanuaError;

  readonly #authentication: Authentication;
  readonly #request: RequestHead;
  readonly #settings: Settings;
  readonly #sessions: Sessions;
  #client?: JanuaClient;

  /** @internal */
  constructor(authentication: Authentication, request: RequestHead, settings: Settings, sessions: Sessions) {
    const { session, error } = authentication;
    this.user = session?.user;
    // The cookie is authenticated, and its token came from Janua.
    this.claims = session && (claimsOf(session) as AccessTokenClaims);
    this.error = error;
    this.#authentication = authentication;
    this.#request = request;
    this.#settings = settings;
    this.#sessions = sessions;
  }

  /** `Set-Cookie`, `Cache-Control` and `Vary` for the response. The middleware adds them. */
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
    return Boolean(context?.organizationId ?? this.claims?.org) && this.client.has(permission, context);
  }

  /**
   * Returns `undefined` for a user with the permission, and else the response that rejects the request: a redirect to
   * the login for a page, 401, 403 or 503. It also rejects changes that a page of another origin requests.
   */
  async guard(permission?: string, context?: PermissionContext): Promise<Response | undefined> {
    const request = this.#request;
    const { origin, basePath } = this.#settings;
    const crossOrigin = rejectCrossOrigin(request, origin);
    if (crossOrigin) return crossOrigin;
    if (this.error) return failure(request, this.error);
    if (!this.user) {
      if (!isRead(request) || !acceptsPage(request)) {
        return reject(request, 401, 'authentication_required', 'Sign in to continue.');
      }
      const { pathname, search } = new URL(request.url);
      return redirect(`${origin}${basePath}/login?${new URLSearchParams({ returnTo: pathname + search })}`);
    }
    try {
      if (permission === undefined || (await this.has(permission, context))) return undefined;
    } catch (error) {
      return failure(request, error);
    }
    return reject(request, 403, 'insufficient_permissions', `You need the permission ${permission}.`);
  }
}
