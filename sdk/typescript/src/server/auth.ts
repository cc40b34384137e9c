import type { JanuaClient } from '../client.js';
import { type SessionView, viewOf } from '../elements/source.js';
import { JanuaError } from '../errors.js';
import { arrivalOf, codeOf, localPath, startLogin } from '../login.js';
import type { Awaitable } from '../storage.js';
import { CookieVisit } from './cookie-visit.js';
import { Cookies } from './cookies.js';
import { ELEMENTS } from './elements.gen.js';
import { GuardRejection } from './guards.js';
import { storeLogin, takeLogin } from './logins.js';
import { continuesToPage, forbidPageCaching, forwardCookies, readReceipt, type Receipt, writeReceipt } from './next.js';
import {
  bearerOf,
  hasBearer,
  inferMethod,
  isAccessKey,
  isForeignChange,
  isNavigation,
  parseIpAddress,
} from './requests.js';
import type { RequestHead } from './requests.js';
import { failure, FOREIGN_CHANGE, redirect, reject, withHeaders } from './responses.js';
import { Sessions } from './sessions.js';
import { type AuthOptions, type Settings, settingsOf } from './settings.js';
import { TokenVisit } from './token-visit.js';
import { type Authentication, Visitor } from './visitor.js';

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

/**
 * Creates the login of an application that renders its pages on a server.
 *
 * @throws TypeError for a missing or invalid option.
 */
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

  /**
   * Returns a handler that serves the routes, passes other requests on with their visitor, and sets the cookies.
   * If `visitor.guard` rejects a request, the handler returns that rejection in place of the result of `next`.
   *
   * The routes respond with the errors of `handle`. For other requests, a failure such as `connection_failed` or
   * `rate_limit_exceeded` is in `visitor.error`. The handler throws other errors of `next` and `optionsOf`.
   */
  middleware<R extends RequestHead = Request>(
    next: (request: R, visitor: Visitor) => Awaitable<Response>,
    optionsOf?: (request: R) => AuthenticateOptions,
  ): (request: R) => Promise<Response> {
    return async (request) => {
      const options = optionsOf?.(request);
      const response = await this.handle(request, options);
      if (response) return response;
      const authentication = await this.#authenticate(request, options);
      const visitor = this.#visitorOf(request, authentication);
      const answer = await enforceGuards(visitor, () => next(request, visitor));
      const page = withHeaders(answer, visitor.headers, hasBearer(request));
      if (continuesToPage(answer)) await this.#passToPage(request, page, authentication);
      return page;
    };
  }

  /**
   * Returns the visitor of a request or of its headers, and refreshes the session if necessary. A change that another
   * origin requests has no user. A failure of Janua is in `visitor.error`.
   *
   * The response should contain `visitor.headers`. Without them, the next request repeats the refresh.
   */
  async authenticate(source: RequestHead | Pick<Headers, 'get'>, options?: AuthenticateOptions): Promise<Visitor> {
    const headers = 'url' in source ? source.headers : source;
    const receipt = await readReceipt(new Cookies(this.#settings, headers.get('Cookie')));
    const method = receipt?.method ?? inferMethod(headers);
    const request = 'url' in source ? source : { method, url: this.#settings.origin, headers };
    // The proxy of Next.js may run in another process than its pages.
    if (receipt?.isBreakerOpen) this.#sessions.breaker.open();
    const clientAddress = options?.clientAddress ?? receipt?.ipAddress;
    return this.#visitorOf(request, await this.#authenticate(request, { clientAddress, receipt }));
  }

  #visitOf({ headers }: RequestHead, options?: AuthenticateOptions): CookieVisit {
    const cookies = new Cookies(this.#settings, headers.get('Cookie'));
    return new CookieVisit(this.#sessions, cookies, parseIpAddress(options?.clientAddress));
  }

  /** Invariant: this visit has no cookies. Otherwise an invalid token could act as the user of the browser. */
  #bearerVisitOf(token: string, { clientAddress }: AuthenticateOptions): TokenVisit {
    const cookies = new Cookies(this.#settings, null);
    cookies.forbidCaching();
    return new TokenVisit(token, this.#sessions, cookies, parseIpAddress(clientAddress));
  }

  #visitorOf(request: RequestHead, authentication: Authentication): Visitor {
    return new Visitor(authentication, request, this.#settings, this.#sessions);
  }

  async #authenticate(
    request: RequestHead,
    options: AuthenticateOptions & { receipt?: Receipt; withOverview?: boolean } = {},
  ): Promise<Authentication> {
    const { receipt, withOverview } = options;
    const bearer = bearerOf(request);
    const visit = bearer === undefined ? this.#visitOf(request, options) : this.#bearerVisitOf(bearer, options);
    // A browser adds no key or token by itself, so other origins are no risk for them.
    if (bearer === undefined && isForeignChange(request, this.#settings.origin)) return { visit, isForeign: true };
    if (receipt?.error) return { visit, error: new JanuaError(receipt.error.message, receipt.error) };
    try {
      if (isAccessKey(bearer)) return { visit, accessKey: await this.#sessions.verifyKey(bearer!, visit.caller) };
      await visit.resume({ checked: receipt?.rights, withOverview });
      return { visit };
    } catch (error) {
      if (!(error instanceof JanuaError)) throw error;
      return { visit, error };
    }
  }

  /** Passes the results of the proxy on to the page that Next.js renders. */
  async #passToPage(request: RequestHead, response: Response, authentication: Authentication): Promise<void> {
    const { visit, error } = authentication;
    const [changes, internal] = [visit.cookies.headers.getSetCookie(), new Cookies(this.#settings, null)];
    await writeReceipt(internal, {
      method: request.method,
      ipAddress: visit.caller.ipAddress,
      rights: visit.rights,
      error,
      isBreakerOpen: this.#sessions.breaker.isOpen,
    });
    forwardCookies(request, response, [...changes, ...internal.headers.getSetCookie()]);
    if (hasBearer(request) || changes.length > 0) forbidPageCaching(response);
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
   * A `GET` of any path with `janua_organization` starts a login for that organization. An image, a frame or a
   * prefetch starts none.
   *
   * Failures are responses:
   * - 400 `invalid_state` or the error of a failed login, and `validation_error` for a malformed `organizationId`
   * - 401 `invalid_token` for a rejected login code, and `authentication_required` for a switch without a user
   * - 403 `cross_origin_request` and `navigation_required`, and 405 `method_not_allowed`
   * - Janua's rejection of a switch, such as 403 `mfa_required`
   * - 503 `service_unavailable` if Janua is unavailable, or rejects the application's key
   */
  async handle(request: RequestHead, options?: AuthenticateOptions): Promise<Response | undefined> {
    const { origin, basePath } = this.#settings;
    const arrival = request.method === 'GET' && isNavigation(request) && !hasBearer(request) && arrivalOf(request.url);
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
    if (isForeignChange(request, origin)) return reject(request, 403, FOREIGN_CHANGE.code, FOREIGN_CHANGE.message);
    if (route === 'login' && !isNavigation(request)) {
      return reject(request, 403, 'navigation_required', 'Open this URL in a tab of your browser to sign in.');
    }
    if (route === 'elements.js') return new Response(ELEMENTS, { headers: ELEMENTS_HEADERS });
    if (route === 'session') return this.#session(request, options);

    const visit = this.#visitOf(request, options);
    const running = this.#run(route, searchParams, visit).then(redirect);
    return withHeaders(await running.catch((error) => failure(request, error)), visit.cookies.headers);
  }

  get #callbackUrl(): string {
    return `${this.#settings.origin}${this.#settings.basePath}/callback`;
  }

  /**
   * Invariant: one session check returns all the user's data for the elements. They request it on every page view, so
   * separate calls would use up the rate limit of the session.
   */
  async #session(request: RequestHead, options?: AuthenticateOptions): Promise<Response> {
    const authentication = await this.#authenticate(request, { ...options, withOverview: true });
    const { visit, error } = authentication;
    if (error) return withHeaders(failure(request, error), visit.cookies.headers);
    const { user, organization, permissions, client } = this.#visitorOf(request, authentication);
    const accountUrl = client.auth.pageUrl('account', { application: this.#callbackUrl });
    const view: SessionView = user
      ? viewOf({ user, organizationId: organization?.id, permissions, accountUrl }, visit.overview)
      : { user: null };
    const look = await this.#sessions.loadLook(visit.caller.supervisor);
    const response = Response.json({ ...view, colors: look?.colors }, { headers: SESSION_HEADERS });
    return withHeaders(response, visit.cookies.headers);
  }

  /** Runs a route, and returns the address at which the browser continues. */
  async #run(route: string, query: URLSearchParams, visit: CookieVisit): Promise<string> {
    const { origin, basePath } = this.#settings;
    const path = localPath(query.get('returnTo'), origin);
    // A return to the login would start the next one.
    const returnTo = path.startsWith(`${basePath}/`) ? '/' : path;
    if (route === 'login') return this.#login(query, returnTo, visit);
    if (route === 'callback') return origin + (await this.#callback(query, visit));
    if (route === 'logout') await visit.logout();
    else await visit.switch(organizationIdOf(query));
    return origin + returnTo;
  }

  async #login(parameters: URLSearchParams, returnTo: string, visit: CookieVisit): Promise<string> {
    // The hosted page would otherwise offer to continue as the user who has signed out.
    await visit.completeLogout();
    const tenant = await this.#sessions.tenantId(visit.caller);
    const { login, query } = await startLogin(returnTo);
    await storeLogin(visit.cookies, login);
    const page = (['sign-up', 'continue'] as const).find((page) => page === parameters.get('page')) ?? 'sign-in';
    const organization = parameters.get('organization') || undefined;
    const prompt = parameters.get('prompt') === 'select_organization' ? 'select_organization' : undefined;
    const loginHint = parameters.get('login_hint') || undefined;
    const redirectUri = this.#callbackUrl;
    return this.client.auth.pageUrl(page, { ...query, tenant, organization, prompt, loginHint, redirectUri });
  }

  async #callback(query: URLSearchParams, visit: CookieVisit): Promise<string> {
    const state = query.get('state');
    // An impersonation link sends a code without `state`. Anybody could send one, so a login of this browser follows.
    if (!state) return `${this.#settings.basePath}/login`;
    const login = await takeLogin(visit.cookies, state);
    await visit.start(codeOf(query), login.codeVerifier);
    return login.returnTo;
  }
}

/** Runs a handler, and returns the rejection of a guard in place of its response or error. */
async function enforceGuards({ guards }: Visitor, handler: () => Awaitable<Response>): Promise<Response> {
  guards.enforce();
  try {
    const response = await handler();
    return (await guards.rejection()) ?? response;
  } catch (error) {
    // The handler may have called `authenticate`, whose visitor has its own guards.
    const rejection = (await guards.rejection()) ?? (error instanceof GuardRejection && error.response);
    if (!rejection) throw error;
    return rejection;
  }
}

function organizationIdOf(query: URLSearchParams): string {
  const id = query.get('organizationId') ?? '';
  if (/^\w+$/.test(id)) return id;
  throw new JanuaError('The parameter organizationId must be an id', { code: 'validation_error', status: 400 });
}
