import { encodeBase64, randomKey } from './base64.js';
import { JanuaError } from './errors.js';
import type { PageQuery } from './resources/auth.js';

/** Seconds within which a login must return to the application. It may include a mailed link. */
export const LOGIN_LIFETIME = 3600;

/** Parameter with which a hosted page sends a user to the application, for example after an invitation. */
const ARRIVAL = 'janua_organization';

/** A login that has left the application for a hosted page. */
export interface PendingLogin {
  state: string;
  codeVerifier: string;
  /** Path of the page that opens after the login. */
  returnTo: string;
  /** Unix milliseconds. */
  startedAt: number;
}

/** Creates the secrets of a login, and the parameters of the hosted page (RFC 7636). */
export async function startLogin(returnTo: string): Promise<{ login: PendingLogin; query: PageQuery }> {
  if (!crypto.subtle) throw new TypeError('A login needs a page with HTTPS, or on localhost');
  const login = { state: randomKey(), codeVerifier: randomKey(32), returnTo, startedAt: Date.now() };
  const digest = await crypto.subtle.digest('SHA-256', new TextEncoder().encode(login.codeVerifier));
  return { login, query: { state: login.state, codeChallenge: encodeBase64(digest), codeChallengeMethod: 'S256' } };
}

/**
 * Returns the login that a URL with `janua_organization` requests. It returns to that URL without the parameter.
 *
 * Invariant: the parameter only starts a login, and never changes the present session. Otherwise a link on any site
 * could switch the user to an attacker's organization.
 */
export function arrivalOf(url: string): { returnTo: string; organization: string } | undefined {
  const page = new URL(url);
  const organization = page.searchParams.get(ARRIVAL);
  if (!organization) return undefined;
  // The other parameters keep their encoding.
  const pairs = page.search.slice(1).split('&');
  page.search = pairs.filter((pair) => !new URLSearchParams(pair).has(ARRIVAL)).join('&');
  return { returnTo: localPath(page.href, page.origin), organization };
}

export function isPending(login: unknown): login is PendingLogin {
  return Date.now() - Object(login).startedAt < LOGIN_LIFETIME * 1000;
}

/** Returns the code with which a login has returned, or throws the error that it has instead. */
export function codeOf(query: URLSearchParams): string {
  const code = query.get('code');
  if (code) return code;
  const error = query.get('error')?.match(/^[a-z_]{1,64}$/)?.[0] ?? 'login_failed';
  throw new JanuaError(`The login has failed: ${error}`, { code: error, status: 400 });
}

export function unknownLogin(): JanuaError {
  const message = 'The login has expired, or was not started in this browser';
  return new JanuaError(message, { code: 'invalid_state', status: 400 });
}

/** Returns the path and query of an address of the application. Every other address yields `/`. */
export function localPath(address: string | null | undefined, origin: string): string {
  try {
    const url = new URL(address ?? '/', origin);
    const path = url.pathname + url.search + url.hash;
    // `/.//example.com` has the path `//example.com`, which a browser reads as another host. A cookie limits the length.
    return url.origin === origin && /^\/(?!\/)/.test(path) && path.length <= 1024 ? path : '/';
  } catch {
    return '/';
  }
}
