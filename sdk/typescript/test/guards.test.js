/** Groups, features, access tokens and slips in `@janua/sdk/server` and Express. The table of situations has the rest. */
import assert from 'node:assert/strict';
import { once } from 'node:events';
import test from 'node:test';

import { JanuaClient } from '@janua/sdk';
import { januaMiddleware, requireAuth } from '@janua/sdk/express';
import { createAuth, GuardRejection } from '@janua/sdk/server';
import express from 'express';

import { Agent } from './support/agent.js';
import { baseUrl, createApplication, createTenant } from './support/node.js';

const appUrl = 'https://app.example.com';
const tenant = await createTenant({ mail: { brand: 'Tom & Co' }, branding: { upgradeUrl: `${appUrl}/plans` } });
const server = new JanuaClient({ baseUrl, apiKey: tenant.secretKey });
const application = await createApplication(tenant, appUrl);
const settings = { baseUrl, apiKey: application.secretKey, appUrl, cookieSecret: 'x'.repeat(32) };
const staff = await server.groups.create({ name: 'staff' });

/** Signs in a verified member of a new organization. `cookie` and `bearer` are the headers for both ways to do so. */
async function signIn(role) {
  const handler = createAuth(settings).middleware(() => new Response());
  const agent = new Agent((request) => (request.url.startsWith(appUrl) ? handler(request) : fetch(request)));
  await agent.signIn(appUrl);
  const [{ id }] = (await server.users.list({ email: agent.email })).users;
  await server.users.update(id, { emailVerified: true });
  const { id: organizationId } = await server.organizations.create({ name: '<Acme>' });
  await server.organizations.members.add(organizationId, { userId: id, role });
  const bearer = { Authorization: `Bearer ${await agent.accessTokenAt(tenant, application)}` };
  await agent.signIn(appUrl);
  const cookie = { Cookie: [...agent.cookies].map((pair) => pair.join('=')).join('; ') };
  return { id, email: agent.email, organizationId, cookie, bearer };
}

/** Returns a function that requests a guarded route of one process. */
function guarded(required, options) {
  const handler = createAuth({ ...settings, ...options }).middleware(async (_, visitor) => {
    await visitor.guard(...required);
    return new Response('secret');
  });
  return (headers) => handler(new Request(`${appUrl}/page`, { headers }));
}

const [admin, viewer] = [await signIn('admin'), await signIn('viewer')];

/** Ways to call a guard without using its result. */
const SLIPS = {
  statement: async (visitor) => void (await visitor.guard('billing:read')),
  unawaited: (visitor) => void visitor.guard('billing:read'),
  caught: async (visitor) => {
    try {
      await visitor.guard('billing:read');
    } catch {}
  },
};

test('no slip with a guard opens a route', async () => {
  for (const [name, slip] of Object.entries(SLIPS)) {
    const handler = createAuth(settings).middleware(async (_, visitor) => (await slip(visitor), new Response()));
    const statusOf = async (headers) => (await handler(new Request(appUrl, { headers }))).status;
    const statuses = [await statusOf({}), await statusOf(viewer.cookie), await statusOf(admin.cookie)];
    assert.deepEqual(statuses, [401, 403, 200], name);
  }
});

test("no slip opens a route of Express, and the application's error handler hides no rejection", async (context) => {
  for (const hasErrorHandler of [false, true]) {
    const log = context.mock.method(console, 'error', () => {});
    const app = express();
    app.use((_, response, next) => (response.set('X-Earlier', 'kept'), next()), januaMiddleware(settings));
    app.get('/:slip', async ({ visitor, params }, response) => {
      await SLIPS[params.slip](visitor);
      response.set('X-Data', 'secret').write('sec');
      response.end('ret');
    });
    if (hasErrorHandler) app.use((error, request, response, next) => response.status(500).send('Sorry'));
    const listener = app.listen(0, '127.0.0.1');
    context.after(() => listener.close());
    await once(listener, 'listening');

    for (const name of Object.keys(SLIPS)) {
      const get = (headers) => fetch(`http://127.0.0.1:${listener.address().port}/${name}`, { headers });
      for (const [sent, status, code] of [
        [{}, 401, 'authentication_required'],
        [viewer.cookie, 403, 'insufficient_permissions'],
      ]) {
        const response = await get(sent);
        assert.deepEqual([response.status, (await response.json()).error.code], [status, code], name);
        assert.deepEqual([response.headers.get('X-Earlier'), response.headers.get('X-Data')], ['kept', null]);
      }
      assert.equal(await (await get(admin.cookie)).text(), 'secret');
    }
    assert.equal(log.mock.callCount(), 0);
  }
});

