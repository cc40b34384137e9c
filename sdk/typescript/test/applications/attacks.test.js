/** The same attacks and failures against the middleware of both SDKs. */
import assert from 'node:assert/strict';
import { readFile } from 'node:fs/promises';
import { describe, test } from 'node:test';
import { setTimeout as sleep } from 'node:timers/promises';

import { JanuaClient } from '@janua/sdk';

import { Agent } from '../support/agent.js';
import { newSecret, startExample } from '../support/applications.js';
import { baseUrl, createApplication, createTenant, operator } from '../support/node.js';
import { startProxy } from '../support/proxy.js';

/** The address that browsers would see. The processes are behind a proxy with TLS. */
const ORIGIN = 'https://app.example.com';
const post = (headers) => ({ method: 'POST', headers });

describe('the middleware', { concurrency: true }, () => {
  for (const name of ['express', 'fastapi', 'django'])
    test(name, { concurrency: 1 }, (context) => attack(context, name));
});

async function attack(context, name) {
  const tenant = await createTenant();
  const { secretKey, ...application } = await createApplication(tenant, ORIGIN);
  const server = new JanuaClient({ baseUrl, apiKey: tenant.secretKey });
  let intercept = () => undefined;
  const proxy = await startProxy((request) => intercept(request));
  context.after(proxy.close);
  const [secret, nextSecret] = [newSecret(), newSecret()];
  const variables = { JANUA_URL: proxy.url, JANUA_APP_URL: ORIGIN, JANUA_APP_KEY: secretKey };
  const start = async (JANUA_COOKIE_SECRET) =>
    (await startExample(context, name, tenant, { ...variables, JANUA_COOKIE_SECRET })).url;
  // Two processes during the replacement of the secret.
  const [url, otherUrl] = [await start(`${secret},${nextSecret}`), await start(`${nextSecret},${secret}`)];
  const statusOf = async (agent, path = '/dashboard', at = url) => (await agent.request(at + path)).status;
  const billingStatusOf = async (agent) =>
    (await agent.request(`${url}/billing`, { headers: { Accept: 'application/json' } })).status;
  const signedIn = async () => {
    const agent = new Agent();
    await agent.signIn(url);
    return agent;
  };
  const userOf = async ({ email }) => (await server.users.list({ email })).users[0];

  await context.test('a guard redirects pages, and rejects other requests', async () => {
    const agent = new Agent();
    const page = await agent.request(`${url}/dashboard?tab=1`, { headers: { 'X-Forwarded-Host': 'evil.example' } });
    assert.equal(page.location, `${ORIGIN}/auth/login?returnTo=%2Fdashboard%3Ftab%3D1`);
    assert.equal((await agent.request(`${url}/dashboard`, { headers: { Accept: 'application/json' } })).status, 401);
    assert.equal((await agent.request(url)).headers.get('Cache-Control'), null);
  });

  await context.test('cookies are encrypted, bound to the host, and never cached', async () => {
    const agent = new Agent();
    const { cookies, headers, location } = await agent.signIn(url, '/dashboard?tab=1');
    assert.equal(location, `${ORIGIN}/dashboard?tab=1`);
    assert.equal(headers.get('Cache-Control'), 'private, no-store');
    assert.match(agent.names('').sort().join(' '), /^(__Host-janua-app\.)refresh-\S+ \1rights \1session-\S+$/);
    for (const flag of [/; HttpOnly/, /; Secure/, /; SameSite=Lax/, /; Path=\/(;|$)/]) {
      for (const cookie of cookies) assert.match(cookie, flag);
    }
    assert.ok(proxy.requests.find((one) => one.url.endsWith('/exchange')).headers['x-janua-visitor-address']);
    assert.ok(proxy.requests.find((one) => one.url === '/sessions/check').headers['x-janua-visitor-address']);

    const [cookie] = agent.names('refresh');
    const value = agent.cookies.get(cookie);
    for (const name of agent.names('')) {
      assert.doesNotMatch(Buffer.from(agent.cookies.get(name), 'base64url').toString('latin1'), /example\.com|rt_\d/);
    }
    const others = [...agent.cookies].filter(([name]) => name !== cookie);
    const changed = value.slice(0, 40) + (value[40] === 'A' ? 'B' : 'A') + value.slice(41);
    await agent.request(`${url}/auth/login`);
    const login = agent.cookies.get(agent.names('login')[0]);
    for (const forged of [changed, value.slice(0, -9), login, '0.', '9.AAAA', '1.%ff', '']) {
      agent.cookies = new Map([...others, [cookie, forged]]);
      assert.equal(await statusOf(agent), 303);
    }
    // Another subdomain can set only cookies without the prefix.
    agent.cookies = new Map([...others, [cookie.replace('__Host-', ''), value], [`\u00a0${cookie}`, value]]);
    assert.equal(await statusOf(agent), 303);
  });

  await context.test("an attacker's login is not completed in another browser", async () => {
    const [attacker, victim] = [new Agent(), await signedIn()];
    const callback = new URL(await attacker.startLogin(url));
    assert.equal((await victim.request(callback)).status, 400);
    // The state of the victim has leaked, but the code needs the attacker's verifier.
    const { location } = await victim.request(`${url}/auth/login`);
    callback.searchParams.set('state', new URL(location).searchParams.get('state'));
    assert.equal((await victim.request(callback)).status, 401);
    assert.match((await victim.request(`${url}/dashboard`)).text, new RegExp(victim.email));
  });

  await context.test('a callback without state discards its code, and starts a login', async () => {
    const [attacker, victim] = [new Agent(), new Agent()];
    const callback = new URL(await attacker.startLogin(url));
    callback.searchParams.delete('state');
    proxy.requests.length = 0;
    const { location, cookies } = await victim.request(callback);
    assert.deepEqual([location, cookies, proxy.requests], [`${ORIGIN}/auth/login`, [], []]);
  });

  await context.test('a login hint reaches the page as one parameter', async () => {
    const hint = 'ann+a&state=b@acme.example';
    const { location } = await new Agent().request(`${url}/auth/login?login_hint=${encodeURIComponent(hint)}`);
    assert.equal(new URL(location).searchParams.get('login_hint'), hint);
  });

  await context.test('a user of another tenant is not signed in', async () => {
    const attacker = new Agent();
    const page = new URL((await attacker.request(`${url}/auth/login?page=sign-up`)).location);
    page.searchParams.set('tenant', (await createTenant({ redirectUrls: [`${ORIGIN}/auth/callback`] })).id);
    const { status } = await attacker.request(`${url}/auth/callback${await attacker.signInAt(page)}`);
    assert.ok([401, 403].includes(status));
    assert.deepEqual(attacker.names('session'), []);
  });

  await context.test('a login and a logout return only to the application', async () => {
    const agent = await signedIn();
    const addresses = [
      'https://evil.example',
      '//evil.example',
      '/\\evil.example',
      '/.//evil.example',
      '/\t/evil.example',
    ];
    addresses.push(`${ORIGIN}.evil.example`, `${ORIGIN}@evil.example`, '@evil.example', 'javascript:alert(1)');
    for (const returnTo of [...addresses, '/\r\nSet-Cookie: a=b', '/auth/login', `/${'a'.repeat(5000)}`]) {
      const logout = new Agent().request(`${url}/auth/logout?${new URLSearchParams({ returnTo })}`, post());
      for (const { location } of [await agent.signIn(url, returnTo), await logout]) {
        assert.equal(new URL(location).origin, ORIGIN, returnTo);
        assert.ok(location.length < 100 && !location.includes('/auth/'));
      }
    }
  });

  await context.test('logins in several tabs complete, and their cookies are limited', async () => {
    const agent = await signedIn();
    for (let count = 0; count < 10; count++) await agent.request(`${url}/auth/login`);
    assert.equal(agent.names('login').length, 3);
    const [first, second] = [await agent.startLogin(url, '/first'), await agent.startLogin(url, '/second')];
    assert.equal((await agent.request(second)).location, `${ORIGIN}/second`);
    assert.equal((await agent.request(first)).location, `${ORIGIN}/first`);
    assert.equal((await agent.request(first)).status, 400);
  });

  await context.test('another origin cannot sign a user out', async () => {
    const agent = await signedIn();
    assert.equal(await statusOf(agent, '/auth/logout'), 405);
    const origins = [{ Origin: 'https://evil.example.com' }, { Origin: 'null' }, { 'Sec-Fetch-Site': 'same-site' }];
    for (const headers of origins) {
      for (const route of ['logout', 'switch?organizationId=org_1']) {
        assert.equal((await agent.request(`${url}/auth/${route}`, post(headers))).status, 403);
      }
    }
    assert.equal(await statusOf(agent), 200);
    assert.equal((await agent.request(`${url}/auth/logout`, post({ Origin: ORIGIN }))).location, `${ORIGIN}/`);
    assert.deepEqual(agent.names('session'), []);
  });

  const checks = () => proxy.requests.splice(0).filter((one) => one.url === '/sessions/check').length;

  await context.test('a new owner passes a guard at once, and keeps the new token', async () => {
    const agent = await signedIn();
    await server.organizations.create({ name: 'Acme', ownerId: (await userOf(agent)).id });
    checks();
    const { status, headers } = await agent.request(`${url}/billing`);
    assert.deepEqual([status, headers.get('Cache-Control')], [200, 'private, no-store']);
    assert.deepEqual([await statusOf(agent, '/billing', otherUrl), checks()], [200, 1]);
  });

  await context.test('rejected requests share one check, and a revoked session ends at it', async () => {
    const [agent, revoked] = [await signedIn(), await signedIn()];
    checks();
    for (let count = 0; count < 3; count++) assert.equal(await billingStatusOf(agent), 403);
    assert.equal(checks(), 1);
    await server.users.revokeSessions((await userOf(revoked)).id);
    assert.deepEqual([await statusOf(revoked, '/billing'), revoked.names('refresh')], [303, []]);
  });

  await context.test('a user whom the application no longer admits is signed out', async (context) => {
    const [admitted, denied] = [await signedIn(), await signedIn()];
    await server.clients.update(application.id, { access: { allow: { userIds: [(await userOf(admitted)).id] } } });
    context.after(() => server.clients.update(application.id, { access: { allow: null } }));
    assert.deepEqual([await billingStatusOf(admitted), await statusOf(denied, '/billing')], [403, 303]);
    assert.deepEqual(denied.names('refresh'), []);
  });

  const sessionOf = async (agent) => {
    const { headers, text } = await agent.request(`${url}/auth/session`);
    assert.equal(headers.get('Cache-Control'), 'private, no-store');
    return JSON.parse(text);
  };

  await context.test('the elements receive their module, and the session without a token', async () => {
    assert.deepEqual(await sessionOf(new Agent()), { user: null });
    const agent = await signedIn();
    const script = await agent.request(`${url}/auth/elements.js`);
    assert.ok(script.text === (await readFile('../python/src/janua/_web/elements.js', 'utf8')));
    assert.deepEqual([script.headers.get('Content-Type'), script.cookies], ['text/javascript; charset=utf-8', []]);

    const user = { id: (await userOf(agent)).id, email: agent.email, emailVerified: false };
    const { id, name, slug } = await server.organizations.create({ name: 'Acme', ownerId: user.id });
    const { permissions, accountUrl, ...session } = await sessionOf(agent);
    assert.deepEqual(session, {
      user: { ...user, firstName: null, lastName: null },
      organization: { id, name, slug },
      organizations: [{ id, name, slug }],
      invitationCount: 0,
    });
    assert.ok(permissions.includes('billing:read'));
    assert.ok((await agent.request(accountUrl.replace(proxy.url, baseUrl))).text.includes(`href="${ORIGIN}`));

    intercept = () => ({ status: 429 });
    const limited = await sessionOf(agent).finally(() => (intercept = () => undefined));
    assert.deepEqual(limited, { ...session, organization: null, organizations: null, permissions, accountUrl });
  });

  await context.test('janua_organization starts a login, and changes no session by itself', async () => {
    const agent = await signedIn();
    const ownerId = (await userOf(agent)).id;
    const acme = await server.organizations.create({ name: 'Acme', ownerId });
    await agent.request(`${url}/auth/switch?organizationId=${acme.id}`, post());
    const { id } = await server.organizations.create({ name: 'Globex', ownerId });
    const arrive = async (target) => {
      const login = await agent.request(url + target);
      const { location } = await agent.request(login.location.replace(ORIGIN, url));
      for (const part of ['state=', 'code_challenge=']) assert.ok(location.includes(part));
      return `${url}/auth/callback${await agent.signInAt(location)}`;
    };
    const callback = await arrive(`/?q=a%20b&janua_organization=${id}&janua%5Forganization=${id}&all`);
    assert.equal((await sessionOf(agent)).organization.id, acme.id);
    assert.equal((await agent.request(callback)).location, `${ORIGIN}/?q=a%20b&all`);
    assert.equal((await sessionOf(agent)).organization.id, id);
    assert.equal((await agent.request(await arrive(`//evil.example?janua_organization=${id}`))).location, `${ORIGIN}/`);
    assert.equal((await agent.request(`${url}/?janua_organization=${id}`, post())).location, null);
  });

  await context.test('a visitor has all permissions, also if the token omits them', async () => {
    const agent = await signedIn();
    assert.equal(await billingStatusOf(agent), 403);
    const organization = await server.organizations.create({ name: 'Acme', ownerId: (await userOf(agent)).id });
    let count = 0;
    const selectWith = async (further) => {
      const define = () => server.permissions.create({ id: `${'long_name_'.repeat(3)}${count++}:read`, name: 'Read' });
      await Promise.all(Array.from({ length: further }, define));
      const { status, cookies } = await agent.request(`${url}/auth/switch?organizationId=${organization.id}`, post());
      assert.equal(status, 303);
      assert.ok(cookies.join().length < 3000);
      checks();
      assert.deepEqual([await statusOf(agent, '/billing', otherUrl), checks()], [200, 0]);
    };
    await selectWith(85);
    await selectWith(20);
    assert.ok((await sessionOf(agent)).permissions.includes('billing:read'));
  });

  await context.test('a guard leads to the open step of an organization', async () => {
    const agent = await signedIn();
    const ownerId = (await userOf(agent)).id;
    const stepPage = async () => {
      const login = await agent.request((await agent.request(`${url}/billing`)).location.replace(ORIGIN, url));
      return (await agent.request(login.location.replace(proxy.url, baseUrl))).text;
    };
    await server.organizations.create({ name: 'Strict', ownerId, settings: { mfaRequired: true } });
    assert.match(await stepPage(), /Strict requires an authenticator app/);
    const { status, text } = await agent.request(`${url}/billing`, { headers: { Accept: 'application/json' } });
    assert.equal(status, 403);
    assert.match(text, /second factor/);
    await server.organizations.create({ name: 'Second', ownerId });
    assert.match(await stepPage(), /Choose an organization/);
  });

  await operator.admin.tenants.update(tenant.id, { settings: { tokens: { accessTtl: 10 } } });
  const [parallel, lost, victim, revoked, waiting] = await Promise.all(Array.from({ length: 5 }, signedIn));
  const thief = victim.copy();
  await server.users.revokeSessions((await userOf(revoked)).id);
  // The access tokens expire.
  await sleep(10_000);

  await context.test('a revoked session ends', async () => {
    assert.equal(await statusOf(revoked), 303);
    assert.deepEqual(revoked.names('refresh'), []);
  });

  await context.test('a session survives an outage and the responses of a proxy', async () => {
    const page = { status: 200, headers: { 'Content-Type': 'text/html' }, body: '<h1>Maintenance</h1>' };
    for (const response of [page, { status: 308, headers: { Location: baseUrl } }, { status: 401 }, { status: 500 }]) {
      intercept = () => response;
      assert.equal(await statusOf(waiting), 503);
      assert.equal(await statusOf(waiting, '/'), 200);
    }
    intercept = () => undefined;
    assert.equal(await statusOf(waiting), 200);
  });

  await context.test('parallel and lost refreshes keep the session, and a stolen cookie ends it', async () => {
    const requests = Array.from({ length: 20 }, (_, index) =>
      statusOf(parallel, '/dashboard', index % 2 ? url : otherUrl),
    );
    assert.deepEqual(new Set(await Promise.all(requests)), new Set([200]));
    for (const agent of [lost.copy(), victim, thief]) assert.equal(await statusOf(agent), 200);
    // For 10 seconds, any key receives the same successor.
    await sleep(10_500);
    for (const agent of [parallel, lost, victim]) assert.equal(await statusOf(agent, '/dashboard', otherUrl), 200);
    await sleep(10_500);
    // The thief's refresh replaces the victim's token, whose next use ends the session.
    assert.equal(await statusOf(thief), 200);
    assert.equal(await statusOf(victim), 303);
    await sleep(10_500);
    assert.equal(await statusOf(thief), 303);
    for (const agent of [parallel, lost]) assert.equal(await statusOf(agent), 200);
  });
}
