/** Our own versions of the tests in the certification plans. `docs/behaviour/openid-certification.md` lists them. */

import assert from 'node:assert/strict';
import { readFileSync } from 'node:fs';
import { text } from 'node:stream/consumers';
import test from 'node:test';

import * as jose from 'jose';

import { Probe, SIGNED_OUT } from './probe.mjs';
import { Browser, EMAIL, REDIRECT_URI, formsOf, serve, startJanua, until } from './support.mjs';

const janua = await startJanua();
await janua.api(`PATCH /users/${janua.user.id}`, { phoneNumber: '+14155550123' });
const logoutTokens = [];
const backchannelLogoutUri = await serve(async (request, response) => {
  logoutTokens.push(new URLSearchParams(await text(request)).get('logout_token'));
  response.end();
});
const p = await Probe.create(janua.issuer, {
  main: await janua.createClient({ firstParty: true, postLogoutRedirectUris: [SIGNED_OUT], backchannelLogoutUri }),
  other: await janua.createClient({ firstParty: true, authMethod: 'client_secret_post' }),
});
const keys = jose.createRemoteJWKSet(new URL(p.metadata.jwks_uri));
const verify = (token, options) => jose.jwtVerify(token, keys, { issuer: p.issuer, audience: p.clients.main.id, ...options });
const unsigned = (claims) => new jose.UnsecuredJWT(claims).encode();
const authorizationUrl = (changes) => `${p.url('authorization')}?${new URLSearchParams(p.request(changes))}`;
const nextSecond = (seconds) => until('a second has passed', () => Date.now() / 1000 > seconds + 1);

