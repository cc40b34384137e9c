import assert from 'node:assert/strict';
import test from 'node:test';
import { setTimeout as sleep } from 'node:timers/promises';

import { JanuaClient, memoryStorage } from '@janua/sdk';

import { ANY_CLIENT, baseUrl, createTenant, newEmail, operator, password, server, signUp } from './support/node.js';
import { startProxy } from './support/proxy.js';

test('after a login, the client sends its requests for the user', async () => {
  const { janua, user } = await signUp();
  assert.equal((await janua.users.me.get()).id, user.id);
  await janua.auth.logout();
  assert.equal(await janua.session.get(), undefined);
  await assert.rejects(janua.users.me.get(), { code: 'authentication_required' });
  await janua.auth.login({ email: user.email, password });
  assert.equal((await janua.users.me.get()).id, user.id);
});

test('50 parallel requests with an expired access token cause one refresh', async () => {
  const { publishableKey } = await createTenant({ tokens: { accessTtl: 10 } });
  const refreshes = [];
  const countingFetch = (url, init) => {
    if (url.endsWith('/auth/refresh')) refreshes.push(url);
    return fetch(url, init);
  };
  const { janua, user } = await signUp({ apiKey: publishableKey, fetch: countingFetch });
  const expired = await janua.session.get();
  await sleep(Date.parse(expired.expiresAt) - Date.now() + 1000);

  const profiles = await Promise.all(Array.from({ length: 50 }, () => janua.users.me.get()));
  assert.ok(profiles.every(({ id }) => id === user.id));
  assert.equal(refreshes.length, 1);
  assert.notEqual(await janua.session.accessToken(), expired.accessToken);
});

test('a revoked session is removed from the client', async () => {
  const { janua, user } = await signUp();
  await server.users.revokeSessions(user.id);
  await assert.rejects(janua.users.me.get(), { status: 401 });
  assert.equal(await janua.session.get(), undefined);
});

test('a reset ends the session and the password', async () => {
  const { janua, user } = await signUp();
  assert.equal((await server.users.reset(user.id)).hasPassword, false);
  await assert.rejects(janua.users.me.get(), { status: 401 });
});

test('a verification link needs the password, or the session even if its access token has expired', async () => {
  const { publishableKey: apiKey } = await createTenant({ tokens: { accessTtl: 10 } });
  const tokenOf = async ({ email }) => {
    const mail = (await operator.admin.outbox({ limit: 100 })).mails.find(({ to }) => to === email);
    return mail ? new URL(mail.links[0]).searchParams.get('token') : tokenOf({ email });
  };
  const [ada, bob] = [await signUp({ apiKey }), await signUp({ apiKey })];
  const { auth } = new JanuaClient({ baseUrl, apiKey, storage: memoryStorage() });
  const token = await tokenOf(ada.user);
  await assert.rejects(auth.verifyEmail({ token }), { code: 'authentication_required' });
  await auth.verifyEmail({ token, password });

  await sleep(Date.parse((await bob.janua.session.get()).expiresAt) - Date.now() + 1000);
  await bob.janua.auth.verifyEmail({ token: await tokenOf(bob.user) });
  for (const { janua } of [ada, bob]) assert.equal((await janua.users.me.get()).emailVerified, true);
});

test('a client with a secret key keeps no session', async () => {
  const { user, session } = await server.auth.register({ email: newEmail(), password });
  assert.equal(await server.session.get(), undefined);
  assert.equal((await server.withToken(session.accessToken).users.me.get()).id, user.id);
  assert.equal((await server.users.get(user.id)).email, user.email);
});

test('a client from withToken has none of the rights of the secret key', async () => {
  const [ada, bob] = [await signUp(), await signUp()];
  const { users } = server.withToken(await ada.janua.session.accessToken());
  await assert.rejects(users.update(bob.user.id, { firstName: 'Eve' }), { code: 'insufficient_permissions' });
  assert.equal((await users.me.update({ firstName: 'Ada' })).firstName, 'Ada');
});

