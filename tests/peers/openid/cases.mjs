/** Valid and invalid requests. Each case receives a `Probe`. */

import { CLIENT_KEY, OTHER_KEY, SIGNED_OUT, digest, now } from './probe.mjs';
import { RESOURCE } from './reference.mjs';
import { DEVICE_GRANT, REDIRECT_URI } from './support.mjs';

const NO_PKCE = { code_challenge: undefined, code_challenge_method: undefined };
const ANONYMOUS = { isSignedIn: false };
const SERVICE = { grant_type: 'client_credentials' };
const PUSH = 'pushed_authorization_request';

/** Turns a table of changes into cases. */
const each = (group, send, table) =>
  Object.fromEntries(Object.entries(table).map(([name, changes]) => [`${group}: ${name}`, (p) => send(p, changes)]));
const group = (name, cases) => each(name, (p, send) => send(p), cases);

/** Sends the second request with the result of the first. */
const after = (first, second) => async (p) => second(p, await first(p));
const withTokens = (send) => after((p) => p.redeem(), send);
const withPushed = (send) => after((p) => p.post(PUSH, p.request()), send);
const withDevice = (send) => after((p) => p.post('device_authorization', { scope: 'openid' }), send);
const withBound = (send) => after(async (p) => p.redeem({ client: 'public' }, await p.proof()), send);
const twice = (send) => async (p, value) => (await send(p, value), send(p, value));

const openPushed = (p, { request_uri }) => p.open('authorization', { client_id: p.clients.main.id, request_uri });
const poll = (p, { device_code }, client) => p.post('token', { client, grant_type: DEVICE_GRANT, device_code });
const userinfoProof = (p, token, key) => p.proof({ htm: 'GET', htu: p.url('userinfo'), ath: digest(token) }, {}, key);