test('a guard that a request creates must run, and a wrong argument fails it even if caught', async (context) => {
  context.mock.method(console, 'error', () => {});
  const slips = {
    awaited: async () => void (await requireAuth('billing:read')),
    statement: () => void requireAuth('billing:read'),
    withoutNext: (request, response) => requireAuth('billing:read')(request, response),
    caught: async ({ visitor }) => {
      try {
        await visitor.guard({ group: undefined });
      } catch {}
    },
  };
  const app = express().use(januaMiddleware(settings));
  const secret = (_, response) => response.send('secret');
  app.get('/dynamic', (request, response, next) => requireAuth('billing:read')(request, response, next), secret);
  const guard = requireAuth('billing:read');
  app.get('/impatient', (request, response) => (guard(request, response, () => {}), secret(request, response)));
  app.get('/:slip', async (request, response) => {
    await slips[request.params.slip](request, response);
    secret(request, response);
  });
  const listener = app.listen(0, '127.0.0.1');
  context.after(() => listener.close());
  await once(listener, 'listening');
  const statusesOf = async (path) => {
    const get = (headers) => fetch(`http://127.0.0.1:${listener.address().port}/${path}`, { headers });
    return [(await get({})).status, (await get(viewer.cookie)).status, (await get(admin.cookie)).status];
  };
  for (const name of Object.keys(slips)) assert.deepEqual(await statusesOf(name), [500, 500, 500], name);
  for (const name of ['dynamic', 'impatient']) assert.deepEqual(await statusesOf(name), [401, 403, 200], name);
});

test('a guard stops an anonymous visitor at once, also without a middleware', async () => {
  const auth = createAuth(settings);
  const [anonymous, signedIn] = [
    await auth.authenticate(new Headers()),
    await auth.authenticate(new Headers(viewer.cookie)),
  ];
  assert.throws(() => anonymous.guard('billing:read'), GuardRejection);
  await assert.rejects(signedIn.guard('billing:read'), ({ response }) => response.status === 403);
});

test('a missing or misspelled option is an error, and never a weaker guard', async () => {
  const visitor = await createAuth(settings).authenticate(new Headers(admin.cookie));
  for (const options of [
    {},
    { group: undefined },
    { group: '' },
    { group: ['staff'] },
    { groups: 'staff' },
    { feature: null },
    { feature: 'reports' },
    { feature: 'app:Reports' },
    { feature: 'app:reports', organizationId: admin.organizationId },
  ]) {
    for (const required of [[options], ['billing:read', options]]) {
      assert.throws(() => requireAuth(...required), TypeError, JSON.stringify(required));
      assert.throws(() => visitor.guard(...required), TypeError);
    }
  }
  assert.throws(() => requireAuth({ group: 'staff' }, 'billing:read'), TypeError);
  assert.throws(() => requireAuth({ organizationId: admin.organizationId }), TypeError);
  assert.throws(() => visitor.hasFeature('reports'), TypeError);
  assert.throws(() => januaMiddleware({ ...settings, group: 'staff' }), /no option group/);
  for (const acceptClients of ['shop', [undefined], ['']]) {
    assert.throws(() => createAuth({ ...settings, acceptClients }), /acceptClients/);
  }
  assert.throws(() => createAuth({ ...settings, checkInterval: NaN }), /checkInterval/);
  const token = admin.bearer.Authorization.split(' ')[1];
  for (const expected of [undefined, { allowAnyClient: 'false' }, { clientId: undefined }, { client: 'shop' }]) {
    await assert.rejects(server.verifyAccessToken(token, expected), TypeError);
  }
});

