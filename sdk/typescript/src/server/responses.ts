import { JanuaError } from '../errors.js';
import type { Denial } from './forbidden-page.js';
import { acceptsPage, type RequestHead } from './requests.js';
import { fitCookies } from './session-cookies.js';

export function redirect(location: string): Response {
  return new Response(null, { status: 303, headers: { Location: location, 'Cache-Control': 'private, no-store' } });
}

/** Returns a text for a page that a browser opens, and else the error form of the API. */
export function reject(request: RequestHead, status: number, code: string, message: string): Response {
  const headers = { 'Cache-Control': 'private, no-store', 'X-Content-Type-Options': 'nosniff' };
  if (acceptsPage(request)) return new Response(message, { status, headers });
  return Response.json({ success: false, error: { code, message } }, { status, headers });
}

/** Converts the error of a request to Janua. */
export function failure(request: RequestHead, error: unknown): Response {
  if (!(error instanceof JanuaError)) throw error;
  const isFromProxy = error.code.startsWith('http_');
  if (error.status >= 400 && error.status < 500 && error.status !== 429 && !isFromProxy) {
    const response = reject(request, error.status, error.code, error.message);
    // A link in an email can outlive its login. The browser then starts a new one.
    if (error.code === 'invalid_state') response.headers.set('Refresh', '0; url=login');
    return response;
  }
  // The message of Janua may describe the deployment, so only the log contains it.
  console.error(`Janua is unavailable: ${error.message} (${error.code})`);
  const response = reject(request, 503, 'service_unavailable', 'Sign-in is unavailable. Try again in a moment.');
  response.headers.set('Retry-After', String(error.retryAfter ?? 5));
  return response;
}

export const FOREIGN_CHANGE: Denial = {
  code: 'cross_origin_request',
  message: 'This request must come from a page of the application.',
};

/** True if a header can allow a browser, a proxy or a CDN to store a response. */
export function isCacheHeader(name: string): boolean {
  return /^((.+-)?cache-control|(surrogate|edge)-control|(x-accel-)?expires)$/i.test(name);
}

/** Adds cookies to a response. It keeps its own `Cache-Control`, unless it has cookies or is for a key or token. */
export function withHeaders(response: Response, headers: Headers, hasBearer = false): Response {
  const caching = headers.get('Cache-Control');
  if (!caching) return response;
  // The headers of a redirect and of a fetched response are immutable.
  const copy = new Response(response.body, response);
  // Next.js consumes its own headers before the response leaves.
  const sent = [...copy.headers].filter(([name]) => !name.startsWith('x-middleware-'));
  const cookies = fitCookies(headers.getSetCookie(), sent);
  for (const [name] of sent) if ((hasBearer || cookies.length > 0) && isCacheHeader(name)) copy.headers.delete(name);
  for (const cookie of cookies) copy.headers.append('Set-Cookie', cookie);
  copy.headers.append('Vary', 'Cookie');
  if (!copy.headers.has('Cache-Control')) copy.headers.set('Cache-Control', caching);
  return copy;
}
