/** `@janua/sdk/server` without a framework. `applications/attacks.test.js` attacks it with one. */
import assert from 'node:assert/strict';
import test from 'node:test';
import { setTimeout as sleep } from 'node:timers/promises';
import { inspect } from 'node:util';

import { januaMiddleware, requireAuth } from '@janua/sdk/express';
import { createAuth } from '@janua/sdk/server';

import { Agent } from './support/agent.js';
import { until } from './support/applications.js';
import { behindGuard, statusOfGuard } from './support/guards.js';
import { ANY_CLIENT, baseUrl, createTenant, operator } from './support/node.js';

const DAY = 86_400_000;
const appUrl = 'https://app.example.com';
const tenant = await createTenant({ redirectUrls: [`${appUrl}/auth/callback`] });
const settings = { baseUrl, apiKey: tenant.secretKey, appUrl, cookieSecret: 'x'.repeat(32) };

/** Returns an application whose pages allow shared caches, and an agent who is signed in there. */
async function signedIn(options) {
  const auth = createAuth({ ...settings, ...options });
  const headers = { 'Cache-Control': 'public, max-age=60' };
  const handler = auth.middleware(behindGuard([], (visitor) => Response.json(visitor, { headers })));
  const agent = new Agent((request) => (request.url.startsWith(appUrl) ? handler(request) : fetch(request)));
  await agent.signIn(appUrl);
  return { auth, agent, open: (init) => agent.request(`${appUrl}/dashboard`, init) };
}

test('a revocation applies at the next check', async (context) => {
  const { auth, open } = await signedIn();
  const { user } = JSON.parse((await open()).text);
  await auth.client.users.revokeSessions(user.id);
  assert.equal((await open()).status, 200);
  context.mock.timers.enable({ apis: ['Date'], now: Date.now() + 60_000 });
  assert.equal((await open()).status, 303);
});

/** Signs in an admin of a new organization. `visit` always presents the cookie of that login. */
async function signedInAdmin(options) {
  const { auth, agent, open } = await signedIn(options);
  const userId = JSON.parse((await open()).text).user.id;
  const { organizations } = auth.client;
  const { id, name, slug } = await organizations.create({ name: 'Acme' });
  await organizations.members.add(id, { userId, role: 'admin' });
  await agent.signIn(appUrl);
  const headers = new Headers({ Cookie: [...agent.cookies].map((pair) => pair.join('=')).join('; ') });
  const visit = (clientAddress) => auth.authenticate(headers, { clientAddress });
  const { features, ...names } = (await visit()).organization;
  assert.deepEqual(names, { id, name, slug });
  return { auth, agent, open, headers, visit, organizations, id, userId };
}

test('a demoted or removed member keeps a right at most for the check interval', async (context) => {
  const { agent, visit, organizations, id, userId } = await signedInAdmin();
  await organizations.members.updateRole(id, userId, { role: 'viewer' });
  const admin = await visit();
  assert.ok(admin.has('members:write'));
  context.mock.timers.enable({ apis: ['Date'], now: Date.now() + 60_000 });
  const viewer = await visit();
  assert.deepEqual(viewer.claims.roles, ['viewer']);
  assert.doesNotMatch(viewer.headers.get('Set-Cookie'), /\.refresh-/);
  assert.equal(await statusOfGuard(viewer, 'members:write'), 403);

  await organizations.members.remove(id, userId);
  context.mock.timers.tick(60_000);
  const { user, organization, claims } = await visit();
  assert.deepEqual([user.id, organization, claims.org], [userId, undefined, undefined]);
  assert.deepEqual(JSON.parse((await agent.request(`${appUrl}/auth/session`)).text).permissions, []);
});

test('a request does not rely on a check that has started before a change', async () => {
  let delay;
  const slowFetch = (url, init) => fetch(url, init).finally(() => delay?.());
  const { visit, organizations, id, userId } = await signedInAdmin({ checkInterval: 0, fetch: slowFetch });
  let later;
  delay = async () => {
    delay = undefined;
    await organizations.members.remove(id, userId);
    later = visit();
    await sleep(50);
  };
  assert.deepEqual([(await visit()).claims.org, (await later).claims.org], [id, undefined]);
});