test("a removed administrator's token is refused within the check interval", async (context) => {
  const { id, organizationId, bearer } = await signIn('admin');
  const counted = context.mock.fn(fetch);
  const send = guarded(['billing:read'], { fetch: counted });
  assert.equal((await send(bearer)).status, 200);
  await server.organizations.members.remove(organizationId, id);
  counted.mock.resetCalls();
  assert.deepEqual([(await send(bearer)).status, counted.mock.callCount()], [200, 0]);
  context.mock.timers.enable({ apis: ['Date'], now: Date.now() + 60_000 });
  assert.equal((await send(bearer)).status, 403);
});

test('during an outage, a checked token lasts until it expires, and an ended one stays ended', async (context) => {
  context.mock.method(console, 'error', () => {});
  let isDown = false;
  const failingFetch = async (url, init) => (isDown ? new Response(null, { status: 502 }) : fetch(url, init));
  const send = guarded([], { checkInterval: 0, fetch: failingFetch });
  const statusesOf = (...users) => Promise.all(users.map(async ({ bearer }) => (await send(bearer)).status));
  const revoked = await signIn('viewer');
  assert.deepEqual(await statusesOf(admin, revoked), [200, 200]);
  await server.users.revokeSessions(revoked.id);
  assert.deepEqual(await statusesOf(revoked), [401]);
  isDown = true;
  assert.deepEqual(await statusesOf(admin, revoked, viewer), [200, 503, 503]);
  context.mock.timers.enable({ apis: ['Date'], now: Date.now() + 86_400_000 });
  assert.deepEqual(await statusesOf(admin), [503]);
});

test('a group that no check has named is unknown during an outage, and an unknown one is logged once', async (context) => {
  context.mock.method(console, 'error', () => {});
  const warnings = context.mock.method(console, 'warn', () => {});
  const colleague = await signIn('viewer');
  await server.groups.members.add(staff.id, colleague.id);
  const down = guarded([{ group: 'staff' }], { fetch: async () => new Response(null, { status: 502 }) });
  assert.equal((await down(colleague.cookie)).status, 503);
  assert.equal((await guarded([{ group: 'staff' }])(colleague.cookie)).status, 200);

  const misspelled = guarded([{ group: 'constructor' }], { checkInterval: 0 });
  for (let count = 0; count < 3; count++) assert.equal((await misspelled(colleague.cookie)).status, 403);
  assert.equal(warnings.mock.callCount(), 1);
  assert.match(warnings.mock.calls[0].arguments[0], /no group "constructor"/);
});

test('the page for 403 escapes all names, and is neutral without the branding', async () => {
  const pageOf = async (required, options) =>
    (await guarded(required, options)({ ...viewer.cookie, Accept: 'text/html' })).text();
  const page = await pageOf(['billing:read']);
  assert.match(page, /Tom &#38; Co.*Ask an administrator of &#60;Acme&#62; for access/s);
  assert.match(page, /prompt=select_organization.*Use another account/s);
  assert.doesNotMatch(page, /<Acme>|<script|\/plans/);
  const failingFetch = async (url, init) =>
    url.endsWith('/auth/tenant') ? new Response(null, { status: 502 }) : fetch(url, init);
  const neutral = await pageOf([{ feature: 'app:reports' }], { fetch: failingFetch });
  assert.match(neutral, /Your plan does not include this feature/);
  assert.doesNotMatch(neutral, /Tom/);
  assert.equal(await pageOf([{ feature: 'sso' }], { forbiddenPage: (_, { code }) => code }), 'feature_not_enabled');
});