export const CASES = {
  ...each('authorize', (p, changes) => p.authorize(changes), {
    valid: {},
    'no state and nonce': { state: undefined, nonce: undefined },
    'empty state': { state: '' },
    'long state': { state: 'x'.repeat(2048) },
    'repeated state': { state: ['a', 'b'] },
    'unknown parameter': { extra: 'x' },
    'no client': { client_id: undefined },
    'unknown client': { client_id: 'nobody' },
    'no redirect URI': { redirect_uri: undefined },
    'foreign redirect URI': { redirect_uri: 'https://evil.example/callback' },
    'redirect URI with a longer path': { redirect_uri: `${REDIRECT_URI}/x` },
    'redirect URI with an added query': { redirect_uri: `${REDIRECT_URI}?x=1` },
    'redirect URI with its query': { redirect_uri: `${REDIRECT_URI}?tenant=1` },
    'redirect URI with a fragment': { redirect_uri: `${REDIRECT_URI}#x` },
    'no response type': { response_type: undefined },
    'implicit grant': { response_type: 'token' },
    'hybrid flow': { response_type: 'code id_token' },
    form_post: { response_mode: 'form_post' },
    'error by form_post': { response_mode: 'form_post', response_type: 'other' },
    'response mode fragment': { response_mode: 'fragment' },
    'unknown response mode': { response_mode: 'other' },
    'no scope': { scope: undefined, nonce: undefined },
    'unknown scope beside openid': { scope: 'other openid openid' },
    'only an unknown scope': { scope: 'other', nonce: undefined },
    'scope of a resource': { scope: 'read', resource: RESOURCE, nonce: undefined },
    'unknown resource': { resource: 'https://other.example/' },
    'no PKCE': NO_PKCE,
    'public client without PKCE': { client: 'public', ...NO_PKCE },
    'plain PKCE': { code_challenge_method: 'plain' },
    'challenge without a method': { code_challenge_method: undefined },
    'method without a challenge': { code_challenge: undefined },
    'short challenge': { code_challenge: 'short' },
    'prompt none': { prompt: 'none' },
    'prompt login': { prompt: 'login' },
    'prompt none and login': { prompt: 'none login' },
    'unknown prompt': { prompt: 'other' },
    'max_age 0': { max_age: '0' },
    'max_age 10000': { max_age: '10000' },
    'negative max_age': { max_age: '-1' },
    'hints that are ignored': { display: 'popup', ui_locales: 'se', claims_locales: 'se', acr_values: '1 2' },
    claims: { claims: '{"userinfo":{"name":{"essential":true}}}' },
    'invalid id_token_hint': { id_token_hint: 'a.b.c' },
    'request object': { request: 'eyJhbGciOiJub25lIn0.e30.' },
    'foreign request_uri': { request_uri: 'https://client.example/request' },
  }),
  ...group('authorize', {
    'no session': (p) => p.authorize({}, ANONYMOUS),
    'prompt none without a session': (p) => p.authorize({ prompt: 'none' }, ANONYMOUS),
    'id_token_hint of the user': withTokens((p, { id_token }) => p.authorize({ prompt: 'none', id_token_hint: id_token })),
  }),
  ...each('code', (p, changes) => p.redeem(changes), {
    valid: {},
    'secret in the body': { client: 'other' },
    'public client': { client: 'public' },
    'no PKCE': { of: NO_PKCE, code_verifier: undefined },
    'no openid': { of: { scope: 'read', resource: RESOURCE, nonce: undefined }, resource: RESOURCE },
    'no code': { code: undefined },
    'unknown code': { code: 'other' },
    'code of another client': { of: { client: 'other' } },
    'no redirect URI': { redirect_uri: undefined },
    'other redirect URI': { redirect_uri: `${REDIRECT_URI}?tenant=1` },
    'no verifier': { code_verifier: undefined },
    'wrong verifier': { code_verifier: 'x'.repeat(43) },
    'verifier without a challenge': { of: NO_PKCE },
    'other resource': { of: { scope: 'openid read', resource: RESOURCE }, resource: 'https://other.example/' },
    'no grant type': { grant_type: undefined },
    'password grant': { grant_type: 'password' },
    'repeated grant type': { grant_type: ['authorization_code', 'authorization_code'] },
  }),
  ...group('code', {
    'second use': withTokens((p, { code }) => p.redeem({ code })),
    'token after a second use': withTokens(async (p, first) => (await p.redeem({ code: first.code }), p.userinfo(first.access_token))),
    'JSON body': (p) => p.send('token', { method: 'POST', body: '{}', headers: { 'content-type': 'application/json' } }),
  }),
  ...group('client', {
    'client credentials': (p) => p.post('token', SERVICE),
    'forbidden grant type': (p) => p.post('token', { ...SERVICE, client: 'other' }),
    'unknown resource': (p) => p.post('token', { ...SERVICE, resource: 'https://other.example/' }),
    'no credentials': (p) => p.post('token', { ...SERVICE, client: null }),
    'no secret': (p) => p.post('token', { ...SERVICE, client: null, client_id: p.clients.main.id }),
    'wrong secret': (p) => p.post('token', SERVICE, p.basic(p.clients.main.id, 'wrong')),
    'unknown client': (p) => p.post('token', SERVICE, p.basic('nobody', 'secret')),
    'malformed Basic': (p) => p.post('token', SERVICE, { authorization: 'Basic !' }),
    'same id in the body': (p) => p.post('token', { ...SERVICE, client_id: p.clients.main.id }),
    'other id in the body': (p) => p.post('token', { ...SERVICE, client_id: p.clients.other.id }),
    'two methods': (p) => p.post('token', { ...SERVICE, client_secret: p.clients.main.secret }),
  }),
  ...each('assertion', async (p, changes) => p.post('token', await p.assertion(changes)), {
    valid: {},
    'other audience': { aud: 'https://other.example' },
    'other issuer': { iss: 'other' },
    'no jti': { jti: undefined },
    'no expiry': { exp: undefined },
    expired: { exp: now() - 600 },
    'valid for a day': { exp: now() + 86_400 },
  }),
  ...group('assertion', {
    'token endpoint as audience': async (p) => p.post('token', await p.assertion({ aud: p.url('token') })),
    'foreign key': async (p) => p.post('token', await p.assertion({}, OTHER_KEY)),
    'second use': after((p) => p.assertion(), twice((p, fields) => p.post('token', fields))),
  }),
  ...each('refresh', (p, changes) => p.refresh(changes), {
    valid: {},
    'narrower scope': { scope: 'openid' },
    'wider scope': { scope: 'openid profile' },
    'unknown scope': { scope: 'openid other' },
    'other client': { client: 'other' },
    'no token': { refresh_token: undefined },
    'unknown token': { refresh_token: 'other' },
  }),
  ...group('refresh', {
    'access token': withTokens((p, tokens) => p.refresh({ refresh_token: tokens.access_token })),
    'second use at once': withTokens(twice((p, { refresh_token }) => p.refresh({ refresh_token }))),
  }),
  ...group('userinfo', {
    header: withTokens((p, tokens) => p.userinfo(tokens.access_token)),
    form: withTokens((p, { access_token }) => p.post('userinfo', { client: null, access_token })),
    query: withTokens((p, tokens) => p.send('userinfo', {}, `?access_token=${tokens.access_token}`)),
    'no token': (p) => p.send('userinfo'),
    'unknown token': (p) => p.userinfo('other'),
    'ID token': withTokens((p, tokens) => p.userinfo(tokens.id_token)),
    'refresh token': withTokens((p, tokens) => p.userinfo(tokens.refresh_token)),
    'token of a service': after((p) => p.post('token', SERVICE), (p, tokens) => p.userinfo(tokens.access_token)),
  }),
  ...group('introspect', {
    'access token': withTokens((p, tokens) => p.post('introspection', { token: tokens.access_token })),
    'refresh token with a wrong hint': withTokens((p, tokens) =>
      p.post('introspection', { token: tokens.refresh_token, token_type_hint: 'access_token' }),
    ),
    'token of another client': withTokens((p, tokens) => p.post('introspection', { client: 'other', token: tokens.access_token })),
    'unknown token': (p) => p.post('introspection', { token: 'other' }),
    'no token': (p) => p.post('introspection', {}),
    'public client': (p) => p.post('introspection', { client: 'public', token: 'other' }),
  }),
  ...group('revoke', {
    'unknown token': (p) => p.post('revocation', { token: 'other' }),
    'no token': (p) => p.post('revocation', {}),
    'token of another client': withTokens((p, tokens) => p.post('revocation', { client: 'other', token: tokens.refresh_token })),
    'access token after its refresh token': withTokens(async (p, tokens) => {
      await p.post('revocation', { token: tokens.refresh_token });
      return p.userinfo(tokens.access_token);
    }),
  }),
  ...group('par', {
    valid: withPushed(openPushed),
    'second use': withPushed(twice(openPushed)),
    'other client': withPushed((p, { request_uri }) => p.open('authorization', { client_id: p.clients.other.id, request_uri })),
    'foreign redirect URI': (p) => p.post(PUSH, p.request({ redirect_uri: 'https://evil.example/' })),
    'nested request_uri': (p) => p.post(PUSH, p.request({ request_uri: 'urn:x' })),
    'no secret': (p) => p.post(PUSH, { ...p.request(), client: null }),
  }),
  ...group('device', {
    pending: withDevice(poll),
    'early poll': withDevice(twice(poll)),
    'other client': withDevice((p, request) => poll(p, request, 'public')),
    'unknown code': (p) => poll(p, { device_code: 'other' }),
    'forbidden grant type': (p) => p.post('device_authorization', { client: 'other' }),
  }),
  ...each('dpop', async (p, changes) => p.post('token', SERVICE, await p.proof(...changes)), {
    valid: [],
    'other method': [{ htm: 'GET' }],
    'other URL': [{ htu: 'https://other.example/token' }],
    'no jti': [{ jti: undefined }],
    'an hour old': [{ iat: now() - 3600 }],
    'other type': [{}, { typ: 'JWT' }],
    'other key in the header': [{}, { jwk: OTHER_KEY.jwk }],
  }),
  ...group('dpop', {
    'second use': after((p) => p.proof(), twice((p, proof) => p.post('token', SERVICE, proof))),
    'code bound to another key': async (p) => p.redeem({ of: { dpop_jkt: OTHER_KEY.thumbprint } }, await p.proof()),
    userinfo: withBound(async (p, { access_token }) => p.userinfo(access_token, 'DPoP', await userinfoProof(p, access_token, CLIENT_KEY))),
    'userinfo with another key': withBound(async (p, { access_token }) =>
      p.userinfo(access_token, 'DPoP', await userinfoProof(p, access_token, OTHER_KEY)),
    ),
    'bound token as Bearer': withBound((p, tokens) => p.userinfo(tokens.access_token)),
    'refresh without a proof': withBound((p, { refresh_token }) => p.refresh({ client: 'public', refresh_token })),
  }),
  ...each('register', (p, changes) => p.register(changes), {
    valid: {},
    'public client': { token_endpoint_auth_method: 'none', other: 1 },
    'no redirect URI': { redirect_uris: [] },
    'redirect URI with a fragment': { redirect_uris: [`${REDIRECT_URI}#x`] },
    'unknown method': { token_endpoint_auth_method: 'other' },
    'client credentials': { grant_types: ['authorization_code', 'client_credentials'] },
  }),
  ...group('logout', {
    'no parameters': (p) => p.open('end_session', {}),
    'invalid hint': (p) => p.open('end_session', { id_token_hint: 'a.b.c', post_logout_redirect_uri: SIGNED_OUT }),
    'foreign URI': (p) => p.open('end_session', { client_id: p.clients.main.id, post_logout_redirect_uri: 'https://evil.example/' }),
    'valid hint': withTokens((p, tokens) =>
      p.open('end_session', { id_token_hint: tokens.id_token, post_logout_redirect_uri: SIGNED_OUT, state: 's' }),
    ),
  }),
};
