import assert from 'node:assert/strict';
import { generateKeyPairSync, sign } from 'node:crypto';
import { once } from 'node:events';
import http from 'node:http';
import test from 'node:test';

import { JanuaClient, verifyWebhook } from '@janua/sdk';

import { ANY_CLIENT, baseUrl, createTenant, newEmail, operator, password, server } from './support/node.js';

for (const signingAlgorithm of ['ES256', 'EdDSA', 'RS256']) {
  test(`an access token with ${signingAlgorithm} is verified with cached keys`, async () => {
    const { id, secretKey } = await createTenant({ tokens: { signingAlgorithm } });
    let loads = 0;
    const countingFetch = (url, init) => {
      loads += url.endsWith('jwks.json');
      return fetch(url, init);
    };
    const janua = new JanuaClient({ baseUrl, apiKey: secretKey, fetch: countingFetch });
    const { user, session } = await janua.auth.register({ email: newEmail(), password });
    const token = session.accessToken;
    const claims = await janua.verifyAccessToken(token, ANY_CLIENT);
    assert.deepEqual([claims.sub, claims.tid], [user.id, id]);
    await janua.verifyAccessToken(token, { ...ANY_CLIENT, issuer: claims.iss, audience: claims.aud });
    assert.equal(loads, 1);

    const [header, payload, signature] = token.split('.');
    const forged = Buffer.from(JSON.stringify({ ...claims, sub: 'usr_other' })).toString('base64url');
    const malformed = [`${token}.more`, `${Buffer.from('null').toString('base64url')}..`, 'nonsense', ''];
    for (const invalid of [`${header}.${forged}.${signature}`, `${header}.${payload}.`, ...malformed]) {
      await assert.rejects(janua.verifyAccessToken(invalid, ANY_CLIENT), { code: 'invalid_token', status: 401 });
    }
    await assert.rejects(janua.verifyAccessToken(token, { ...ANY_CLIENT, audience: 'another' }), { code: 'invalid_token' });
    await assert.rejects(server.verifyAccessToken(token, ANY_CLIENT), { code: 'invalid_token' }, 'a token of another tenant');
  });
}

test('access tokens are verified with older keys while the server is unavailable', async (context) => {
  let isAvailable = true;
  const interruptedFetch = (url, init) => (isAvailable ? fetch(url, init) : Promise.reject(new TypeError('no route')));
  const janua = new JanuaClient({ baseUrl, apiKey: process.env.JANUA_SECRET_KEY, fetch: interruptedFetch, maxRetries: 0 });
  const { user, session } = await janua.auth.register({ email: newEmail(), password });
  isAvailable = false;
  await assert.rejects(janua.verifyAccessToken(session.accessToken, ANY_CLIENT), { code: 'connection_failed' });
  isAvailable = true;
  await janua.verifyAccessToken(session.accessToken, ANY_CLIENT);
  isAvailable = false;
  context.mock.timers.enable({ apis: ['Date'], now: Date.now() + 700_000 });
  assert.equal((await janua.verifyAccessToken(session.accessToken, ANY_CLIENT)).sub, user.id);
});

test('the token of a restricted session is accepted only on request', async () => {
  const algorithm = { name: 'ECDSA', namedCurve: 'P-256', hash: 'SHA-256' };
  const { publicKey, privateKey } = await crypto.subtle.generateKey(algorithm, true, ['sign', 'verify']);
  const keys = [{ ...(await crypto.subtle.exportKey('jwk', publicKey)), kid: 'key', alg: 'ES256' }];
  const [audience, aud] = ['https://api.example', 'urn:janua:restricted:https://api.example'];
  const parts = [{ kid: 'key' }, { sub: 'usr_guest', aud, exp: Date.now(), restricted: true }];
  const content = parts.map((part) => Buffer.from(JSON.stringify(part)).toString('base64url')).join('.');
  const signature = Buffer.from(await crypto.subtle.sign(algorithm, privateKey, Buffer.from(content)));
  const token = `${content}.${signature.toString('base64url')}`;
  const janua = new JanuaClient({ baseUrl, fetch: async () => Response.json({ keys }) });
  const verify = (expected) => janua.verifyAccessToken(token, { ...ANY_CLIENT, ...expected });
  for (const expected of [{}, { audience }, { audience: aud }]) {
    await assert.rejects(verify(expected), { code: 'invalid_token', message: /restricted/ });
    assert.equal((await verify({ ...expected, allowRestricted: true })).restricted, true);
  }
  await assert.rejects(verify({ audience: 'https://other.example', allowRestricted: true }), /audience/);
});

test('a token with a critical extension is rejected', async () => {
  const header = Buffer.from(JSON.stringify({ kid: 'key', crit: ['b64'], b64: true })).toString('base64url');
  await assert.rejects(server.verifyAccessToken(`${header}.e30.AAAA`, ANY_CLIENT), { code: 'invalid_token', message: /critical/ });
});