test("a check judges the visitor's IP address, and a page of Next.js keeps the result of its proxy", async () => {
  const { auth, headers, visit, organizations, id } = await signedInAdmin({ checkInterval: 0 });
  await organizations.update(id, { settings: { allowedIpRanges: ['203.0.113.0/24'] } });
  const [inside, outside] = await Promise.all([visit('203.0.113.7'), visit('198.51.100.7')]);
  assert.deepEqual([inside.organization.id, outside.organization], [id, undefined]);
  const mayRead = async (visitor) =>
    (await statusOfGuard(visitor, 'members:read', { organizationId: id, resourceId: 'a' })) === 200;
  assert.deepEqual([await mayRead(inside), await mayRead(outside)], [true, false]);

  const next = () => Object.assign(new Response(null, { headers: { 'x-middleware-next': '1' } }), { cookies: {} });
  const proxy = auth.middleware(next, () => ({ clientAddress: '203.0.113.7' }));
  const response = await proxy(new Request(appUrl, { headers }));
  const page = await auth.authenticate(new Headers({ Cookie: response.headers.get('x-middleware-request-cookie') }));
  assert.equal(page.organization.id, id);
  assert.doesNotMatch(response.headers.get('Set-Cookie'), /receipt/);

  // The page's own guard must not pass by the IP address of the application's server.
  await organizations.update(id, { settings: { allowedIpRanges: ['127.0.0.0/8', '::1/128'] } });
  assert.equal(await mayRead(outside), false);
  assert.deepEqual([(await visit()).organization, (await visit('127.0.0.1')).organization.id], [undefined, id]);
  const Cookie = (await proxy(new Request(appUrl, { headers }))).headers.get('x-middleware-request-cookie');
  assert.equal(await statusOfGuard(await auth.authenticate(new Headers({ Cookie })), 'members:read'), 403);

  const gateway = auth.middleware(() => new Response(null, { headers: { 'x-middleware-rewrite': '/en' } }));
  assert.equal((await gateway(new Request(appUrl, { headers }))).headers.get('x-middleware-request-cookie'), null);
});

