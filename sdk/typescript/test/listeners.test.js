import assert from 'node:assert/strict';
import test from 'node:test';

import { JanuaClient, memoryStorage } from '@janua/sdk';

import { baseUrl, newEmail, password, server, signUp } from './support/node.js';

test('a listener receives each change once, until it is removed', async (context) => {
  const logged = context.mock.method(console, 'error', () => {});
  const janua = new JanuaClient({ baseUrl, storage: memoryStorage() });
  const received = [];
  janua.session.onChange(() => assert.fail('The listener has a fault'));
  const unsubscribe = janua.session.onChange((session) => received.push(session?.accessToken));
  const account = { email: newEmail(), password };
  const { session } = await janua.auth.register(account);
  const refreshed = await janua.session.refresh(session);
  const switched = await janua.organizations.switch((await janua.organizations.create({ name: 'Acme' })).id);
  await janua.auth.logout();
  await janua.session.set(undefined);
  unsubscribe();
  await janua.auth.login(account);
  assert.deepEqual(received, [session.accessToken, refreshed.accessToken, switched.accessToken, undefined]);
  assert.equal(logged.mock.callCount(), 5);
});

test('with watchSession, a listener receives a revocation without a request of the application', async () => {
  let connected;
  const isConnected = new Promise((resolve) => (connected = resolve));
  const reportingFetch = (url, init) => fetch(url, init).finally(() => url.endsWith('/stream') && connected());
  const { janua, user } = await signUp({ watchSession: true, fetch: reportingFetch });
  const change = new Promise((resolve) => janua.session.onChange(resolve));
  await isConnected;
  await server.users.revokeSessions(user.id);
  assert.equal(await change, undefined);
});
