/** The middleware with a rejected key, unreadable cookies and hanging nodes. */
import assert from 'node:assert/strict';
import { once } from 'node:events';
import test, { after } from 'node:test';
import { setTimeout as sleep } from 'node:timers/promises';
import { crc32 } from 'node:zlib';

import { createAuth } from '@janua/sdk/server';
import { startDevServer } from '@janua/sdk/testing';

import { behindGuard } from './support/guards.js';

let handler;
const devServer = await startDevServer({ fetch: (request) => handler(request) });
after(() => devServer.stop());

/** Replaces the application by one with other options. */
function deploy(options) {
  const { JANUA_APP_KEY: apiKey, JANUA_COOKIE_SECRET: cookieSecret } = devServer.env;
  const auth = createAuth({ baseUrl: devServer.url, appUrl: devServer.appUrl, apiKey, cookieSecret, ...options });
  handler = auth.middleware(behindGuard(['content:write']));
}

const statusOf = async (path, headers) => (await handler(new Request(devServer.appUrl + path, { headers }))).status;

test('a rejected key admits nobody and loses no session', async (context) => {
  const log = context.mock.method(console, 'error', () => {});
  const wrong = { apiKey: `jsk_${'0'.repeat(64)}` };
  deploy();
  const user = await devServer.signIn({ role: 'owner' });
  const post = async (path) => (await user.fetch(path, { method: 'POST', redirect: 'manual' })).status;
  deploy(wrong);
  assert.equal(await post('/'), 401);
  assert.match(log.mock.calls[0].arguments[0], /JANUA_APP_KEY/);
  assert.equal(await statusOf('/auth/login'), 503);
  const kept = user.headers;
  assert.equal(await post('/auth/logout'), 503);
  deploy();
  assert.equal(await statusOf('/', kept), 200);
  assert.equal(await post('/auth/logout'), 303);
  deploy();
  assert.equal(await statusOf('/', kept), 401);
});

test('a rejected key is not reported as an invalid access key', async (context) => {
  const log = context.mock.method(console, 'error', () => {});
  const key = `jak_1_${'a'.repeat(43)}`;
  const headers = { Authorization: `Bearer ${key}${crc32(key).toString(16).padStart(8, '0')}` };
  deploy();
  assert.equal(await statusOf('/', headers), 401);
  deploy({ apiKey: `jsk_${'0'.repeat(64)}` });
  assert.equal(await statusOf('/', headers), 503);
  assert.match(log.mock.calls[0].arguments[0], /JANUA_APP_KEY/);
});

test('only the last cookies of a request count', async () => {
  deploy({ cookieName: 'app' });
  const forged = Array.from({ length: 400 }, (_, number) => `app.session-${number}=AA; `).join('');
  const Cookie = forged + (await devServer.signIn({ role: 'owner' })).headers.Cookie;
  const response = await handler(new Request(devServer.appUrl, { headers: { Cookie } }));
  assert.equal(response.status, 200);
  assert.ok(response.headers.getSetCookie().length <= 16);
});

test('a login deletes an unreadable logout', async () => {
  deploy({ cookieName: 'app' });
  const headers = { Cookie: 'app.logout-12345678=AA' };
  const response = await handler(new Request(`${devServer.appUrl}/auth/login`, { headers }));
  assert.equal(response.status, 303);
  assert.match(response.headers.getSetCookie().join(), /logout-12345678=;/);
});

test('a guard tells a user without an organization to choose one', async () => {
  deploy();
  const response = await (await devServer.signIn()).fetch('/', { method: 'POST' });
  assert.equal(response.status, 403);
  assert.match(await response.text(), /Choose an organization/);
});

test('the other nodes share a short time after a timeout', { timeout: 30_000 }, async (context) => {
  context.mock.method(console, 'error', () => {});
  const loginWith = (respond) => {
    const fetch = async (url, init) => (url.includes('//a/') ? new Response(null, { status: 504 }) : respond(init));
    deploy({ baseUrl: [...'abcd'].map((host) => `http://${host}`), timeout: 60_000, fetch });
    return statusOf('/auth/login');
  };
  assert.equal(await loginWith(() => sleep(800, Response.json({ success: true, data: { id: 'tenant' } }))), 303);
  assert.equal(await loginWith(({ signal }) => once(signal, 'abort').then(() => signal.throwIfAborted())), 503);
});
