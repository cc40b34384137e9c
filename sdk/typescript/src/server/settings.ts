import { assertName } from '../permissions.js';
import type { Awaitable } from '../storage.js';
import type { TransportOptions } from '../transport.js';
import type { Denial } from './forbidden-page.js';
import type { Visitor } from './visitor.js';

/** Options of the login of an application. An absent one comes from the environment variable in its description. */
export interface AuthOptions extends Pick<TransportOptions, 'fetch' | 'maxRetries' | 'timeout'> {
  /** Address of Janua, or of several nodes. Browsers must reach it too. `JANUA_URL` */
  baseUrl?: string | string[];
  /** Secret key of the application. `JANUA_APP_KEY`, else `JANUA_SECRET_KEY` */
  apiKey?: string;
  /** Id of the tenant; by default that of the key. `JANUA_TENANT_ID` */
  tenantId?: string;
  /** Origin of the application as browsers see it, such as `https://app.example.com`. `JANUA_APP_URL` */
  appUrl?: string;
  /**
   * Random secret of at least 32 characters that encrypts the cookies. Of several secrets, the first one encrypts and
   * all decrypt. `JANUA_COOKIE_SECRET`, with commas between secrets
   */
  cookieSecret?: string | string[];
  /** Start of the names of the cookies; by default `janua-app`, or `janua-app-4100` for the port 4100. */
  cookieName?: string;
  /** Path of the routes; `/auth` by default. */
  basePath?: string;
  /**
   * Seconds after which Janua checks a session and its rights again; 60 by default. With 0, it checks each request.
   * `JANUA_CHECK_INTERVAL`
   */
  checkInterval?: number;
  /** Client ids of up to 20 other applications whose access tokens the guards accept. */
  acceptClients?: string[];
  /** Accepts access tokens from a login through the REST API. No application's access rule has judged such a login. */
  allowTokensWithoutClient?: boolean;
  /** Accepts sessions with `claims.restricted`. Serve them only data of `claims.org`, and nothing personal. */
  allowRestricted?: boolean;
  /** Lets a personal access key without an organization pass a guard that names no permission. */
  allowAccessKeys?: boolean;
  /** Returns the HTML with which a guard answers 403 to a page request. Escape the values that you put into it. */
  forbiddenPage?(visitor: Visitor, denial: Denial): Awaitable<string>;
}

/** The options besides those of the transport. */
const OPTIONS = new Set<string>([
  'baseUrl',
  'apiKey',
  'tenantId',
  'appUrl',
  'cookieSecret',
  'cookieName',
  'basePath',
  'checkInterval',
  'acceptClients',
  'allowTokensWithoutClient',
  'allowRestricted',
  'allowAccessKeys',
  'forbiddenPage',
] satisfies (keyof AuthOptions)[]);

const MAX_ACCEPTED_CLIENTS = 20;

export type Settings = ReturnType<typeof settingsOf>;

/** Completes and validates the options. */
export function settingsOf({ fetch, maxRetries = 2, timeout = 5_000, ...options }: AuthOptions) {
  // With an option such as `group`, the middleware would seem to protect all routes.
  const unknown = Object.keys(options).find((name) => !OPTIONS.has(name));
  if (unknown) throw new TypeError(`The middleware has no option ${unknown}. To protect a route, use a guard`);
  const environment = (globalThis as { process?: { env: Record<string, string | undefined> } }).process?.env ?? {};
  const required = <N extends keyof typeof options>(name: N, variable: string, fallback?: string) => {
    const value = options[name] ?? (environment[variable] || fallback);
    if (!value) throw new TypeError(`Set the option ${name} or the environment variable ${variable}`);
    return value;
  };
  const list = (value: string | string[]) => (typeof value === 'string' ? value.split(',') : value);

  const secrets = list(required('cookieSecret', 'JANUA_COOKIE_SECRET'));
  if (secrets.length === 0 || secrets.some((secret) => secret.length < 32)) {
    throw new TypeError('cookieSecret needs at least 32 characters. Create it with: openssl rand -base64 32');
  }
  // Decision: the origin is a setting, and is not taken from the request. A visitor can forge `Host` and so change the
  // redirect URLs, and a proxy hides the scheme.
  const appUrl = required('appUrl', 'JANUA_APP_URL');
  if (!/^https?:\/\/[^/?#]+\/?$/.test(appUrl)) {
    throw new TypeError('appUrl must be an origin such as https://app.example.com. A path belongs in basePath');
  }
  const { origin, port } = new URL(appUrl);
  // A browser sends the cookies of a host to all its ports.
  const { cookieName = port ? `janua-app-${port}` : 'janua-app', basePath = '/auth', acceptClients = [] } = options;
  if (!/^(\/[\w.~-]+)+$/.test(basePath)) throw new TypeError('basePath must be a path such as /auth');
  if (!/^[\w-]+$/.test(cookieName)) throw new TypeError('cookieName may contain letters, digits, - and _');

  const checkInterval = Number(options.checkInterval ?? (environment.JANUA_CHECK_INTERVAL || 60));
  if (!Number.isFinite(checkInterval) || checkInterval < 0) {
    throw new TypeError('checkInterval and JANUA_CHECK_INTERVAL must be a number of seconds, such as 60');
  }
  if (!Array.isArray(acceptClients) || acceptClients.length > MAX_ACCEPTED_CLIENTS) {
    throw new TypeError(`acceptClients must be a list of at most ${MAX_ACCEPTED_CLIENTS} client ids`);
  }
  for (const id of acceptClients) assertName(id, 'A client id in acceptClients');

  const apiKey = required('apiKey', 'JANUA_APP_KEY', environment.JANUA_SECRET_KEY);
  // With a publishable key, Janua would accept the login codes of other applications.
  if (apiKey.startsWith('jpk_')) throw new TypeError('apiKey must be a secret key (jsk_…), not a publishable one');

  const tenantId = options.tenantId ?? (environment.JANUA_TENANT_ID || undefined);
  const baseUrl = list(required('baseUrl', 'JANUA_URL'));
  return {
    // A visitor can exhaust the own limit. Waiting requests would then occupy the application.
    client: { baseUrl, tenantId, fetch, maxRetries, timeout, retriesRateLimit: false },
    apiKey,
    origin,
    secrets,
    cookieName,
    basePath,
    checkInterval,
    acceptClients,
    allowTokensWithoutClient: options.allowTokensWithoutClient === true,
    allowRestricted: options.allowRestricted === true,
    allowAccessKeys: options.allowAccessKeys === true,
    forbiddenPage: options.forbiddenPage,
  };
}
