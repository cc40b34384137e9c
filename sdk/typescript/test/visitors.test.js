import assert from 'node:assert/strict';
import { AsyncLocalStorage } from 'node:async_hooks';
import test from 'node:test';

import { JanuaClient, memoryStorage } from '@janua/sdk';

import { ANY_CLIENT, baseUrl, createTenant, operator, signUp } from './support/node.js';

const request = new AsyncLocalStorage();

/** Reads and writes the cookie of the current request. */
const storage = {
  get: () => request.getStore().session,
  set: (session) => void (request.getStore().session = session),
};

/** Returns a visitor whose access token is about to expire. */
async function visitor(options) {
  const { janua, user } = await signUp(options);
  return { user, session: { ...(await janua.session.get()), expiresAt: new Date(0).toISOString() } };
}

test('visitors who refresh at the same time keep their own sessions', async () => {
  const janua = new JanuaClient({ baseUrl, storage });
  const visitors = [await visitor(), await visitor()];
  // The first visitor has two requests with the same cookie.
  const requests = [...visitors, visitors[0]].map((one) => ({ ...one, before: one.session }));
  const handle = async () => janua.withToken(await janua.session.accessToken()).users.me.get();
  const profiles = await Promise.all(requests.map((one) => request.run(one, handle)));

  for (const [index, { user, session, before }] of requests.entries()) {
    assert.equal(profiles[index].id, user.id);
    assert.notEqual(session.refreshToken, before.refreshToken);
    assert.equal((await janua.verifyAccessToken(session.accessToken, ANY_CLIENT)).sub, user.id);
  }
});

test('a request is not repeated as a user who has signed in meanwhile', async () => {
  const [first, second] = [await visitor(), await visitor()];
  const shared = memoryStorage(first.session);
  await new JanuaClient({ baseUrl, storage: memoryStorage(first.session) }).auth.logout();
  const interruptedFetch = (url, init) => {
    shared.set(second.session);
    return fetch(url, init);
  };
  const janua = new JanuaClient({ baseUrl, storage: shared, fetch: interruptedFetch });
  await assert.rejects(janua.users.me.get(), { code: 'session_expired' });
  assert.deepEqual(await janua.session.get(), second.session);
});

test('a switch of the organization does not change the session of another user', async () => {
  const other = await visitor();
  const shared = memoryStorage();
  const interruptedFetch = (url, init) => {
    if (url.endsWith('/switch')) shared.set(other.session);
    return fetch(url, init);
  };
  const { janua } = await signUp({ storage: shared, fetch: interruptedFetch });
  await janua.organizations.switch((await janua.organizations.create({ name: 'Acme' })).id);
  assert.deepEqual(await janua.session.get(), other.session);
});

test('the cookie of a visitor does not select the keys that verify tokens', async () => {
  const stranger = await visitor({ apiKey: (await createTenant()).publishableKey });
  const janua = new JanuaClient({ baseUrl, storage });
  const verified = request.run(stranger, () => janua.verifyAccessToken(stranger.session.accessToken, ANY_CLIENT));
  await assert.rejects(verified, { code: 'invalid_token' });
});

test('a session continues after the signing keys were revoked', async () => {
  const tenant = await createTenant();
  const { janua, user } = await signUp({ apiKey: tenant.publishableKey });
  const { accessToken } = await janua.session.get();
  await operator.admin.tenants.revokeSigningKeys(tenant.id);
  await assert.rejects(janua.withToken(accessToken).users.me.get(), { code: 'invalid_token' });
  assert.equal((await janua.users.me.get()).id, user.id);
});