test('a switch of the organization changes the access token', async () => {
  const { janua } = await signUp();
  const first = await janua.organizations.create({ name: 'First' });
  await janua.organizations.create({ name: 'Second' });
  await janua.organizations.switch(first.id);
  const claims = await janua.verifyAccessToken(await janua.session.accessToken(), ANY_CLIENT);
  assert.equal(claims.org, first.id);
  assert.ok(claims.permissions.includes('billing:read'));
  const { refreshToken } = await janua.session.get();
  assert.ok(refreshToken);
});

test('a session continues in another client with the same storage', async () => {
  const storage = memoryStorage();
  const { user } = await signUp({ storage });
  const other = new JanuaClient({ baseUrl, storage });
  assert.equal((await other.users.me.get()).id, user.id);
});

test('a stored session of another tenant does not prevent a login', async () => {
  const storage = memoryStorage();
  await signUp({ storage });
  const { publishableKey } = await createTenant();
  const { janua, user } = await signUp({ storage, apiKey: publishableKey });
  assert.equal((await janua.users.me.get()).id, user.id);
});

test('a refresh does not undo a login or logout that happens meanwhile', async () => {
  for (const next of [undefined, { accessToken: 'other', refreshToken: 'rt_other' }]) {
    const storage = memoryStorage();
    const interruptedFetch = (url, init) => {
      if (url.endsWith('/auth/refresh')) storage.set(next);
      return fetch(url, init);
    };
    const { janua } = await signUp({ storage, fetch: interruptedFetch });
    await janua.session.refresh(await janua.session.get());
    assert.deepEqual(await janua.session.get(), next);
  }
});

test('a refresh whose response was lost succeeds after the grace period, also in a new client', async () => {
  const storage = memoryStorage();
  const { user } = await signUp({ storage });
  const keys = [];
  const clientThat = (losesResponses) =>
    new JanuaClient({
      baseUrl,
      storage,
      maxRetries: 0,
      fetch: async (url, init) => {
        keys.push(init.headers.get('Idempotency-Key'));
        assert.equal(storage.get().refreshKey, keys.at(-1));
        const response = await fetch(url, init);
        if (losesResponses) throw new TypeError('fetch failed');
        return response;
      },
    });
  await assert.rejects(clientThat(true).session.refresh(storage.get()), { code: 'connection_failed' });
  // For 10 seconds, any key receives the same successor.
  await sleep(10_500);
  await clientThat(false).session.refresh(storage.get());
  assert.equal(storage.get().refreshKey, undefined);
  await clientThat(false).session.refresh(storage.get());

  assert.equal(keys[1], keys[0]);
  assert.notEqual(keys[2], keys[0]);
  assert.equal((await new JanuaClient({ baseUrl, storage }).users.me.get()).id, user.id);
});

test('a watcher continues after an interruption, and receives the end of its session', async (t) => {
  const proxy = await startProxy(() => undefined);
  t.after(proxy.close);
  let connected;
  const nextStream = () => new Promise((resolve) => (connected = resolve));
  const reportingFetch = async (url, init) => {
    const response = await fetch(url, init);
    if (url.endsWith('/stream')) connected();
    return response;
  };
  const { janua } = await signUp({ baseUrl: proxy.url, fetch: reportingFetch });
  const session = await janua.session.get();
  const end = janua.sessions.watch();
  await nextStream();
  proxy.breakConnections();
  await nextStream();
  await new JanuaClient({ baseUrl, storage: memoryStorage(session) }).auth.logout();
  assert.deepEqual(await end, { reason: 'logout' });
  assert.equal(await janua.session.get(), undefined);
});

test('a watcher of a session that has ended before returns at once', async () => {
  const { janua, user } = await signUp();
  await server.users.revokeSessions(user.id);
  assert.deepEqual(await janua.sessions.watch(), { reason: 'unknown' });
  await assert.rejects(janua.sessions.watch(), { code: 'authentication_required' });
});