test('a received webhook is verified', async () => {
  const received = [];
  const receiver = http.createServer(async (request, response) => {
    let payload = '';
    for await (const chunk of request) payload += chunk;
    received.push({ payload, headers: request.headers });
    response.end();
  });
  await once(receiver.listen(0, '127.0.0.1'), 'listening');
  const url = `http://127.0.0.1:${receiver.address().port}/webhooks`;

  for (const secret of [undefined, 'whsec_a-secret-that-is-not-base64', 'plain-secret-of-our-own-choice']) {
    const webhook = await server.webhooks.create({ url, events: ['user.created'], secret });
    await server.webhooks.test(webhook.id);
    const { payload, headers } = received.pop();
    const event = await verifyWebhook(payload, headers, secret ?? webhook.secret);
    assert.equal(event.id, headers['webhook-id']);
    await verifyWebhook(payload, new Headers(headers), secret ?? webhook.secret);

    const capitalized = Object.entries(headers).map(([name, value]) => [name.toUpperCase(), value]);
    const lists = Object.fromEntries(capitalized.map(([name, value]) => [name, [value]]));
    const rotated = new Headers([...capitalized, ['Webhook-Signature', 'v1,b2xk']]);
    for (const form of [
      Object.fromEntries(capitalized),
      new Map(capitalized),
      capitalized,
      capitalized.flat(),
      lists,
      rotated,
    ]) {
      await verifyWebhook(payload, form, secret ?? webhook.secret);
    }
    const bytes = new TextEncoder().encode(payload);
    for (const form of [Buffer.from(payload), bytes, bytes.buffer, new Blob([bytes]), new Response(bytes).body]) {
      await verifyWebhook(form, headers, secret ?? webhook.secret);
    }
    await assert.rejects(verifyWebhook(event, headers, secret ?? webhook.secret), /exactly as received/);
    await assert.rejects(verifyWebhook(payload, {}, secret ?? webhook.secret), /is missing/);
    await assert.rejects(verifyWebhook(payload, headers, ''), TypeError);

    const failure = { code: 'webhook_verification_failed' };
    await assert.rejects(verifyWebhook(`${payload} `, headers, secret ?? webhook.secret), failure);
    await assert.rejects(verifyWebhook(payload, headers, 'another-secret'), failure);
    await assert.rejects(verifyWebhook(payload, {}, secret ?? webhook.secret), failure);
    const malformed = { ...headers, 'webhook-signature': 'v1,not base64 v1,?' };
    await assert.rejects(verifyWebhook(payload, malformed, secret ?? webhook.secret), failure);
    await assert.rejects(verifyWebhook(payload, headers, secret ?? webhook.secret, -1), failure);
    await server.webhooks.delete(webhook.id);
  }
  receiver.close();
});

test('a token of the OpenID provider is verified for its resource server', async () => {
  const { id, secretKey } = await createTenant();
  const janua = new JanuaClient({ baseUrl, apiKey: secretKey });
  const [audience, claims] = ['https://api.example', [{ name: 'tier', value: '1 + 1' }]];
  await janua.resourceServers.create({ name: 'API', identifier: audience, claims });
  const { clientId, secret } = await janua.clients.create({
    name: 'Job',
    grantTypes: ['client_credentials'],
    resources: [{ identifier: audience }],
    audienceIncludesClient: true,
  });
  const provider = `${baseUrl}/tenants/${id}`;
  const { issuer } = await (await fetch(`${provider}/.well-known/openid-configuration`)).json();
  const body = new URLSearchParams({ grant_type: 'client_credentials', client_id: clientId, client_secret: secret });
  const issue = async (headers) =>
    (await (await fetch(`${provider}/oauth/token`, { method: 'POST', body, headers })).json()).access_token;
  const token = await issue();
  const verified = await janua.verifyOAuthToken(token, { issuer, audience });
  assert.deepEqual([verified.client_id, verified.tier], [clientId, 2]);
  for (const accessTokenAlgorithm of ['ES256', 'RS256']) {
    await janua.clients.update(clientId, { accessTokenAlgorithm });
    const signed = await issue();
    assert.equal(JSON.parse(Buffer.from(signed.split('.')[0], 'base64url')).alg, accessTokenAlgorithm);
    await janua.verifyOAuthToken(signed, { issuer, audience });
  }

  await janua.clients.update(clientId, { accessTokenType: 'JWT' });
  await janua.verifyOAuthToken(await issue(), { issuer, audience });
  await assert.rejects(janua.verifyAccessToken(await issue(), ANY_CLIENT), { status: 401 });

  const { user, session } = await janua.auth.register({ email: newEmail(), password });
  assert.deepEqual(await janua.claims.preview({ userId: user.id, claims }), { claims: { tier: 2 }, errors: [] });
  const { publicKey, privateKey } = generateKeyPairSync('ed25519');
  const proof = [
    { typ: 'dpop+jwt', alg: 'EdDSA', jwk: publicKey.export({ format: 'jwk' }) },
    { jti: id, htm: 'POST', htu: `${issuer}/oauth/token`, iat: verified.iat },
  ].map((part) => Buffer.from(JSON.stringify(part)).toString('base64url'));
  proof.push(sign(null, Buffer.from(proof.join('.')), privateKey).toString('base64url'));
  for (const [invalid, changes, message] of [
    [token, { audience: 'https://api' }, /audience/],
    [token, { issuer: `https://other.example/tenants/${id}` }, /issuer/],
    [session.accessToken, {}, /key of the access token is unknown/],
    [await issue({ DPoP: proof.join('.') }), {}, /DPoP/],
  ]) {
    await assert.rejects(janua.verifyOAuthToken(invalid, { issuer, audience, ...changes }), { status: 401, message });
  }
  await assert.rejects(janua.verifyOAuthToken(token, { issuer }), TypeError);
  await assert.rejects(janua.verifyAccessToken(token, ANY_CLIENT), /verifyOAuthToken/);

  const realm = { publicUrl: `https://realm-${process.pid}.example.com`, issuerPath: '/auth/realms/shop' };
  await operator.admin.tenants.update(id, realm);
  const ofRealm = await janua.verifyOAuthToken(await issue(), { issuer: realm.publicUrl + realm.issuerPath, audience });
  assert.equal(ofRealm.azp, clientId);
});
