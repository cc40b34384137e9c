import { claimsOf } from '../claims.js';
import type { JanuaClient } from '../client.js';
import type { SessionUser } from '../elements/source.js';
import { isSessionEnd, JanuaError } from '../errors.js';
import type { NewEvent } from '../generated/types.gen.js';
import { localPath } from '../login.js';
import { assertOnePermission, assertQuery, PermissionSet, requestPermissions } from '../permissions.js';
import type { PermissionQuery } from '../permissions.js';
import type { VerifiedAccessKey } from '../resources/access-keys.js';
import type { AccessTokenClaims } from '../tokens.js';
import { type Denial, renderForbiddenPage } from './forbidden-page.js';
import { GuardRejection, Guards, type Verdict } from './guards.js';
import { acceptsPage, bearerOf, hasBearer, isAccessKey, isNavigation, isRead, type RequestHead } from './requests.js';
import { assertFeature, type GuardArguments, parseRequirement, type Requirement } from './requirement.js';
import { failure, FOREIGN_CHANGE, redirect, reject } from './responses.js';
import type { Sessions, VisitorOrganization } from './sessions.js';
import type { Settings } from './settings.js';
import type { Visit } from './visit.js';

/** Codes with which a rule of an organization rejects a session. A hosted page repairs or explains each. */
const RULES = ['mfa_required', 'sso_required', 'reauthentication_required', 'ip_not_allowed'];

/** Parameters of a login in which the user creates or chooses an organization. */
const CHOICE = { page: 'continue', prompt: 'select_organization' };

/** A visitor chooses the user agent, and must not be able to make an event too large with it. */
const MAX_USER_AGENT = 256;

/** The result of reading the cookies, the access token or the access key of a request. */
export interface Authentication {
  visit: Visit;
  /** True for a change that another origin requests. Its cookies then do not count. */
  isForeign?: boolean;
  accessKey?: VerifiedAccessKey;
  error?: JanuaError;
}

/** The response of a guard, or the reason for its 403. */
type Refusal = Response | Denial;

/** The sender of one request. Tokens are private fields, so `JSON.stringify` and logs do not contain them. */
export class Visitor {
  /** The user. It is `undefined` if nobody is signed in, and for a change that a page of another origin requests. */
  readonly user?: SessionUser;
  /** The organization in which the session acts. It is `undefined` if none is chosen, or if that one rejects the user. */
  readonly organization?: VisitorOrganization;
  /** Claims of the access token, such as `org` and `roles`. */
  readonly claims?: AccessTokenClaims;
  /** The valid access key in `Authorization`. The visitor then has neither `user` nor `claims`. */
  readonly accessKey?: VerifiedAccessKey;
  /** Failure of a necessary refresh or check. The visitor then has no `user`, but keeps the cookies. */
  readonly error?: JanuaError;

  readonly #authentication: Authentication;
  readonly #visit: Visit;
  readonly #request: RequestHead;
  readonly #settings: Settings;
  readonly #sessions: Sessions;
  readonly #guards = new Guards();
  #client?: JanuaClient;

  /** @internal */
  constructor(authentication: Authentication, request: RequestHead, settings: Settings, sessions: Sessions) {
    this.accessKey = authentication.accessKey;
    this.error = authentication.error;
    this.#authentication = authentication;
    this.#visit = authentication.visit;
    this.#request = request;
    this.#settings = settings;
    this.#sessions = sessions;
    this.#copyRights();
  }

  /** `Set-Cookie`, `Cache-Control` and `Vary` for the response. A guard may change them. The middleware adds them. */
  get headers(): Headers {
    return this.#visit.cookies.headers;
  }

  /** Token for requests to your other servers. */
  get accessToken(): string | undefined {
    return this.#visit.rights?.accessToken;
  }