/** The plan Basic. The plan Form Post runs the same tests with another response mode. */
function basicPlan(response_mode) {
  const via = response_mode === 'query' ? 'redirect' : 'form';
  const authorize = (changes, options) => p.authorize({ response_mode, ...changes }, options);
  const fails = async (error, ...request) => assert.equal((await authorize(...request)).result, `${via} ${error} state iss`);

  async function signIn(changes, options) {
    const response = await authorize(changes, options);
    assert.equal(response.result, `${via} code state iss`);
    const tokens = await p.redeem({ code: response.code });
    const { payload, protectedHeader } = await verify(tokens.id_token, { requiredClaims: ['exp', 'iat', 'auth_time'] });
    return { ...tokens, claims: payload, header: protectedHeader };
  }

  async function hasClaims(scope, ...names) {
    const userinfo = await p.userinfo((await signIn({ scope })).access_token);
    for (const name of ['sub', ...names]) assert.notEqual(userinfo[name] ?? '', '', name);
  }

  async function signsInAgain(changes) {
    const before = (await signIn()).claims.auth_time;
    await nextSecond(before + 1);
    assert.equal((await authorize(changes)).result, 'login page');
    await p.browser.approve(authorizationUrl({ response_mode, ...changes }));
    assert.ok((await signIn()).claims.auth_time > before);
  }

  const keepsLogin = async (changes) => assert.equal((await signIn(changes)).claims.auth_time, (await signIn()).claims.auth_time);
  const userinfoWith = async (send) => assert.equal((await send((await signIn()).access_token)).sub, janua.user.id);

  async function rejectsSecondUse() {
    const { code, access_token } = await signIn();
    assert.equal((await p.redeem({ code })).error, 'invalid_grant');
    assert.equal((await p.userinfo(access_token)).result, '401 invalid_token');
  }

  return {
    server: async () => assert.equal((await signIn()).claims.nonce, 'n'),
    'response-type-missing': () => fails('invalid_request', { response_type: undefined }),
    'idtoken-signature': async () => assert.deepEqual((({ alg, kid }) => [alg, !!kid])((await signIn()).header), ['RS256', true]),
    'idtoken-unsigned': () => assert.ok(!p.metadata.id_token_signing_alg_values_supported.includes('none')),
    'userinfo-get': () => userinfoWith((token) => p.userinfo(token)),
    'userinfo-post-header': () => userinfoWith((token) => p.send('userinfo', { method: 'POST', headers: { authorization: `Bearer ${token}` } })),
    'userinfo-post-body': () => userinfoWith((access_token) => p.post('userinfo', { client: null, access_token })),
    'ensure-request-without-nonce-succeeds-for-code-flow': async () => assert.ok(!('nonce' in (await signIn({ nonce: undefined })).claims)),
    'scope-profile': () => hasClaims('openid profile', 'name', 'given_name', 'family_name', 'updated_at'),
    'scope-email': () => hasClaims('openid email', 'email', 'email_verified'),
    'scope-address': () => hasClaims('openid address'),
    'scope-phone': () => hasClaims('openid phone', 'phone_number', 'phone_number_verified'),
    'scope-all': () => hasClaims('openid profile email address phone', 'name', 'email', 'phone_number'),
    'alternate-happy-flow': () => hasClaims('email openid', 'email'),
    'display-page': () => signIn({ display: 'page' }),
    'display-popup': () => signIn({ display: 'popup' }),
    'prompt-login': () => signsInAgain({ prompt: 'login' }),
    'prompt-none-not-logged-in': () => fails('login_required', { prompt: 'none' }, { isSignedIn: false }),
    'prompt-none-logged-in': () => keepsLogin({ prompt: 'none' }),
    'max-age-1': () => signsInAgain({ max_age: '1' }),
    'max-age-10000': () => keepsLogin({ max_age: '10000' }),
    'ensure-request-with-unknown-parameter-succeeds': () => signIn({ extra: 'foobar' }),
    'id-token-hint': async () => keepsLogin({ prompt: 'none', id_token_hint: (await signIn()).id_token }),
    'login-hint': async () => {
      const page = await new Browser(p.issuer).open(authorizationUrl({ response_mode, login_hint: EMAIL }));
      assert.ok(formsOf(page).some(({ fields }) => fields.email === EMAIL));
    },
    'ui-locales': () => signIn({ ui_locales: 'se' }),
    'claims-locales': () => signIn({ claims_locales: 'se' }),
    'ensure-request-with-acr-values-succeeds': async () =>
      assert.equal((await signIn({ acr_values: p.metadata.acr_values_supported.join(' ') })).claims.acr, 'urn:janua:acr:single'),
    codereuse: rejectsSecondUse,
    'ensure-registered-redirect-uri': async () => assert.equal((await authorize({ redirect_uri: `${REDIRECT_URI}/x` })).result, 'page 400'),
    'ensure-post-request-succeeds': () => signIn({}, { isPost: true }),
    'server-client-secret-post': async () => assert.ok((await p.redeem({ client: 'other', of: { response_mode } })).id_token),
    'request-uri-unsigned-supported-correctly-or-rejected-as-unsupported': () =>
      fails('request_uri_not_supported', { request_uri: 'https://client.example/request' }),
    'unsigned-request-object-supported-correctly-or-rejected-as-unsupported': () => fails('request_not_supported', { request: unsigned({}) }),
    'claims-essential': () => signIn({ claims: JSON.stringify({ userinfo: { name: { essential: true } } }) }),
    'ensure-request-object-with-redirect-uri': async () => {
      const request = { redirect_uri: `${REDIRECT_URI}/x`, request: unsigned({ redirect_uri: REDIRECT_URI }) };
      assert.equal((await authorize(request)).result, 'page 400');
    },
    'refresh-token': async () => {
      const first = await signIn({ scope: 'openid offline_access', prompt: 'consent' });
      const { refresh_token, id_token } = await p.refresh({ refresh_token: first.refresh_token });
      const { payload } = await verify(id_token);
      assert.deepEqual([payload.sub, payload.auth_time], [first.claims.sub, first.claims.auth_time]);
      assert.equal((await p.refresh({ refresh_token, client: 'other' })).error, 'invalid_grant');
    },
    'ensure-request-with-valid-pkce-succeeds': () => signIn(),
  };
}

/** Signs in, and requests a logout. With `isConfirmed`, the user answers the question. Returns the last page. */
async function logOut(change, { isConfirmed = false } = {}) {
  await p.browser.approve(authorizationUrl());
  const valid = { id_token_hint: (await p.redeem()).id_token, post_logout_redirect_uri: SIGNED_OUT, state: 's' };
  const fields = Object.entries({ ...valid, ...change(valid) }).filter(([, value]) => value);
  const page = await p.browser[isConfirmed ? 'approve' : 'open'](`${p.url('end_session')}?${new URLSearchParams(fields)}`);
  return { ...page, ...valid, hasEnded: (await p.authorize({ prompt: 'none' })).error === 'login_required' };
}

