/** Every flow with `openid-client`, a certified relying party. It also verifies the signatures of ID tokens. */

import assert from 'node:assert/strict';
import { text } from 'node:stream/consumers';
import test from 'node:test';

import * as jose from 'jose';
import * as client from 'openid-client';

import { Browser, DEVICE_GRANT, EMAIL, REDIRECT_URI, formsOf, serve, startJanua, until } from './support.mjs';

const janua = await startJanua();
const keys = jose.createRemoteJWKSet(new URL(`${janua.issuer}/oauth/jwks`));

async function configure(fields, authentication = (secret) => (secret ? client.ClientSecretBasic(secret) : client.None())) {
  const { id, secret, idTokenAlgorithm } = await janua.createClient(fields);
  const execute = [client.allowInsecureRequests, client.enableNonRepudiationChecks];
  const metadata = { id_token_signed_response_alg: idTokenAlgorithm };
  return client.discovery(new URL(janua.issuer), id, metadata, authentication(secret), { execute });
}

async function signIn(config, { browser = new Browser(janua.issuer), isPushed, DPoP, ...further } = {}) {
  const checks = { pkceCodeVerifier: client.randomPKCECodeVerifier(), expectedState: 'a b+c', expectedNonce: 'n', maxAge: 600 };
  const parameters = {
    redirect_uri: REDIRECT_URI,
    scope: 'openid email profile',
    code_challenge: await client.calculatePKCECodeChallenge(checks.pkceCodeVerifier),
    code_challenge_method: 'S256',
    state: checks.expectedState,
    nonce: checks.expectedNonce,
    ...further,
  };
  const build = isPushed ? client.buildAuthorizationUrlWithPAR : client.buildAuthorizationUrl;
  const page = await browser.approve(await build(config, parameters, { DPoP }));
  const [form] = page.html ? formsOf(page) : [];
  const response = form ? new Request(form.action, { method: 'POST', body: new URLSearchParams(form.fields) }) : page.url;
  return client.authorizationCodeGrant(config, response, checks, undefined, { DPoP });
}

test('a code yields tokens, which refresh until they are revoked', async () => {
  const config = await configure();
  const tokens = await signIn(config);
  assert.deepEqual([tokens.claims().sub, tokens.claims().email], [janua.user.id, EMAIL]);
  assert.equal((await client.fetchUserInfo(config, tokens.access_token, janua.user.id)).name, 'Ada Quill');
  await jose.jwtVerify(tokens.access_token, keys, { issuer: janua.issuer, audience: janua.issuer, typ: 'at+jwt' });

  const next = await client.refreshTokenGrant(config, tokens.refresh_token);
  assert.equal(next.claims().auth_time, tokens.claims().auth_time);
  assert.equal((await client.tokenIntrospection(config, next.access_token)).active, true);
  await client.tokenRevocation(config, next.refresh_token);
  assert.deepEqual(await client.tokenIntrospection(config, next.access_token), { active: false });
  await assert.rejects(client.refreshTokenGrant(config, next.refresh_token), { error: 'invalid_grant' });
});

test('a public client receives an ES256 token by a form', async () => {
  const config = await configure({ authMethod: 'none', idTokenAlgorithm: 'ES256' });
  assert.equal((await signIn(config, { response_mode: 'form_post' })).claims().email_verified, true);
});

test('a logout returns to the client, and notifies the other one', async () => {
  const notices = [];
  const receiver = await serve(async (request, response) => {
    notices.push(new URLSearchParams(await text(request)).get('logout_token'));
    response.end();
  });
  const target = 'https://client.example/signed-out';
  const config = await configure({ postLogoutRedirectUris: [target] });
  const other = await configure({ backchannelLogoutUri: receiver });
  const browser = new Browser(janua.issuer);
  const tokens = await signIn(config, { browser });
  const { sid } = (await signIn(other, { browser })).claims();

  const parameters = { id_token_hint: tokens.id_token, post_logout_redirect_uri: target, state: 'x' };
  assert.equal((await browser.open(client.buildEndSessionUrl(config, parameters))).url.href, `${target}?state=x`);
  await assert.rejects(client.refreshTokenGrant(config, tokens.refresh_token), { error: 'invalid_grant' });
  const expected = { issuer: janua.issuer, audience: other.clientMetadata().client_id, typ: 'logout+jwt', requiredClaims: ['jti', 'exp'] };
  const { payload } = await jose.jwtVerify(await until('the logout token arrives', () => notices[0]), keys, expected);
  assert.deepEqual([payload.sid, payload.sub, payload.nonce], [sid, janua.user.id, undefined]);
  assert.deepEqual(payload.events, { 'http://schemas.openid.net/event/backchannel-logout': {} });
});

test('a device receives tokens after the user has approved its code', async () => {
  const config = await configure({ authMethod: 'none', grantTypes: [DEVICE_GRANT, 'refresh_token'] });
  const request = await client.initiateDeviceAuthorization(config, { scope: 'openid email' });
  const polling = client.pollDeviceAuthorizationGrant(config, request);
  await new Browser(janua.issuer).approve(request.verification_uri_complete);
  assert.equal((await polling).claims().email, EMAIL);
});

test('a pushed request works with private_key_jwt', async () => {
  const { publicKey, privateKey } = await jose.generateKeyPair('PS256');
  const fields = { authMethod: 'private_key_jwt', jwks: { keys: [await jose.exportJWK(publicKey)] }, requirePar: true };
  const config = await configure(fields, () => client.PrivateKeyJwt(privateKey));
  assert.equal((await signIn(config, { isPushed: true })).claims().email, EMAIL);
  await assert.rejects(signIn(config), { error: 'invalid_request' });
});

for (const algorithm of ['ES256', 'RS256', 'EdDSA']) {
  test(`DPoP with ${algorithm} binds access and refresh tokens`, async () => {
    const config = await configure({ authMethod: 'none', requireDpop: true });
    const handle = async () => ({ DPoP: client.getDPoPHandle(config, await client.randomDPoPKeyPair(algorithm)) });
    const [own, foreign] = [await handle(), await handle()];
    const tokens = await signIn(config, { isPushed: true, ...own });
    assert.equal(tokens.token_type, 'dpop');
    await client.fetchUserInfo(config, tokens.access_token, janua.user.id, own);
    for (const options of [foreign, {}]) {
      await assert.rejects(client.fetchUserInfo(config, tokens.access_token, janua.user.id, options), { status: 401 });
      await assert.rejects(client.refreshTokenGrant(config, tokens.refresh_token, undefined, options), { status: 400 });
    }
    await client.refreshTokenGrant(config, tokens.refresh_token, undefined, own);
  });
}

test('a service receives a token for its resource server', async () => {
  const identifier = 'https://api.example/';
  await janua.api('POST /resource-servers', { name: 'API', identifier, scopes: [{ name: 'read', description: 'Read' }] });
  const fields = { grantTypes: ['client_credentials'], resources: [{ identifier, scopes: ['read'] }] };
  const tokens = await client.clientCredentialsGrant(await configure(fields, client.ClientSecretPost));
  const { payload } = await jose.jwtVerify(tokens.access_token, keys, { audience: identifier, typ: 'at+jwt' });
  assert.deepEqual([payload.scope, payload.sub], ['read', payload.client_id]);
});