  /** Client for this request, with the visitor's rights, rate limit, IP address and chosen organization. */
  get client(): JanuaClient {
    const { caller, organizationId } = this.#visit;
    return (this.#client ??= this.#sessions.clientOf(caller, { accessToken: this.accessToken, organizationId }));
  }

  /**
   * The permissions in the organization of the session or access key.
   *
   * Invariant: a session without `claims.org` has no permissions. The application filters its data by that claim, and
   * would otherwise pass the guard and run its query with `undefined`.
   * @internal
   */
  get permissions(): string[] {
    if (this.accessKey) return this.accessKey.permissions;
    return (this.claims?.org && (this.claims.permissions ?? this.#visit.rights?.permissions)) || [];
  }

  /**
   * True if the user or access key has a permission in its organization. It sends no request, and needs no `await`.
   *
   * @throws TypeError for an empty permission, or a second argument. Use `loadPermissions` for a resource.
   */
  has(permission: string): boolean {
    assertOnePermission(arguments);
    return new PermissionSet(this.permissions).has(permission);
  }

  /**
   * True if the organization of the user or access key has a feature. It sends no request, and needs no `await`.
   *
   * @throws TypeError for a name that no feature can have, or a second argument.
   */
  hasFeature(feature: string): boolean {
    if (arguments.length > 1) throw new TypeError('hasFeature takes one feature');
    assertFeature(feature);
    return (this.accessKey ?? this.organization)?.features.includes(feature) ?? false;
  }

  /**
   * Loads the permissions in another organization, or for resources, with one request for each 200 resources. They are
   * empty if nobody is signed in, or if the organization rejects the visitor.
   *
   * @throws TypeError for an undefined or empty id.
   * @throws JanuaError if Janua is unavailable, or with `rate_limit_exceeded`.
   */
  loadPermissions(query: PermissionQuery = {}): Promise<PermissionSet> {
    assertQuery(query);
    return this.#loadPermissions(query);
  }

  /**
   * Records an action of the user in the audit log of the session's organization, with the user's IP address and user
   * agent. Returns the id of the event. `target` and `details` cannot be erased, so they should hold no personal data.
   *
   * @throws TypeError without a user in an organization. For an access key, use `audit.record` of a client with a key.
   * @throws JanuaError if the event is invalid, or Janua is unavailable.
   */
  async recordEvent(event: Pick<NewEvent, 'type' | 'target' | 'details'>): Promise<string> {
    const { user, organization } = this;
    if (!user || !organization) throw new TypeError('recordEvent needs a user in an organization; add a guard');
    const { ipAddress } = this.#visit.caller;
    const userAgent = this.#request.headers.get('User-Agent')?.slice(0, MAX_USER_AGENT);
    const recorded = { ...event, userId: user.id, ipAddress, userAgent };
    const { events } = await this.client.audit.record(organization.id, [recorded]);
    return events[0]!.id;
  }

  /**
   * Stops the handler unless the visitor has all the permissions, and the `group` and `feature` of a last argument.
   * The middleware then responds in its place, even if the handler catches the error: with a redirect to the login or
   * to the step of an organization for a page, or with 401, 403 or 503.
   *
   * Without a permission, it admits only users, unless `allowAccessKeys` is set. The last argument can also name
   * another organization or a resource.
   *
   * The last check may be older than a right. The guard therefore checks again before a 403, and updates `claims`.
   *
   * @throws GuardRejection with the response that rejects the request.
   * @throws TypeError for an undefined or empty value, an unknown option, or a name that no feature can have.
   */
  guard(...required: GuardArguments): Promise<void> {
    const requirement = this.#parse(required);
    const anonymous = this.#refuseAnonymous();
    const verdict = anonymous ? this.#respond(anonymous) : this.judge(requirement);
    this.#guards.add(verdict);
    // Decision: this error is synchronous. It also stops a handler that lacks the `await`, before it changes anything.
    if (anonymous) throw new GuardRejection(this.#responseOf(anonymous));
    const result = verdict.then((rejection) => {
      if (rejection) throw new GuardRejection(rejection);
    });
    // Without `await`, the error would end the process. The middleware has it already.
    if (this.#guards.isEnforced) result.catch(() => {});
    return result;
  }

  /** @internal */
  get guards(): Guards {
    return this.#guards;
  }

  /**
   * Returns the response that rejects the request, or `undefined` if the visitor meets the requirement.
   * @internal
   */
  async judge(requirement: Requirement): Verdict {
    const refusal =
      this.#refuseAnonymous() ?? (await (this.accessKey ? this.#guardKey(requirement) : this.#guardUser(requirement)));
    return refusal && this.#respond(refusal);
  }

  /** A guard with a wrong argument fails the request, even if the handler catches its error. */
  #parse(required: GuardArguments): Requirement {
    try {
      return parseRequirement(required);
    } catch (error) {
      this.#guards.add(Promise.reject(error));
      throw error;
    }
  }

  /** Requests share the cached rights, so the application receives copies. */
  #copyRights(): void {
    const { user, organization, accessToken } = this.#visit.rights ?? {};
    // The cookie is authenticated, and its token came from Janua.
    const claims = accessToken && claimsOf({ accessToken });
    const features = [...(organization?.features ?? [])];
    Object.assign(this, {
      user: user && { ...user },
      organization: organization && { ...organization, features },
      claims,
    });
    this.#client = undefined;
  }

  async #loadPermissions(query: PermissionQuery): Promise<PermissionSet> {
    const own = this.accessKey?.organizationId ?? this.claims?.org;
    const { organizationId = own, resourceIds = [] } = query;
    if (this.user && organizationId && (organizationId !== own || resourceIds.length > 0)) {
      return requestPermissions(this.client, this.user.id, { organizationId, resourceIds });
    }
    return new PermissionSet(organizationId === own ? this.permissions : [], resourceIds);
  }

  /** Returns the first permission that the visitor lacks. */
  async #findMissing({ permissions, organizationId, resourceId }: Requirement): Promise<string | undefined> {
    const granted = await this.#loadPermissions({ organizationId, resourceIds: resourceId ? [resourceId] : [] });
    return permissions.find((one) => !(resourceId ? granted.has(one, resourceId) : granted.has(one)));
  }

  /** Refuses a request that has neither a user nor an access key. */
  #refuseAnonymous(): Refusal | undefined {
    if (this.user || this.accessKey) return undefined;
    if (this.#authentication.isForeign) return FOREIGN_CHANGE;
    return this.error ? this.#refuseAfter(this.error) : this.#demandLogin(this.#visit.rejection);
  }

  /** The message of a rejected token is that of Janua, because it names the option that would admit the token. */
  #demandLogin(rejection?: JanuaError): Response {
    const request = this.#request;
    if (!hasBearer(request)) {
      return this.#toLogin({}) ?? reject(request, 401, 'authentication_required', 'Sign in to continue.');
    }
    return reject(request, 401, 'invalid_token', rejection?.message ?? 'The access token or access key is invalid.');
  }

