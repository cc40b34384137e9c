import { claimsOf } from '../claims.js';
import type { JanuaClient } from '../client.js';
import type { OrganizationName, SessionUser } from '../elements/source.js';
import { isSessionEnd, JanuaError } from '../errors.js';
import { localPath } from '../login.js';
import { assertName, assertOnePermission, assertQuery, PermissionSet, requestPermissions } from '../permissions.js';
import type { PermissionContext, PermissionQuery } from '../permissions.js';
import type { VerifiedAccessKey } from '../resources/access-keys.js';
import type { AccessTokenClaims } from '../tokens.js';
import { acceptsPage, isNavigation, isRead, type RequestHead } from './requests.js';
import { failure, forbiddenPage, redirect, reject, rejectForeignChange } from './responses.js';
import type { Sessions } from './sessions.js';
import type { Settings } from './settings.js';
import type { Visit } from './visit.js';

/** Codes with which a rule of an organization rejects a session. A hosted page repairs or explains each. */
const RULES = ['mfa_required', 'sso_required', 'reauthentication_required', 'ip_not_allowed'];

/** The result of reading the cookies or the access key of a request. */
export interface Authentication {
  visit: Visit;
  /** True for a change that another origin requests. Its cookies then do not count. */
  isForeign?: boolean;
  /** True if the request has an access key, valid or not. Its cookies then do not count. */
  hasKey?: boolean;
  accessKey?: VerifiedAccessKey;
  error?: JanuaError;
}

/** The arguments of a guard. */
interface Requirement extends PermissionContext {
  permissions: string[];
}

