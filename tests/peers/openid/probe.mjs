/** Requests to a provider. Each method returns `result`, a short text that equal behaviour makes equal. */

import { createHash, randomUUID } from 'node:crypto';

import * as jose from 'jose';

import { Browser, REDIRECT_URI, formsOf } from './support.mjs';

export const VERIFIER = 'a-verifier-of-pkce-with-43-or-more-characters';
export const SIGNED_OUT = 'https://client.example/signed-out';
export const CLIENT_KEY = await generateKey();
export const OTHER_KEY = await generateKey();

export const digest = (text) => createHash('sha256').update(text).digest('base64url');
export const now = () => Math.floor(Date.now() / 1000);

async function generateKey() {
  const { publicKey, privateKey } = await jose.generateKeyPair('ES256');
  const jwk = await jose.exportJWK(publicKey);
  return { privateKey, jwk, thumbprint: await jose.calculateJwkThumbprint(jwk) };
}

/** Encodes fields. `undefined` omits one, and an array repeats it. */
function encode(fields) {
  const pairs = Object.entries(fields).flatMap(([name, value]) => [value ?? []].flat().map((one) => [name, one]));
  return new URLSearchParams(pairs);
}

async function describeJson(response) {
  const text = await response.text();
  const body = text.startsWith('{') ? JSON.parse(text) : {};
  const tokens = ['access_token', 'id_token', 'refresh_token', 'device_code', 'request_uri', 'client_secret', 'email'];
  const facts = [body.error, body.token_type, body.active, ...tokens.filter((name) => name in body)];
  return { ...body, result: [response.status, ...facts].filter((fact) => fact !== undefined).join(' ') };
}

function describePage(page) {
  const forms = page.html ? formsOf(page) : [];
  const posted = forms.find(({ action }) => action.origin !== page.url.origin);
  if (page.html && !posted) {
    const isLogin = forms.some(({ fields }) => 'password' in fields);
    return { result: isLogin ? 'login page' : `page ${page.status}` };
  }
  const { searchParams, hash } = page.url;
  const fields = posted?.fields ?? Object.fromEntries(hash ? new URLSearchParams(hash.slice(1)) : searchParams);
  const facts = [fields.error, ...['code', 'state', 'iss', 'tenant'].filter((name) => name in fields)];
  return { ...fields, result: [posted ? 'form' : hash ? 'fragment' : 'redirect', ...facts].filter(Boolean).join(' ') };
}

export class Probe {
  static async create(issuer, clients) {
    const metadata = await (await fetch(`${issuer}/.well-known/openid-configuration`)).json();
    const probe = Object.assign(new Probe(), { issuer, clients, metadata, browser: new Browser(issuer) });
    await probe.browser.approve(`${probe.url('authorization')}?${encode(probe.request())}`);
    return probe;
  }

  url(endpoint) {
    return this.metadata[`${endpoint}_endpoint`];
  }

  /** The parameters of a valid authorization request, with changes. */
  request({ client = 'main', ...changes } = {}) {
    const valid = { response_type: 'code', scope: 'openid email', redirect_uri: REDIRECT_URI, state: 's', nonce: 'n' };
    const pkce = { code_challenge: digest(VERIFIER), code_challenge_method: 'S256' };
    return { client_id: this.clients[client].id, ...valid, ...pkce, ...changes };
  }

  async open(endpoint, fields, { isSignedIn = true, isPost = false } = {}) {
    const browser = isSignedIn ? this.browser : new Browser(this.issuer);
    const url = this.url(endpoint);
    return describePage(await (isPost ? browser.open(url, encode(fields)) : browser.open(`${url}?${encode(fields)}`)));
  }

  authorize(changes, options) {
    return this.open('authorization', this.request(changes), options);
  }

  basic(id, secret) {
    return { authorization: `Basic ${btoa(`${id}:${secret}`)}` };
  }

  /** Posts a form with the credentials of a client, or without any for `client: null`. */
  async post(endpoint, { client = 'main', ...fields }, headers = {}) {
    const { id, secret } = this.clients[client] ?? {};
    if (client === 'main') headers = { ...this.basic(id, secret), ...headers };
    else fields = { client_id: id, client_secret: secret, ...fields };
    return this.send(endpoint, { method: 'POST', body: encode(fields), headers });
  }

  async send(endpoint, init, query = '') {
    return describeJson(await fetch(this.url(endpoint) + query, init));
  }

  /** Redeems a code, or a new one that a request with the changes `of` yields. */
  async redeem({ of, ...changes } = {}, headers = {}) {
    const code = 'code' in changes ? changes.code : (await this.authorize({ client: changes.client, ...of })).code;
    const valid = { grant_type: 'authorization_code', redirect_uri: REDIRECT_URI, code_verifier: VERIFIER };
    return { code, ...(await this.post('token', { ...valid, code, ...changes }, headers)) };
  }

  async refresh(changes = {}, headers = {}) {
    const { refresh_token } = 'refresh_token' in changes ? changes : await this.redeem();
    return this.post('token', { grant_type: 'refresh_token', refresh_token, ...changes }, headers);
  }

  userinfo(token, scheme = 'Bearer', headers = {}) {
    return this.send('userinfo', { headers: { authorization: `${scheme} ${token}`, ...headers } });
  }

  /** The fields of a token request with a client assertion. */
  async assertion(changes, { privateKey } = CLIENT_KEY) {
    const { id } = this.clients.signing;
    const claims = { iss: id, sub: id, aud: this.issuer, jti: randomUUID(), iat: now(), exp: now() + 60, ...changes };
    return {
      client: null,
      grant_type: 'client_credentials',
      client_assertion_type: 'urn:ietf:params:oauth:client-assertion-type:jwt-bearer',
      client_assertion: await new jose.SignJWT(claims).setProtectedHeader({ alg: 'ES256' }).sign(privateKey),
    };
  }

  /** The header with a DPoP proof for the token endpoint. */
  async proof(changes, header, { privateKey, jwk } = CLIENT_KEY) {
    const claims = { htm: 'POST', htu: this.url('token'), jti: randomUUID(), iat: now(), ...changes };
    const token = new jose.SignJWT(claims).setProtectedHeader({ alg: 'ES256', typ: 'dpop+jwt', jwk, ...header });
    return { dpop: await token.sign(privateKey) };
  }

  register(changes) {
    const body = JSON.stringify({ client_name: 'Editor', redirect_uris: [REDIRECT_URI], ...changes });
    return this.send('registration', { method: 'POST', body, headers: { 'content-type': 'application/json' } });
  }
}