  /** Converts the error of a call to Janua. */
  #refuseAfter(error: unknown): Refusal {
    if (!(error instanceof JanuaError)) throw error;
    if (isSessionEnd(error)) return this.#demandLogin(error);
    if (error.status === 429 && isAccessKey(bearerOf(this.#request))) {
      const response = reject(this.#request, 429, 'rate_limit_exceeded', 'Too many requests. Try again later.');
      response.headers.set('Retry-After', String(error.retryAfter ?? 1));
      return response;
    }
    const response = failure(this.#request, error);
    return response.status === 403 ? error : response;
  }

  async #guardUser(requirement: Requirement): Promise<Refusal | undefined> {
    const { group, organizationId } = requirement;
    const visit = this.#visit;
    try {
      const isNewGroup = group && !visit.rights?.checkedGroups?.includes(group);
      if (isNewGroup) await visit.checkGroup(group).finally(() => this.#copyRights());
      let denial = await this.#findDenial(requirement);
      if (denial && !isNewGroup && (await visit.recheck().finally(() => this.#copyRights()))) {
        denial = await this.#findDenial(requirement);
      }
      if (!this.user) return this.#refuseAnonymous();
      // No organization gives a group.
      if (!denial || this.#lacksGroup(group)) return denial;
      return (await this.#toOpenStep(this.user.id, organizationId)) ?? denial;
    } catch (error) {
      return this.#refuseAfter(error);
    }
  }

  #lacksGroup(group?: string): boolean {
    return group !== undefined && !this.#visit.rights?.groups?.includes(group);
  }

  /** Returns the first condition that the user does not meet. */
  async #findDenial(requirement: Requirement): Promise<Denial | undefined> {
    const { group, feature, organizationId } = requirement;
    if (this.#lacksGroup(group)) {
      return lacksRight(`This page is for members of the group ${group}. Ask your administrator for access.`);
    }
    const missing = await this.#findMissing(requirement);
    const own = this.organization;
    if (missing) {
      const needs = `You need the permission ${missing}.`;
      if (!own && !organizationId) return lacksRight(`Choose an organization first. ${needs}`);
      const name = own && (organizationId ?? own.id) === own.id ? own.name : 'that organization';
      return lacksRight(`${needs} Ask an administrator of ${name} for access.`);
    }
    if (!feature || this.hasFeature(feature)) return undefined;
    if (own) return lacksFeature(feature);
    return { code: 'feature_not_enabled', message: `Choose an organization first. It needs the feature ${feature}.` };
  }

  async #guardKey(requirement: Requirement): Promise<Denial | undefined> {
    const { permissions, group, feature } = requirement;
    // Decision: an organization's key passes only a route that names a permission. Otherwise a key with a single
    // permission could call every route that only requires a login.
    const needsNoPermission = this.#settings.allowAccessKeys && !this.accessKey?.organizationId;
    if (group || (permissions.length === 0 && !needsNoPermission)) return lacksRight('This route needs a login.');
    const missing = await this.#findMissing(requirement);
    if (missing) return lacksRight(`The access key needs the permission ${missing}.`);
    return feature && !this.hasFeature(feature) ? lacksFeature(feature) : undefined;
  }

  /** Returns the response for a refusal, with the challenge of RFC 6750 §3. */
  #responseOf(refusal: Refusal): Response {
    const response = 'code' in refusal ? reject(this.#request, 403, refusal.code, refusal.message) : refusal;
    const { status, headers } = response;
    const isBearer = hasBearer(this.#request);
    if (status === 401) headers.set('WWW-Authenticate', isBearer ? 'Bearer error="invalid_token"' : 'Bearer');
    if (status === 403 && isBearer) headers.set('WWW-Authenticate', 'Bearer error="insufficient_scope"');
    return response;
  }

  /** Returns the same response, with a page in place of the text of a 403. */
  async #respond(refusal: Refusal): Promise<Response> {
    const response = this.#responseOf(refusal);
    if (!('code' in refusal) || !acceptsPage(this.#request)) return response;
    response.headers.set('Content-Type', 'text/html; charset=utf-8');
    const page = await this.#settings.forbiddenPage?.(this, { code: refusal.code, message: refusal.message });
    return new Response(page ?? (await this.#defaultPage(refusal)), response);
  }

  async #defaultPage(denial: Denial): Promise<string> {
    const { user, organization } = this;
    const look = await this.#sessions.loadLook(this.#visit.caller.supervisor);
    if (hasBearer(this.#request)) return renderForbiddenPage({ denial, look, user, organization });
    const logoutUrl = this.#urlOf('logout', {});
    // A restricted session has only one organization.
    const switchUrl = organization && !this.claims?.restricted ? this.#urlOf('login', CHOICE) : undefined;
    return renderForbiddenPage({ denial, look, user, organization, logoutUrl, switchUrl });
  }

  /** Refuses the request if the visitor has yet to create or choose an organization, or to meet its rules. */
  async #toOpenStep(userId: string, requiredId?: string): Promise<Refusal | undefined> {
    if (requiredId && requiredId !== this.organization?.id) return this.#toRule(userId, requiredId);
    if (this.organization) return undefined;
    const chosenId = this.#visit.organizationId;
    const rule = chosenId && (await this.#toRule(userId, chosenId));
    if (rule || this.claims?.restricted) return rule || undefined;
    const { organizations } = await this.client.organizations.list({ limit: 2 });
    if (organizations.length === 0) return this.#toLogin(CHOICE);
    const [first, second] = organizations.filter(({ id }) => id !== chosenId);
    if (!first) return undefined;
    // Without the prompt, the hosted page would select the only remaining organization by itself.
    if (chosenId) return this.#toLogin(CHOICE);
    return second ? this.#toLogin({ page: 'continue' }) : this.#toRule(userId, first.id);
  }

  /** Refuses the request if a rule of the organization rejects the session. */
  async #toRule(userId: string, organizationId: string): Promise<Refusal | undefined> {
    try {
      await this.client.users.listPermissions(userId, { organizationId }, { organizationId });
      return undefined;
    } catch (error) {
      if (!(error instanceof JanuaError) || ![403, 404].includes(error.status)) throw error;
      if (!RULES.includes(error.code)) return undefined;
      return this.#toLogin({ page: 'continue', organization: organizationId }) ?? error;
    }
  }

  /** Returns the redirect to the hosted pages, if the request is for a page. A login would not replace a token. */
  #toLogin(query: Record<string, string>): Response | undefined {
    const request = this.#request;
    if (!isRead(request) || !acceptsPage(request) || !isNavigation(request) || hasBearer(request)) return undefined;
    return redirect(this.#urlOf('login', query));
  }

  /** Returns the URL of a route of the middleware, which returns to the requested page. */
  #urlOf(route: string, query: Record<string, string>): string {
    const { origin, basePath } = this.#settings;
    const { pathname, search } = new URL(this.#request.url);
    // The browser returns with a `GET`, which the target of a form may not serve.
    const returnTo = isRead(this.#request) ? localPath(pathname + search, origin) : '/';
    return `${origin}${basePath}/${route}?${new URLSearchParams({ returnTo, ...query })}`;
  }
}

function lacksRight(message: string): Denial {
  return { code: 'insufficient_permissions', message };
}

function lacksFeature(feature: string): Denial {
  return { code: 'feature_not_enabled', message: `Your plan does not include this feature (${feature}).` };
}
