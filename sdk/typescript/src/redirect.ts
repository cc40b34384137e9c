import type { JanuaClient } from './client.js';
import type { ExchangedLogIn } from './generated/types.gen.js';
import { codeOf, isPending, localPath, startLogin, unknownLogin } from './login.js';
import { readItem } from './storage.js';

/** Pending logins are in `localStorage`, because a mailed link continues the login in another tab. */
const PREFIX = 'janua.login.';

/** The default `callbackPath` of an application. */
export const CALLBACK_PATH = '/auth/callback';

export interface RedirectOptions {
  /** The application's callback, which calls `handleCallback`. By default it is `/auth/callback` of this origin. */
  redirectUri?: string;
  /** Page of this origin that `handleCallback` returns; by default the current one. */
  returnTo?: string;
  /** Organization of the login: an id, a slug or `none`. By default a member of several chooses one. */
  organization?: string;
  /** First hosted page; `sign-in` by default. `continue` shows the step that `organization` requires. */
  page?: 'sign-in' | 'sign-up' | 'continue';
  /** `en` or `es`. */
  lang?: string;
}

/** A completed login, with the page at which it has started. */
export type CompletedRedirect = ExchangedLogIn & { returnTo: string };

/** Returns the URL of a callback. The server compares it exactly, so an absolute one stays unchanged. */
export function absolute(redirectUri: string): string {
  return redirectUri.startsWith('/') ? location.origin + redirectUri : redirectUri;
}

/** Login on the hosted pages, for an application that runs in the browser. */
export class Redirects {
  readonly #client: JanuaClient;
  #callback?: { url: string; result: Promise<CompletedRedirect | undefined> };

  constructor(client: JanuaClient) {
    this.#client = client;
  }

  async start({
    redirectUri = CALLBACK_PATH,
    returnTo = location.href,
    page = 'sign-in',
    lang,
    organization,
  }: RedirectOptions): Promise<void> {
    for (const key of Object.keys(localStorage)) {
      if (key.startsWith(PREFIX) && !isPending(readItem(key))) localStorage.removeItem(key);
    }
    const { tenantId, hasApiKey, auth } = this.#client;
    const tenant = tenantId ?? (hasApiKey ? (await auth.tenant()).id : undefined);
    const { login, query } = await startLogin(localPath(returnTo, location.origin));
    localStorage.setItem(PREFIX + login.state, JSON.stringify(login));
    const parameters = { ...query, tenant, redirectUri: absolute(redirectUri), lang, organization };
    location.assign(auth.pageUrl(page, parameters));
  }

  /** Calls for the same login share one exchange: React runs effects twice in development. */
  complete(url: string): Promise<CompletedRedirect | undefined> {
    if (this.#callback?.url === url) return this.#callback.result;
    const result = this.#exchange(new URL(url)).finally(() => (this.#callback = undefined));
    this.#callback = { url, result };
    return result;
  }

  async #exchange(url: URL): Promise<CompletedRedirect | undefined> {
    const query = url.searchParams;
    if (!query.has('code') && !query.has('error')) return undefined;
    const key = PREFIX + query.get('state');
    const login = readItem(key);
    if (!isPending(login)) throw unknownLogin();
    try {
      const result = await this.#client.auth.oauth.exchange({ code: codeOf(query), codeVerifier: login.codeVerifier });
      return { ...result, returnTo: localPath(login.returnTo, location.origin) };
    } finally {
      localStorage.removeItem(key);
      const current = new URL(location.href);
      if (current.searchParams.get('state') === login.state) {
        for (const name of ['code', 'state', 'error', 'error_description']) current.searchParams.delete(name);
        history.replaceState(history.state, '', current);
      }
    }
  }
}