/** The sender of one request. Tokens are private fields, so `JSON.stringify` and logs do not contain them. */
export class Visitor {
  /** The user. It is `undefined` if nobody is signed in, and for a change that a page of another origin requests. */
  readonly user?: SessionUser;
  /** The organization in which the session acts. It is `undefined` if none is chosen, or if that one rejects the user. */
  readonly organization?: OrganizationName;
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
   * Invariant: a session has none unless `claims.org` exists. The application selects its data by that claim.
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
   * Returns `undefined` for a user or access key with all the permissions, and else the response that rejects the
   * request: a redirect to the login or to the step of an organization for a page, 401, 403 or 503.
   * Without a permission, it admits only users, unless `allowAccessKeys` is set. A last argument can name another
   * organization or a resource.
   *
   * The last check may be older than a permission. The guard therefore checks again before a 403, and updates `claims`.
   *
   * @throws TypeError for an undefined or empty permission or id.
   */
  async guard(...required: string[] | [string, ...string[], PermissionContext]): Promise<Response | undefined> {
    const requirement = parseRequirement(required);
    const rejection = await (this.#authentication.hasKey
      ? this.#guardKey(requirement)
      : this.#guardSession(requirement));
    if (rejection?.status !== 403 || !acceptsPage(this.#request)) return rejection;
    rejection.headers.set('Content-Type', 'text/html; charset=utf-8');
    const page = (await this.#settings.forbiddenPage?.(this)) ?? forbiddenPage(await rejection.text());
    return new Response(page, rejection);
  }

  /**
   * Checks the session before that is due. Returns true if the token has changed.
   * @internal
   */
  async recheck(): Promise<boolean> {
    const previous = this.accessToken;
    await this.#visit.recheck();
    this.#copyRights();
    return this.accessToken !== previous;
  }

  /** Requests share the cached rights, so the application receives copies. */
  #copyRights(): void {
    const { user, organization, accessToken } = this.#visit.rights ?? {};
    // The cookie is authenticated, and its token came from Janua.
    const claims = accessToken && claimsOf({ accessToken });
    Object.assign(this, { user: user && { ...user }, organization: organization && { ...organization }, claims });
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

  async #guardSession(requirement: Requirement): Promise<Response | undefined> {
    const request = this.#request;
    if (this.#authentication.isForeign) return rejectForeignChange(request);
    if (this.error) return failure(request, this.error);
    try {
      let missing = await this.#findMissing(requirement);
      if (missing && (await this.recheck())) missing = await this.#findMissing(requirement);
      if (!this.user)
        return this.#toLogin({}) ?? reject(request, 401, 'authentication_required', 'Sign in to continue.');
      if (!missing) return undefined;
      const step = await this.#toOpenStep(this.user.id, requirement.organizationId);
      const advice = this.organization || requirement.organizationId ? '' : 'Choose an organization first. ';
      return step ?? reject(request, 403, 'insufficient_permissions', `${advice}You need the permission ${missing}.`);
    } catch (error) {
      return (isSessionEnd(error) && this.#toLogin({})) || failure(request, error);
    }
  }

  /** A browser adds no key by itself, so other origins are no risk. */
  async #guardKey(requirement: Requirement): Promise<Response | undefined> {
    const request = this.#request;
    if (this.error?.status === 429) {
      const response = reject(request, 429, 'rate_limit_exceeded', 'Too many requests. Try again later.');
      response.headers.set('Retry-After', String(this.error.retryAfter ?? 1));
      return response;
    }
    if (this.error) return failure(request, this.error);
    if (!this.accessKey) return reject(request, 401, 'invalid_token', 'The access key is invalid.');
    if (requirement.permissions.length === 0) {
      // Decision: a key in an organization is limited to its permissions, so a route that names none is closed to it.
      if (this.#settings.allowAccessKeys && !this.accessKey.organizationId) return undefined;
      return reject(request, 403, 'insufficient_permissions', 'This route needs a login.');
    }
    const missing = await this.#findMissing(requirement);
    if (!missing) return undefined;
    return reject(request, 403, 'insufficient_permissions', `The access key needs the permission ${missing}.`);
  }

  /** Returns a response if the visitor has yet to create or choose an organization, or to meet its rules. */
  async #toOpenStep(userId: string, requiredId?: string): Promise<Response | undefined> {
    if (requiredId && requiredId !== this.organization?.id) return this.#toRule(userId, requiredId);
    if (this.organization) return undefined;
    const chosenId = this.#visit.organizationId;
    const rule = chosenId && (await this.#toRule(userId, chosenId));
    if (rule || this.claims?.restricted) return rule || undefined;
    const { organizations } = await this.client.organizations.list({ limit: 2 });
    const choice = { page: 'continue', prompt: 'select_organization' };
    if (organizations.length === 0) return this.#toLogin(choice);
    const [first, second] = organizations.filter(({ id }) => id !== chosenId);
    if (!first) return undefined;
    // Without the prompt, the hosted page would select the only remaining organization by itself.
    if (chosenId) return this.#toLogin(choice);
    return second ? this.#toLogin({ page: 'continue' }) : this.#toRule(userId, first.id);
  }

  /** Returns a response if a rule of the organization rejects the session. */
  async #toRule(userId: string, organizationId: string): Promise<Response | undefined> {
    try {
      await this.client.users.listPermissions(userId, { organizationId }, { organizationId });
      return undefined;
    } catch (error) {
      if (!(error instanceof JanuaError) || ![403, 404].includes(error.status)) throw error;
      if (!RULES.includes(error.code)) return undefined;
      return this.#toLogin({ page: 'continue', organization: organizationId }) ?? failure(this.#request, error);
    }
  }

  /** Returns the redirect to the hosted pages, if the request is for a page. */
  #toLogin(query: Record<string, string>): Response | undefined {
    const request = this.#request;
    if (!isRead(request) || !acceptsPage(request) || !isNavigation(request)) return undefined;
    const { origin, basePath } = this.#settings;
    const { pathname, search } = new URL(request.url);
    const returnTo = localPath(pathname + search, origin);
    return redirect(`${origin}${basePath}/login?${new URLSearchParams({ returnTo, ...query })}`);
  }
}

function parseRequirement(required: unknown[]): Requirement {
  const last = required.at(-1);
  const hasContext = required.length > 1 && last?.constructor?.name === 'Object';
  const permissions = (hasContext ? required.slice(0, -1) : required) as string[];
  const context: PermissionContext = hasContext ? last : {};
  for (const permission of permissions) assertName(permission, 'A permission');
  for (const [name, id] of Object.entries(context)) {
    if (name !== 'organizationId' && name !== 'resourceId') throw new TypeError(`A guard has no option ${name}`);
    assertName(id, name);
  }
  return { ...context, permissions };
}
