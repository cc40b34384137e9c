import type { ErrorFields } from '../errors.js';
import type { Cookies } from './cookies.js';
import type { RequestHead } from './requests.js';
import type { Rights } from './session-cookies.js';

const OVERRIDE = 'x-middleware-override-headers';
const FORWARDED_COOKIE = 'x-middleware-request-cookie';
const RECEIPT = 'receipt';

/** Seconds within which a page follows its proxy: the time that Node.js allows for receiving a request. */
const RECEIPT_LIFETIME = 300;

/** Headers that a cache prefers to `Cache-Control`, with the values that forbid caching. */
const NO_CACHING = {
  'CDN-Cache-Control': 'no-store',
  'Akamai-Cache-Control': 'no-store',
  'Cloudflare-CDN-Cache-Control': 'no-store',
  'Netlify-CDN-Cache-Control': 'no-store',
  'Vercel-CDN-Cache-Control': 'no-store',
  'Surrogate-Control': 'no-store',
  'Edge-Control': 'no-store',
  'X-Accel-Expires': '0',
  Expires: '0',
};

/**
 * The results of the proxy of Next.js, for the page of the same request. No browser receives this cookie.
 * The page has neither the method nor the IP address, and a second check could give other rights than the guard has seen.
 */
export interface Receipt {
  method: string;
  ipAddress?: string;
  rights?: Rights;
  error?: ErrorFields & { message: string };
  isBreakerOpen: boolean;
}

export function writeReceipt(cookies: Cookies, receipt: Receipt): Promise<void> {
  return cookies.set(RECEIPT, { ...receipt, expiresAt: Date.now() + RECEIPT_LIFETIME * 1000 }, RECEIPT_LIFETIME);
}

export async function readReceipt(cookies: Cookies): Promise<Receipt | undefined> {
  const receipt = await cookies.get<Receipt & { expiresAt: number }>(RECEIPT);
  return receipt && Date.now() < receipt.expiresAt ? receipt : undefined;
}

/** The proxy cannot remove the headers of a page or route, but its own values take precedence. */
export function forbidPageCaching({ headers }: Response): void {
  for (const [name, value] of Object.entries(NO_CACHING)) headers.set(name, value);
}

/** True if Next.js renders a page after this response of its proxy. */
export function continuesToPage(response: Response): boolean {
  const { headers, body } = response;
  // Only a `NextResponse` has `cookies`. Any other response goes to the browser, whatever headers it has.
  if (body || !('cookies' in response)) return false;
  return headers.has('x-middleware-next') || headers.has('x-middleware-rewrite');
}

/**
 * Passes the changed cookies on to the page that Next.js renders after its proxy.
 *
 * Invariant: the page reads the claims that the guard has checked. With the received cookie, it could select its data
 * by an organization that the token does not name yet.
 *
 * The headers are those that `NextResponse.next({ request: { headers } })` sets.
 */
export function forwardCookies(request: RequestHead, { headers }: Response, changes: string[]): void {
  if (!headers.has(OVERRIDE)) {
    for (const [name, value] of request.headers as Headers) {
      headers.append(OVERRIDE, name);
      headers.set(`x-middleware-request-${name}`, value);
    }
  }
  const received = headers.get(FORWARDED_COOKIE);
  // The application has removed the cookies, for example for a rewrite to another server.
  if (!received && request.headers.get('Cookie')) return;
  if (received === null) headers.append(OVERRIDE, 'cookie');
  const nameOf = (pair: string) => pair.split('=', 1)[0];
  const changed = changes.map((line) => line.split(';', 1)[0]!);
  const pairs = received ? received.split(/; */) : [];
  const kept = pairs.filter((pair) => !changed.some((other) => nameOf(other) === nameOf(pair)));
  headers.set(FORWARDED_COOKIE, [...kept, ...changed].join('; '));
}
