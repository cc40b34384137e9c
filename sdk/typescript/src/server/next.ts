import type { RequestHead } from './responses.js';

const OVERRIDE = 'x-middleware-override-headers';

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
  if (changes.length === 0) return;
  if (!headers.has(OVERRIDE)) {
    for (const [name, value] of request.headers as Headers) {
      headers.append(OVERRIDE, name);
      headers.set(`x-middleware-request-${name}`, value);
    }
  }
  const received = headers.get('x-middleware-request-cookie');
  if (!received) return;
  const nameOf = (pair: string) => pair.split('=', 1)[0];
  const changed = changes.map((line) => line.split(';', 1)[0]!);
  const kept = received.split(/; */).filter((pair) => !changed.some((other) => nameOf(other) === nameOf(pair)));
  headers.set('x-middleware-request-cookie', [...kept, ...changed].join('; '));
}
