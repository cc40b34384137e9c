/** Proxies, lost responses, wrong clocks and servers that hang. */
import assert from 'node:assert/strict';
import test from 'node:test';
import { setTimeout as sleep } from 'node:timers/promises';

import { JanuaClient, JanuaError, memoryStorage } from '@janua/sdk';

import { ANY_CLIENT, baseUrl, createTenant, newEmail, operator, password, server, signUp } from './support/node.js';
import { startProxy } from './support/proxy.js';

test('the response of a proxy is an error, and the session stays', async (context) => {
  const storage = memoryStorage();
  const { user } = await signUp({ storage });
  const { accessToken, refreshToken } = storage.get();
  const typed = (type, body) => ({ status: 200, headers: { 'Content-Type': type }, body });
  const redirects = [301, 302, 307, 308].map((status) => ({ status, headers: { Location: `${baseUrl}/health/live` } }));
  const pages = [typed('text/html', '<h1>Sign in to the network</h1>'), typed('text/plain', 'OK'), { status: 200 }];
  const json = [{ message: 'Blocked' }, null, undefined].map((body) => typed('application/json', body));
  const rejections = [
    { status: 401, body: { error: 'Unauthorized' } },
    { status: 403, body: null },
  ];
  let response;
  const proxy = await startProxy(() => response);
  context.after(proxy.close);
  const janua = new JanuaClient({ baseUrl: proxy.url, storage });
  for (response of [...redirects, ...pages, ...json, ...rejections]) {
    const code = response.status < 400 ? 'unexpected_response' : `http_${response.status}`;
    await assert.rejects(janua.users.delete(user.id), { name: 'JanuaError', code });
    await assert.rejects(janua.auth.login({ email: user.email, password }), { code });
    await assert.rejects(janua.session.refresh(storage.get()), { code });
    assert.deepEqual([storage.get().accessToken, storage.get().refreshToken], [accessToken, refreshToken]);
  }
  for (response of [pages[0], redirects[3], rejections[0]]) {
    await assert.rejects(janua.sessions.watch(), JanuaError);
    await assert.rejects(janua.audit.export().next(), JanuaError);
  }
  assert.equal((await new JanuaClient({ baseUrl, storage }).users.me.get()).id, user.id);
});

test('a session survives a storage that has failed, and a thief is still detected', async () => {
  const { publishableKey: apiKey } = await createTenant({ tokens: { accessTtl: 10 } });
  const kept = memoryStorage();
  const { user } = await signUp({ apiKey, storage: kept });
  const stolen = kept.get();
  const set = (session) => (session.refreshKey ? kept.set(session) : Promise.reject(new Error('The disk is full')));
  const failing = new JanuaClient({ baseUrl, storage: { get: kept.get, set } });
  await assert.rejects(failing.session.refresh(stolen), { message: 'The disk is full' });
  // For 10 seconds, any key receives the same successor. The new access token expires too.
  await sleep(11_000);
  const janua = new JanuaClient({ baseUrl, storage: kept });
  assert.equal((await janua.users.me.get()).id, user.id);
  await janua.session.refresh(kept.get());
  await assert.rejects(janua.auth.refresh({ refreshToken: stolen.refreshToken }), { code: 'token_used' });
  await assert.rejects(janua.users.me.get(), { status: 401 });
});

test('accessToken returns a valid token with any clock, and refreshes only when necessary', async (context) => {
  const { publishableKey: apiKey } = await createTenant({ tokens: { accessTtl: 10 } });
  const [behind, setBack, lasting] = [memoryStorage(), memoryStorage(), memoryStorage()];
  await signUp({ apiKey, storage: behind });
  const { janua: running } = await signUp({ apiKey, storage: setBack });
  await signUp({ storage: lasting });
  // The access tokens expire.
  await sleep(11_000);
  const now = Date.now;
  const clock = context.mock.method(Date, 'now', () => now() - 300_000);
  for (const janua of [new JanuaClient({ baseUrl, storage: behind }), running]) {
    await janua.withToken(await janua.session.accessToken()).users.me.get();
  }
  clock.mock.mockImplementation(() => now() + 86_400_000);
  const { accessToken } = lasting.get();
  assert.equal(await new JanuaClient({ baseUrl, storage: lasting }).session.accessToken(), accessToken);
});

test('a token whose signing key is no longer published causes one refresh', async () => {
  const tenant = await createTenant();
  const paths = [];
  const recordingFetch = (url, init) => (paths.push(new URL(url).pathname), fetch(url, init));
  const { janua } = await signUp({ apiKey: tenant.publishableKey, fetch: recordingFetch });
  await operator.admin.tenants.revokeSigningKeys(tenant.id);
  await janua.users.me.get();
  assert.deepEqual(paths.slice(1), ['/users/me', '/auth/refresh', '/users/me']);
});

/** Returns a tenant whose client counts its requests for keys, and can lose them. */
async function verifier() {
  const { id, secretKey } = await createTenant();
  const result = { id, loads: 0, hangs: false };
  const keysFetch = (url, init) => {
    result.loads += url.endsWith('jwks.json');
    if (!result.hangs) return fetch(url, init);
    return new Promise((_, reject) => init.signal.addEventListener('abort', reject));
  };
  const janua = new JanuaClient({ baseUrl, apiKey: secretKey, fetch: keysFetch });
  const newToken = async () => (await janua.auth.register({ email: newEmail(), password })).session.accessToken;
  return Object.assign(result, { janua, newToken });
}

test('old keys are used while the server hangs, and replaced when it responds', async (context) => {
  const [hanging, responding] = [await verifier(), await verifier()];
  const [token, revoked] = [await hanging.newToken(), await responding.newToken()];
  await hanging.janua.verifyAccessToken(token, ANY_CLIENT);
  await responding.janua.verifyAccessToken(revoked, ANY_CLIENT);
  await operator.admin.tenants.revokeSigningKeys(responding.id);
  hanging.hangs = true;
  context.mock.timers.enable({ apis: ['Date'], now: Date.now() + 700_000 });
  const start = performance.now();
  for (let count = 0; count < 20; count++) await hanging.janua.verifyAccessToken(token, ANY_CLIENT);
  assert.ok(performance.now() - start < 4000);
  assert.equal(hanging.loads, 2);
  while (await responding.janua.verifyAccessToken(revoked, ANY_CLIENT).catch(() => false)) await sleep(50);
});

test('forged tokens fail at once, share one request, and delay no rotation', async () => {
  const keys = await verifier();
  await keys.janua.verifyAccessToken(await keys.newToken(), ANY_CLIENT);
  const forged = (kid) => `${Buffer.from(JSON.stringify({ kid })).toString('base64url')}.e30.AAAA`;
  const flood = Array.from({ length: 500 }, (_, index) => keys.janua.verifyAccessToken(forged(`key ${index}`), ANY_CLIENT));
  await Promise.all(flood.map((one) => assert.rejects(one, { code: 'invalid_token' })));
  await assert.rejects(keys.janua.verifyAccessToken(forged('later'), ANY_CLIENT), { code: 'invalid_token' });
  assert.equal(keys.loads, 2);
  for (const loads of [3, 4]) {
    await operator.admin.tenants.rotateSigningKey(keys.id);
    await keys.janua.verifyAccessToken(await keys.newToken(), ANY_CLIENT);
    assert.equal(keys.loads, loads);
  }
});

test('an empty token does not act as the server', () => {
  for (const token of ['', undefined, 'a\nb']) assert.throws(() => server.withToken(token), { code: 'invalid_token' });
});
