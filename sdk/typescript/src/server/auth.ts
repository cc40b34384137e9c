import { claimsOf } from '../claims.js';
import type { JanuaClient } from '../client.js';
import { countInvitations, lacksOrganization, organizationsOf, type SessionView, viewOf } from '../elements/source.js';
import { JanuaError } from '../errors.js';
import { arrivalOf, codeOf, isPending, LOGIN_LIFETIME, localPath, startLogin, unknownLogin } from '../login.js';
import type { Awaitable } from '../storage.js';
import type { CallOptions } from '../transport.js';
import { Cookies } from './cookies.js';
import { ELEMENTS } from './elements.gen.js';
import { continuesToPage, forwardCookies } from './next.js';
import { failure, redirect, reject, rejectCrossOrigin, type RequestHead, withHeaders } from './responses.js';
import { type CookieSession, Sessions } from './sessions.js';
import { type AuthOptions, type Settings, settingsOf } from './settings.js';
import { type Authentication, Visitor } from './visitor.js';

const SESSION = 'session';
const LOGIN = 'login-';
const RECEIPT = 'receipt';

/**
 * Proof for a page of Next.js that the proxy has checked a token during this request. No browser receives it.
 * A second check would lack the visitor's IP address, and could give another organization than the guard has seen.
 */
interface Receipt {
  tokenId?: string;
  /** For a refresh that the page starts. */
  clientAddress?: string;
  expiresAt: number;
}

/** Seconds within which a page follows its proxy: the time that Node.js allows for receiving a request. */
const RECEIPT_LIFETIME = 300;

/** Longest lifetime of a cookie in browsers. Janua decides when the session ends. */
const SESSION_LIFETIME = 400 * 86_400;

/** Logins that a browser can have open. More cookies could exceed a server's limit for headers. */
const MAX_LOGINS = 3;

const METHODS = new Map([
  ['login', 'GET'],
  ['callback', 'GET'],
  ['logout', 'POST'],
  ['switch', 'POST'],
  ['session', 'GET'],
  ['elements.js', 'GET'],
]);

const SESSION_HEADERS = { 'Cache-Control': 'private, no-store', 'X-Content-Type-Options': 'nosniff' };
const ELEMENTS_HEADERS = {
  'Cache-Control': 'public, max-age=3600',
  'Content-Type': 'text/javascript; charset=utf-8',
  'X-Content-Type-Options': 'nosniff',
};

export interface AuthenticateOptions {
  /** IP address of the visitor, from a source that the visitor cannot forge. Events and IP rules use it. */
  clientAddress?: string;
}

/** Creates the login of an application that renders its pages on a server. */
export function createAuth(options: AuthOptions = {}): JanuaAuth {
  return new JanuaAuth(settingsOf(options));
}

/** Routes, session cookies and guards, on the standard `Request` and `Response`. */
export class JanuaAuth {
  readonly #settings: Settings;
  readonly #sessions: Sessions;

  /** @internal */
  constructor(settings: Settings) {
    this.#settings = settings;
    this.#sessions = new Sessions(settings);
  }

  /** Client with the secret key, for requests of the server itself. */
  get client(): JanuaClient {
    return this.#sessions.server;
  }