async function staysAtProvider(change) {
  assert.ok((await logOut(change, { isConfirmed: true })).html);
}

async function endsWithPage(change) {
  const { status, hasEnded } = await logOut(change, { isConfirmed: true });
  assert.deepEqual([status, hasEnded], [200, true]);
}

async function returnsTo(address, change) {
  const { url, hasEnded } = await logOut(change);
  assert.deepEqual([url.href, hasEnded], [address, true]);
}

const otherPlans = {
  'discovery-endpoint-verification': async () => {
    assert.equal(p.metadata.issuer, janua.issuer);
    const required = { response_types: 'code', subject_types: 'public', id_token_signing_alg_values: 'RS256', scopes: 'openid', claims: 'sub' };
    for (const [name, value] of Object.entries(required)) assert.ok(p.metadata[`${name}_supported`].includes(value), name);
    const { keys } = await (await fetch(p.metadata.jwks_uri)).json();
    assert.ok(keys.length > 0 && keys.every((key) => key.kid && key.use === 'sig' && !key.d));
  },
  'rp-initiated-logout-discovery-endpoint-verification': () => assert.ok(URL.canParse(p.url('end_session'))),
  'rp-initiated-logout': () => returnsTo(`${SIGNED_OUT}?state=s`, () => ({})),
  'rp-initiated-logout-no-state': () => returnsTo(SIGNED_OUT, () => ({ state: '' })),
  'rp-initiated-logout-bad-post-logout-redirect-uri': () => staysAtProvider(() => ({ post_logout_redirect_uri: REDIRECT_URI })),
  'rp-initiated-logout-query-added-to-post-logout-redirect-uri': () => staysAtProvider(() => ({ post_logout_redirect_uri: `${SIGNED_OUT}?foo=bar` })),
  'rp-initiated-logout-modified-id-token-hint': () => staysAtProvider((valid) => ({ id_token_hint: unsigned(jose.decodeJwt(valid.id_token_hint)) })),
  'rp-initiated-logout-bad-id-token-hint': () => staysAtProvider((valid) => ({ id_token_hint: `${valid.id_token_hint.slice(0, -8)}AAAAAAAA` })),
  'rp-initiated-logout-no-id-token-hint': () => staysAtProvider(() => ({ id_token_hint: '' })),
  'rp-initiated-logout-no-post-logout-redirect-uri': () => endsWithPage(() => ({ post_logout_redirect_uri: '' })),
  'rp-initiated-logout-only-state': () => endsWithPage(() => ({ id_token_hint: '', post_logout_redirect_uri: '' })),
  'rp-initiated-logout-no-params': () => endsWithPage(() => ({ id_token_hint: '', post_logout_redirect_uri: '', state: '' })),
  'backchannel-logout-discovery-endpoint-verification': () =>
    assert.deepEqual([p.metadata.backchannel_logout_supported, p.metadata.backchannel_logout_session_supported], [true, true]),
  'backchannel-rp-initiated-logout': async () => {
    const { sid } = jose.decodeJwt((await logOut(() => ({}))).id_token_hint);
    const token = await until('the logout token arrives', () => logoutTokens.find((one) => jose.decodeJwt(one).sid === sid));
    await verify(token, { typ: 'logout+jwt', subject: janua.user.id, requiredClaims: ['events', 'jti', 'iat', 'exp'] });
  },
};

for (const [plan, tests] of [['Basic', basicPlan('query')], ['Form Post', basicPlan('form_post')], ['Config and logout', otherPlans]]) {
  for (const [name, run] of Object.entries(tests)) test(`${plan}: oidcc-${name}`, async () => void (await run()));
}

test('the document lists every test', () => {
  const document = readFileSync('../../../docs/behaviour/openid-certification.md', 'utf8');
  const missing = Object.keys({ ...basicPlan(), ...otherPlans }).filter((name) => !document.includes(`\`oidcc-${name}\``));
  assert.deepEqual(missing, []);
});
