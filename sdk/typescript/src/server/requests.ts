/** The parts of a `Request` that the login reads. It never reads a body. */
export type RequestHead = Pick<Request, 'method' | 'url'> & { headers: Pick<Headers, 'get'> };

const IPV4 = /^((25[0-5]|2[0-4]\d|1\d\d|[1-9]?\d)(\.(?!$)|$)){4}$/;

export function acceptsPage({ headers }: RequestHead): boolean {
  return headers.get('Accept')?.includes('text/html') ?? false;
}

/** True if the request changes nothing. A WebSocket can, although it starts with a `GET`. */
export function isRead({ method, headers }: RequestHead): boolean {
  return ['GET', 'HEAD', 'OPTIONS'].includes(method) && !/websocket/i.test(headers.get('Upgrade') ?? '');
}

/**
 * True for a change that a page of another origin requests (CSRF). `SameSite` alone would admit other subdomains.
 * Browsers send one of the two headers with each such request.
 */
export function isForeignChange(request: RequestHead, origin: string): boolean {
  const site = request.headers.get('Sec-Fetch-Site');
  const isOwn = site ? ['same-origin', 'none'].includes(site) : (request.headers.get('Origin') ?? origin) === origin;
  return !isOwn && !isRead(request);
}

/** Infers the method of a request from its headers. A browser sends `Origin` with each change, and never with a link. */
export function inferMethod(headers: RequestHead['headers']): string {
  return headers.get('Origin') || headers.get('Content-Type') ? 'POST' : 'GET';
}

/** False if the headers show an image, a frame, a script's request or a prefetch. A client such as curl has none. */
export function isNavigation({ headers }: RequestHead): boolean {
  const get = (name: string) => headers.get(name) ?? '';
  if (/prefetch/i.test(get('Sec-Purpose') + get('Purpose') + get('X-Moz'))) return false;
  // If the router of Next.js is refused after a click, it lets the browser open the URL.
  if (get('Next-Router-Prefetch') || get('Next-Url')) return false;
  const [destination, mode] = [get('Sec-Fetch-Dest'), get('Sec-Fetch-Mode')];
  // A navigation loses its destination in a service worker.
  if (destination) return destination === 'document' || (destination === 'empty' && mode === 'navigate');
  // Without HTTPS, browsers send only `Accept`.
  return mode !== 'no-cors' && !/^(image\/|audio\/|video\/|text\/css)/.test(get('Accept'));
}

/**
 * Returns the access key or access token in `Authorization`, also an invalid or empty one. Another scheme, such as the
 * `Basic` of a proxy, yields `undefined`.
 */
export function bearerOf({ headers }: Pick<RequestHead, 'headers'>): string | undefined {
  const header = headers.get('Authorization') ?? '';
  return /^Bearer(\s|$)/i.test(header) ? header.slice('Bearer'.length).trim() : undefined;
}

export function isAccessKey(bearer?: string): boolean {
  return bearer?.startsWith('jak_') ?? false;
}

/** True if the request has an access key or access token. Its cookies then do not count. */
export function hasBearer(request: Pick<RequestHead, 'headers'>): boolean {
  return bearerOf(request) !== undefined;
}

/**
 * Returns an IP address without port, zone and the IPv6 form of IPv4. Any other text yields `0.0.0.0`: without an
 * address, an IP rule would judge the application's server.
 */
export function parseIpAddress(text?: string | null): string | undefined {
  if (!text) return undefined;
  const host = text.trim().replace(/^\[(.*)\](?::\d+)?$|^([\d.]+):\d+$/, '$1$2');
  const address = host.replace(/^::ffff:(?=\d+\.)|%.*/gi, '');
  const isIpv6 = /^[\da-f.:]+$/i.test(address) && URL.canParse(`http://[${address}]`);
  return isIpv6 || IPV4.test(address) ? address : '0.0.0.0';
}