  /** Returns a handler that serves the routes, passes other requests on with their visitor, and sets the cookies. */
  middleware<R extends RequestHead>(
    next: (request: R, visitor: Visitor) => Awaitable<Response>,
    optionsOf?: (request: R) => AuthenticateOptions,
  ): (request: R) => Promise<Response> {
    return async (request) => {
      const options = optionsOf?.(request);
      const response = await this.handle(request, options);
      if (response) return response;
      const visitor = await this.#authenticate(request, options);
      const answer = await next(request, visitor);
      const page = withHeaders(answer, visitor.headers);
      if (continuesToPage(answer)) forwardCookies(request, page, await this.#cookiesForPage(visitor, options));
      return page;
    };
  }

  /**
   * Returns the visitor of a request, and refreshes the session if necessary. The response should contain
   * `visitor.headers`. Without them the session survives, but the next request repeats the refresh.
   */
  async authenticate(source: RequestHead | Pick<Headers, 'get'>, options?: AuthenticateOptions): Promise<Visitor> {
    const request = 'url' in source ? source : { method: 'GET', url: this.#settings.origin, headers: source };
    const cookies = new Cookies(this.#settings, request.headers.get('Cookie'));
    const receipt = (await cookies.get(RECEIPT)) as Receipt | undefined;
    if (!receipt || Date.now() >= receipt.expiresAt) return this.#authenticate(request, options);
    const clientAddress = options?.clientAddress ?? receipt.clientAddress;
    return this.#authenticate(request, { ...options, clientAddress }, receipt);
  }

  async #cookiesForPage({ claims, error, headers }: Visitor, options?: AuthenticateOptions): Promise<string[]> {
    const cookies = new Cookies(this.#settings, null);
    const expiresAt = Date.now() + RECEIPT_LIFETIME * 1000;
    const receipt: Receipt = { tokenId: claims?.jti, clientAddress: addressOf(options), expiresAt };
    if (claims || error) await cookies.set(RECEIPT, receipt, RECEIPT_LIFETIME);
    return [...headers.getSetCookie(), ...cookies.headers.getSetCookie()];
  }

  async #authenticate(request: RequestHead, options?: AuthenticateOptions, receipt?: Receipt): Promise<Visitor> {
    const cookies = new Cookies(this.#settings, request.headers.get('Cookie'));
    const call = callOptions(options);
    const visitor = (result: Omit<Authentication, 'headers'>) =>
      new Visitor({ ...result, call, headers: cookies.headers }, request, this.#settings, this.#sessions);
    const key = request.headers.get('Authorization')?.match(/^Bearer +(jak_.*)/i)?.[1];
    if (key) {
      cookies.forbidCaching();
      return visitor({ hasKey: true, ...(await this.#verify(key, options)) });
    }
    const stored = (await cookies.get(SESSION)) as CookieSession | undefined;
    if (!stored) return visitor({});
    cookies.forbidCaching();
    const store = async (previous: CookieSession, next: CookieSession | undefined) => {
      if (!next) cookies.delete(SESSION);
      else if (next !== previous) await cookies.set(SESSION, next, SESSION_LIFETIME);
      return next;
    };
    const refresh = async (session: CookieSession) => store(session, await this.#sessions.refreshEarly(session, call));
    if (receipt && receipt.tokenId === claimsOf(stored).jti) return visitor({ session: stored, refresh });
    try {
      return visitor({ session: await store(stored, await this.#sessions.renew(stored, call)), refresh });
    } catch (error) {
      if (!(error instanceof JanuaError)) throw error;
      return visitor({ error });
    }
  }

  /**
   * Serves the routes below `basePath`, and returns `undefined` for other requests. Login, logout and switch end at the
   * page in their parameter `returnTo`.
   *
   * - `GET /auth/login`, with `page=sign-up` for the registration, and `organization=…` for an id, a slug or `none`
   * - `GET /auth/callback`
   * - `POST /auth/logout`
   * - `POST /auth/switch?organizationId=…`
   * - `GET /auth/session` and `GET /auth/elements.js`, for the custom elements
   *
   * A `GET` of any path with `janua_organization` starts a login for that organization.
   */
  async handle(request: RequestHead, options?: AuthenticateOptions): Promise<Response | undefined> {
    const { origin, basePath } = this.#settings;
    const arrival = request.method === 'GET' && arrivalOf(request.url);
    if (arrival) return redirect(`${origin}${basePath}/login?${new URLSearchParams(arrival)}`);
    const { pathname, searchParams } = new URL(request.url);
    const route = pathname.startsWith(`${basePath}/`) ? pathname.slice(basePath.length + 1) : '';
    const method = METHODS.get(route);
    if (!method) return undefined;
    if (request.method !== method) {
      const response = reject(request, 405, 'method_not_allowed', `This address needs a ${method} request.`);
      response.headers.set('Allow', method);
      return response;
    }
    const crossOrigin = rejectCrossOrigin(request, origin);
    if (crossOrigin) return crossOrigin;
    if (route === 'elements.js') return new Response(ELEMENTS, { headers: ELEMENTS_HEADERS });
    if (route === 'session') return this.#session(request, options);

    const cookies = new Cookies(this.#settings, request.headers.get('Cookie'));
    const response = await this.#run(route, searchParams, cookies, callOptions(options)).then(redirect, (error) =>
      failure(request, error),
    );
    return withHeaders(response, cookies.headers);
  }

  get #callbackUrl(): string {
    return `${this.#settings.origin}${this.#settings.basePath}/callback`;
  }

  async #session(request: RequestHead, options?: AuthenticateOptions): Promise<Response> {
    const visitor = await this.authenticate(request, options);
    if (visitor.error) return failure(request, visitor.error);
    return withHeaders(Response.json(await this.#viewOf(visitor), { headers: SESSION_HEADERS }), visitor.headers);
  }

  async #viewOf(visitor: Visitor): Promise<SessionView> {
    if (!visitor.claims) return { user: null };
    const invitationCount = countInvitations(visitor.client, visitor.claims);
    const organizations = await organizationsOf(visitor.client, visitor.claims);
    if (lacksOrganization(visitor.claims, organizations)) await visitor.refresh();
    if (!visitor.user) return { user: null };
    const accountUrl = this.client.auth.pageUrl('account', { application: this.#callbackUrl });
    return viewOf(visitor.user, visitor.claims, organizations, await invitationCount, accountUrl);
  }

  async #verify(key: string, options?: AuthenticateOptions): Promise<Pick<Authentication, 'accessKey' | 'error'>> {
    try {
      const result = await this.client.accessKeys.verify({ key, ipAddress: addressOf(options) });
      return result.valid ? { accessKey: result } : {};
    } catch (error) {
      if (!(error instanceof JanuaError)) throw error;
      return { error };
    }
  }

  /** Runs a route, and returns the address at which the browser continues. */
  async #run(route: string, query: URLSearchParams, cookies: Cookies, options: CallOptions): Promise<string> {
    const { origin, basePath } = this.#settings;
    const path = localPath(query.get('returnTo'), origin);
    // A return to the login would start the next one.
    const returnTo = path.startsWith(`${basePath}/`) ? '/' : path;
    if (route === 'login') return this.#login(query, returnTo, cookies);
    if (route === 'callback') return origin + (await this.#callback(query, cookies, options));
    if (route === 'logout') await this.#logout(cookies, options);
    else await this.#switch(query.get('organizationId') ?? '', cookies, options);
    return origin + returnTo;
  }

  async #login(parameters: URLSearchParams, returnTo: string, cookies: Cookies): Promise<string> {
    const open = cookies.names().filter((name) => name.startsWith(LOGIN));
    for (const name of open.slice(0, 1 - MAX_LOGINS)) cookies.delete(name);
    const { login, query } = await startLogin(returnTo);
    await cookies.set(LOGIN + login.state, login, LOGIN_LIFETIME);
    const page = (['sign-up', 'continue'] as const).find((page) => page === parameters.get('page')) ?? 'sign-in';
    const organization = parameters.get('organization') || undefined;
    return this.client.auth.pageUrl(page, { ...query, organization, redirectUri: this.#callbackUrl });
  }

  async #callback(query: URLSearchParams, cookies: Cookies, options: CallOptions): Promise<string> {
    // An impersonation link sends a code without `state`. Anybody could send one, so a login of this browser follows.
    if (!query.get('state')) return `${this.#settings.basePath}/login`;
    const name = LOGIN + query.get('state');
    const login = await cookies.get(name);
    if (!isPending(login)) throw unknownLogin();
    cookies.delete(name);
    await cookies.set(
      SESSION,
      await this.#sessions.start(codeOf(query), login.codeVerifier, options),
      SESSION_LIFETIME,
    );
    return login.returnTo;
  }

  /** Deletes the cookie also if Janua is unavailable. The response then reports the failure. */
  async #logout(cookies: Cookies, options: CallOptions): Promise<void> {
    const session = (await cookies.get(SESSION)) as CookieSession | undefined;
    cookies.delete(SESSION);
    if (session) await this.#sessions.end(session, options);
  }

  async #switch(organizationId: string, cookies: Cookies, options: CallOptions): Promise<void> {
    if (!/^\w+$/.test(organizationId)) {
      throw new JanuaError('The parameter organizationId must be an id', { code: 'validation_error', status: 400 });
    }
    const stored = (await cookies.get(SESSION)) as CookieSession | undefined;
    const session = stored && (await this.#sessions.renew(stored, options));
    if (!session) throw new JanuaError('Sign in to continue.', { code: 'authentication_required', status: 401 });
    await cookies.set(SESSION, await this.#sessions.switch(session, organizationId, options), SESSION_LIFETIME);
  }
}

function addressOf({ clientAddress }: AuthenticateOptions = {}): string | undefined {
  return /^[\da-f.:]+$/i.test(clientAddress ?? '') ? clientAddress : undefined;
}

function callOptions(options?: AuthenticateOptions): CallOptions {
  const address = addressOf(options);
  return address ? { headers: { 'X-Forwarded-For': address } } : {};
}