test('the 403 of a page leads home, and the application can replace it', async () => {
  for (const [forbiddenPage, content] of [
    [undefined, /&#60;b&#62;.*href="\/">/s],
    [async ({ user }) => `<p>${user.id}`, /^<p>usr_/],
  ]) {
    const { auth, agent, open } = await signedInAdmin({ forbiddenPage });
    agent.send = auth.middleware((_, visitor) => visitor.guard('<b>'));
    const { status, headers, text } = await open();
    assert.deepEqual([status, headers.get('Content-Type')], [403, 'text/html; charset=utf-8']);
    assert.match(text, content);
    assert.equal(JSON.parse((await open({ headers: { Accept: '*/*' } })).text).error.code, 'insufficient_permissions');
  }
});

test('a copy of the cookie ends with the logout', async () => {
  const { agent } = await signedIn({ checkInterval: 0 });
  const copy = agent.copy();
  await agent.request(`${appUrl}/auth/logout`, { method: 'POST' });
  assert.equal((await copy.request(`${appUrl}/dashboard`)).status, 303);
});

test('a cookie is valid only under its own name and base path', async () => {
  const { agent } = await signedIn({ cookieName: 'shop' });
  const cookies = [...agent.cookies].map((pair) => pair.join('=')).join('; ');
  for (const [cookieName, basePath, status] of [
    ['shop', '/auth', 200],
    ['admin', '/auth', 401],
    ['shop', '/admin/auth', 401],
  ]) {
    const auth = createAuth({ ...settings, cookieName, basePath });
    const handler = auth.middleware(behindGuard([]));
    const headers = { Cookie: cookies.replaceAll('__Host-shop.', `__Host-${cookieName}.`) };
    assert.equal((await handler(new Request(appUrl, { headers }))).status, status);
  }
});

test('a browser whose login has ended starts a new one', async () => {
  const { agent } = await signedIn();
  const { status, headers } = await agent.request(`${appUrl}/auth/callback?state=used&code=code`);
  assert.deepEqual([status, headers.get('Refresh')], [400, '0; url=login']);
});

test('a check passes during an outage, but not at a rate limit', async (context) => {
  context.mock.method(console, 'error', () => {});
  let status;
  const failingFetch = async (url, init) => (status ? new Response(null, { status }) : fetch(url, init));
  const { open } = await signedIn({ checkInterval: 0, fetch: failingFetch });
  status = 502;
  assert.equal((await open()).status, 200);
  status = 429;
  assert.equal((await open()).status, 503);
});

test('the requests of a visitor leave the limit of the secret key to the application', async () => {
  const key = { name: 'App', type: 'secret', scopes: ['users:read'], rateLimit: '1/day' };
  const apiKey = (await createAuth(settings).client.apiKeys.create(key)).key;
  const { auth, agent } = await signedIn({ apiKey, checkInterval: 0 });
  const post = async (sender, route) => (await sender.request(`${appUrl}/auth/${route}`, { method: 'POST' })).status;
  for (let count = 0; count < 3; count++) assert.equal(await post(agent, 'switch?organizationId=org_none'), 404);
  for (let count = 0; count < 3; count++) {
    assert.equal(await post(agent.copy(), 'logout'), 303);
    assert.equal((await agent.copy().request(`${appUrl}/dashboard`)).status, 303);
  }
  await assert.rejects(auth.client.verifyAccessToken('eyJraWQiOiJ4In0.e30.AAAA', ANY_CLIENT), { code: 'invalid_token' });
  await auth.client.request('GET /users', {});
});

test('a visitor at a rate limit does not wait', async (context) => {
  context.mock.method(console, 'error', () => {});
  let switches = 0;
  const limitedFetch = async (url, init) =>
    url.endsWith('/switch') ? (switches++, new Response(null, { status: 429 })) : fetch(url, init);
  const { agent } = await signedIn({ fetch: limitedFetch });
  await agent.request(`${appUrl}/auth/switch?organizationId=org_none`, { method: 'POST' });
  assert.equal(switches, 1);
});

test('a session receives a valid token after the signing keys were revoked', async () => {
  const { visit, userId } = await signedInAdmin({ checkInterval: 0 });
  await operator.admin.tenants.revokeSigningKeys(tenant.id);
  assert.equal((await (await visit()).client.users.me.get()).id, userId);
});

test('parallel requests share one refresh', async (context) => {
  let refreshes = 0;
  const countingFetch = (url, init) => ((refreshes += url.endsWith('/refresh')), fetch(url, init));
  const { open } = await signedIn({ fetch: countingFetch });
  context.mock.timers.enable({ apis: ['Date'], now: Date.now() + DAY });
  const responses = await Promise.all(Array.from({ length: 10 }, () => open()));
  assert.ok(responses.every(({ status }) => status === 200));
  assert.ok(refreshes >= 1 && refreshes < 10);
});

test('a late response does not restore a replaced refresh token', async (context) => {
  const { agent, open } = await signedIn();
  context.mock.timers.enable({ apis: ['Date'], now: Date.now() + DAY });
  const late = await open();
  context.mock.timers.tick(DAY);
  await open();
  const credentials = () => agent.names('refresh').map((name) => agent.cookies.get(name));
  const newest = credentials();
  agent.store(late.cookies);
  assert.deepEqual([(await open()).status, credentials()], [200, newest]);
});

test('a response with large headers omits the rights', async () => {
  const { auth, agent, open } = await signedIn({ checkInterval: 0 });
  assert.match((await open()).cookies.join(), /rights=/);
  agent.send = auth.middleware(() => Response.redirect(`${appUrl}/${'a'.repeat(3000)}`));
  assert.deepEqual((await open()).cookies, []);
});

test('the headers of a foreign change or WebSocket have no user, and those of a foreign link do', async () => {
  const { auth, headers, userId } = await signedInAdmin();
  const withCookie = (others) => new Headers({ Cookie: headers.get('Cookie'), ...others });
  const userOf = async (source) => (await auth.authenticate(source)).user?.id;
  const Origin = 'https://blog.example.com';
  assert.equal(await userOf(withCookie({ Origin })), undefined);
  assert.equal(await userOf(new Request(appUrl, { headers: withCookie({ Origin, Upgrade: 'websocket' }) })), undefined);
  assert.equal(await userOf(withCookie({ 'Sec-Fetch-Site': 'cross-site' })), userId);
  assert.equal(await userOf(withCookie({ Origin: appUrl })), userId);
});

test('a slip in a check is an error, and the client of a visitor has no rights of the key', async () => {
  const visitor = await (await signedInAdmin()).visit();
  assert.throws(() => visitor.has('members:read', { resourceId: 'a' }), /loadPermissions/);
  for (const last of [undefined, '', ['billing:read'], { organizationId: undefined }, { resource: 'a' }]) {
    assert.throws(() => visitor.guard('members:read', last), TypeError);
  }
  await assert.rejects(visitor.client.request('GET /api-keys', {}), { status: 403 });
  assert.doesNotMatch(inspect([visitor, visitor.client], { depth: 4 }), /jsk_/);
});

test('an outage does not extend rights to another IP address', async (context) => {
  let isDown = false;
  const failingFetch = async (url, init) => (isDown ? new Response(null, { status: 502 }) : fetch(url, init));
  const { visit, id } = await signedInAdmin({ fetch: failingFetch });
  await visit('10.1.2.3');
  isDown = true;
  context.mock.timers.enable({ apis: ['Date'], now: Date.now() + 60_000 });
  assert.equal((await visit('10.1.2.3')).organization.id, id);
  assert.equal((await visit('10.2.2.3')).error.status, 502);
});

test('after a timeout, a slow response of Janua ends the short waits', async () => {
  let send = fetch;
  const { visit, userId } = await signedInAdmin({ checkInterval: 0, fetch: (url, init) => send(url, init) });
  send = async () => new Response(null, { status: 504 });
  const visitor = await visit();
  send = (url, init) => sleep(800).then(() => fetch(url, init));
  const load = () => visitor.client.users.me.get();
  await assert.rejects(load(), { code: 'connection_failed' });
  await until(async () => (await load().catch(() => {}))?.id === userId);
});

test('no cache shares a page or a cookie, and a serialized visitor has no token', async (context) => {
  const { open } = await signedIn();
  const { headers, text } = await open();
  assert.deepEqual([headers.get('Cache-Control'), headers.get('Vary')], ['public, max-age=60', 'Cookie']);
  assert.doesNotMatch(text, /eyJ|rt_\d|jsk_/);
  context.mock.timers.enable({ apis: ['Date'], now: Date.now() + 60_000 });
  assert.equal((await open()).headers.get('Cache-Control'), 'private, no-store');
});

test('a guard rejects a change from another origin', async () => {
  const { open } = await signedIn();
  assert.equal((await open({ method: 'POST', headers: { Origin: 'https://blog.example.com' } })).status, 403);
  assert.equal((await open({ method: 'POST', headers: { Origin: appUrl } })).status, 200);
});

test('a cookie is valid only with its secret, application and tenant', async () => {
  const { agent } = await signedIn();
  const headers = new Headers({ Cookie: [...agent.cookies].map((pair) => pair.join('=')).join('; ') });
  assert.equal((await createAuth(settings).authenticate(headers)).user.email, agent.email);
  for (const other of [{ cookieSecret: 'y'.repeat(32) }, { appUrl: 'https://example.com' }, { tenantId: 'default' }]) {
    assert.equal((await createAuth({ ...settings, ...other }).authenticate(headers)).user, undefined);
  }
});

test('a session survives a new key, but not the key of another tenant', async () => {
  const { auth, agent } = await signedIn();
  const headers = new Headers({ Cookie: [...agent.cookies].map((pair) => pair.join('=')).join('; ') });
  const visit = (apiKey) => createAuth({ ...settings, apiKey }).authenticate(headers);
  const foreign = await visit((await createTenant()).secretKey);
  assert.deepEqual([foreign.user, foreign.error], [undefined, undefined]);
  const own = await visit((await auth.client.apiKeys.create({ name: 'Next', type: 'secret' })).key);
  assert.equal(new URL(own.client.auth.pageUrl('account')).searchParams.get('tenant'), tenant.id);
  assert.equal(own.user.email, agent.email);
});

test('JANUA_APP_KEY selects the tenant, and else JANUA_SECRET_KEY does', async (context) => {
  const tenantOfLogin = async () => {
    const auth = createAuth({ ...settings, apiKey: undefined });
    const { headers } = await auth.handle(new Request(`${appUrl}/auth/login`));
    return new URL(headers.get('Location')).searchParams.get('tenant');
  };
  assert.equal(await tenantOfLogin(), 'default');
  context.after(() => delete process.env.JANUA_APP_KEY);
  process.env.JANUA_APP_KEY = tenant.secretKey;
  assert.equal(await tenantOfLogin(), tenant.id);
});

test('the cookie of an application has its port', async () => {
  const names = ['http://localhost:4100', 'https://app.example.com:443'].map(async (appUrl) => {
    const { headers } = await createAuth({ ...settings, appUrl }).handle(new Request(`${appUrl}/auth/login`));
    return headers.get('Set-Cookie').split('.')[0];
  });
  assert.deepEqual(await Promise.all(names), ['janua-app-4100', '__Host-janua-app']);
});

test('a guard checks again at most every ten seconds, also if that fails, and updates the claims', async (context) => {
  let [checks, isDown] = [0, false];
  const countingFetch = async (url, init) =>
    url.endsWith('/sessions/check') && ++checks && isDown ? new Response(null, { status: 502 }) : fetch(url, init);
  const { auth, agent, open } = await signedIn({ fetch: countingFetch, maxRetries: 0 });
  const ownerId = JSON.parse((await open()).text).user.id;
  const { id } = await auth.client.organizations.create({ name: 'Acme', ownerId });
  agent.send = auth.middleware(behindGuard(['billing:read'], (visitor) => new Response(visitor.claims.org)));
  [checks, isDown] = [0, true];
  assert.equal((await open()).status, 403);
  isDown = false;
  assert.deepEqual([(await open()).status, checks], [403, 1]);
  context.mock.timers.enable({ apis: ['Date'], now: Date.now() + 10_000 });
  const { text, cookies } = await open();
  assert.deepEqual([text, checks, cookies.length], [id, 2, 2]);
});

test('a middleware of Express without parentheses is an error', () => {
  assert.throws(() => januaMiddleware({}, {}, assert.fail), /parentheses/);
  assert.throws(() => requireAuth({}, {}, assert.fail), TypeError);
});

test('an invalid option is named', () => {
  assert.throws(() => createAuth({ ...settings, cookieSecret: undefined }), /JANUA_COOKIE_SECRET/);
  assert.throws(() => createAuth({ ...settings, cookieSecret: 'short' }), /32 characters/);
  assert.throws(() => createAuth({ ...settings, apiKey: 'jpk_1_key' }), /secret key/);
  assert.throws(() => createAuth({ ...settings, appUrl: `${appUrl}/shop` }), /basePath/);
});

test('a restricted session needs the consent of the application', async () => {
  let isRestricted = false;
  const original = new Map();
  /** Marks the access tokens in responses, and restores them in requests. */
  const markingFetch = async (url, init) => {
    const headers = new Headers(init.headers);
    const sent = original.get(headers.get('Authorization'));
    if (sent) headers.set('Authorization', `Bearer ${sent}`);
    const response = await fetch(url, { ...init, headers });
    const text = (await response.text()).replace(/(?<="accessToken":")[^"]+/, (token) => {
      const [header, payload, signature] = token.split('.');
      const claims = { ...JSON.parse(Buffer.from(payload, 'base64url')), restricted: isRestricted };
      const marked = [header, Buffer.from(JSON.stringify(claims)).toString('base64url'), signature].join('.');
      original.set(`Bearer ${marked}`, token);
      return marked;
    });
    return new Response(text, response);
  };
  const options = { checkInterval: 0, fetch: markingFetch };
  const [strict, open] = [await signedIn(options), await signedIn({ ...options, allowRestricted: true })];
  isRestricted = true;
  await operator.admin.tenants.revokeSigningKeys(tenant.id);
  assert.deepEqual([(await strict.open()).status, (await open.open()).status], [303, 200]);
  const late = await signedIn(options).then(
    ({ open }) => open(),
    () => undefined,
  );
  assert.notEqual(late?.status, 200);
});

test('the session tells the switcher if the user may not create an organization', async () => {
  const closed = { redirectUrls: [`${appUrl}/auth/callback`], organizations: { creation: 'servers' } };
  const { agent } = await signedIn({ apiKey: (await createTenant(closed)).secretKey });
  assert.equal(JSON.parse((await agent.request(`${appUrl}/auth/session`)).text).canCreateOrganization, false);
});
