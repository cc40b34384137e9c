/** A cookie in the form of Playwright's `context.addCookies`. */
export interface BrowserCookie {
  name: string;
  value: string;
  url: string;
  httpOnly: true;
  sameSite: 'Lax';
}

export type Send = (request: Request) => Response | Promise<Response>;

const MAX_REDIRECTS = 10;

/** Sends requests to one origin, and keeps its cookies. It follows no redirect. */
export class Browser {
  readonly #cookies = new Map<string, string>();

  constructor(
    private readonly origin: string,
    private readonly send: Send = (request) => fetch(request),
  ) {}

  get cookies(): BrowserCookie[] {
    return [...this.#cookies].map(([name, value]) => ({
      name,
      value,
      url: this.origin,
      httpOnly: true,
      sameSite: 'Lax',
    }));
  }

  get cookieHeader(): string {
    return [...this.#cookies].map((pair) => pair.join('=')).join('; ');
  }

  async fetch(path: string | URL, init?: RequestInit): Promise<Response> {
    const url = new URL(path, this.origin);
    if (url.origin !== this.origin) throw new TypeError(`Expected a URL at ${this.origin}, not at ${url.origin}`);
    const request = new Request(url, { redirect: 'manual', ...init });
    request.headers.set('Cookie', this.cookieHeader);
    const response = await this.send(request);
    for (const line of response.headers.getSetCookie()) {
      const [, name = '', value] = line.match(/^([^=]*)=([^;]*)/) ?? [];
      if (value && !/;\s*Max-Age=0\b/i.test(line)) this.#cookies.set(name, value);
      else this.#cookies.delete(name);
    }
    return response;
  }

  /** Opens a page, or posts a form. `next` is the target of a redirect. */
  async open(path: string | URL, form?: URLSearchParams): Promise<{ status: number; text: string; next?: URL }> {
    const headers = { Accept: 'text/html', 'Accept-Language': 'en' };
    const response = await this.fetch(path, { method: form ? 'POST' : 'GET', headers, body: form });
    const target = response.headers.get('Location') ?? response.headers.get('Refresh')?.match(/url=(.*)/)?.[1];
    const next = target ? new URL(target, this.origin) : undefined;
    return { status: response.status, text: await response.text(), next };
  }
}

/** Submits the hosted sign-in page, and returns the application's callback with the login code. */
export async function submitSignIn(url: URL, email: string, password: string): Promise<URL> {
  const browser = new Browser(url.origin);
  let page = await browser.open(url);
  const [, action, formToken] =
    page.text.match(/action="([^"]*\/ui\/sign-in(?:\?[^"]*)?)".*?"formToken" value="(.*?)"/s) ?? [];
  if (action && formToken) {
    page = await browser.open(unescapeHtml(action), new URLSearchParams({ formToken, email, password }));
  }
  for (let count = 0; page.next && count < MAX_REDIRECTS; count++) {
    if (page.next.origin !== url.origin) return page.next;
    page = await browser.open(page.next);
  }
  throw new Error(`The login of ${email} stopped at this page of Janua: ${summarize(page.text)}`);
}

/** Returns the start of a page's visible text. */
export function summarize(html: string): string {
  const text = html.replace(/^.*?(?=<h1)/s, '').replace(/(<[^>]*>|\s)+/g, ' ');
  return unescapeHtml(text).trim().slice(0, 300);
}

function unescapeHtml(text: string): string {
  return text.replace(/&#(\d+);|&amp;/g, (_, code?: string) => (code ? String.fromCodePoint(Number(code)) : '&'));
}
