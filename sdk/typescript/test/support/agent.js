import assert from 'node:assert/strict';
import { createHash, randomBytes } from 'node:crypto';

import { JanuaClient } from '@janua/sdk';

import { baseUrl, newEmail, password } from './node.js';

/** A browser without scripts. Its cookies go to every server, as those of `localhost` do. */
export class Agent {
  email = newEmail();
  cookies = new Map();

  /** @param send Sends a `Request`. */
  constructor(send = fetch) {
    this.send = send;
  }

  /** Returns an agent with a copy of the cookies. */
  copy() {
    return Object.assign(new Agent(this.send), { email: this.email, cookies: new Map(this.cookies) });
  }

  /** Returns the names of the application's cookies that contain a text. */
  names(text) {
    return [...this.cookies.keys()].filter((name) => name.match(`janua-app[-\\d]*\\.${text}`));
  }

  /** Applies the `Set-Cookie` lines of a response. */
  store(cookies) {
    for (const line of cookies) {
      const [, name, value] = line.match(/^([^=]+)=([^;]*)/);
      if (/Max-Age=0\b/i.test(line)) this.cookies.delete(name);
      else this.cookies.set(name, value);
    }
  }

  async request(url, { headers, ...init } = {}) {
    const cookie = [...this.cookies].map((pair) => pair.join('=')).join('; ');
    const all = { Accept: 'text/html', Cookie: cookie, ...headers };
    const response = await this.send(new Request(url, { redirect: 'manual', headers: all, ...init }));
    const cookies = response.headers.getSetCookie();
    this.store(cookies);
    const { status } = response;
    return {
      status,
      cookies,
      headers: response.headers,
      location: response.headers.get('Location'),
      text: await response.text(),
    };
  }

  /** Submits the form of a hosted page, and returns the query with which the browser returns to the application. */
  async signInAt(location) {
    const { pathname, search } = new URL(location);
    const { text } = await this.request(baseUrl + pathname + search);
    const path = pathname.endsWith('sign-in') ? 'continue' : pathname.replace('/ui/', '');
    const [, action, form] = text.match(new RegExp(`<form[^>]* action="(/ui/${path}[^"]*)"(.*?)</form>`, 's'));
    const hidden = [...form.matchAll(/type="hidden" name="(\w+)" value="([^"]*)"/g)].map((match) => match.slice(1));
    const body = new URLSearchParams({
      ...Object.fromEntries(hidden),
      ...(path === 'sign-up' && { email: this.email, password }),
    });
    const response = await this.request(baseUrl + action.replace(/&(amp|#38);/g, '&'), { method: 'POST', body });
    this.hasAccount = true;
    return new URL(response.location ?? response.headers.get('Refresh').replace(/^.*?url=/i, '')).search;
  }

  /** Starts a login at an application, and returns the address of its callback. */
  async startLogin(application, returnTo = '/dashboard') {
    const query = new URLSearchParams({ returnTo, page: this.hasAccount ? 'sign-in' : 'sign-up' });
    const { location } = await this.request(`${application}/auth/login?${query}`);
    return `${application}/auth/callback${await this.signInAt(location)}`;
  }

  /** Returns an access token for an application, as its script in a browser obtains it. */
  async accessTokenAt(tenant, { sdk, secretKey }) {
    const { auth } = new JanuaClient({ baseUrl, apiKey: secretKey });
    const codeVerifier = randomBytes(32).toString('base64url');
    const page = auth.pageUrl(this.hasAccount ? 'sign-in' : 'sign-up', {
      tenant: tenant.id,
      redirectUri: sdk.origin + sdk.callbackPath,
      state: 'state',
      codeChallenge: createHash('sha256').update(codeVerifier).digest('base64url'),
      codeChallengeMethod: 'S256',
    });
    const code = new URLSearchParams(await this.signInAt(page)).get('code');
    return (await auth.oauth.exchange({ code, codeVerifier })).session.accessToken;
  }

  /** Signs in at an application. The first login creates the account. */
  async signIn(application, returnTo) {
    const response = await this.request(await this.startLogin(application, returnTo));
    assert.equal(response.status, 303, response.text);
    return response;
  }
}
