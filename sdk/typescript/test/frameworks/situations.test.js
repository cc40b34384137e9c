/** Situations that honest users meet in production. One table runs against all four frameworks. */
import assert from 'node:assert/strict';
import { createHash, randomBytes } from 'node:crypto';
import test from 'node:test';
import { setTimeout as sleep } from 'node:timers/promises';

import { JanuaClient } from '@janua/sdk';

import { Agent } from '../support/agent.js';
import { until } from '../support/applications.js';
import { baseUrl, createApplication, createServiceTokens, createTenant, newEmail, password } from '../support/node.js';
import { startApplication } from '../support/situations/application.js';

const FRAMEWORKS = ['express', 'nextjs', 'fastapi', 'django'];

const UPGRADE_URL = 'https://shop.example.com/plans';

const tenant = await createTenant({
  accessKeys: { enabled: true },
  mail: { brand: 'Trellis' },
  branding: { primaryColor: '#0f766e', upgradeUrl: UPGRADE_URL },
});
const server = new JanuaClient({ baseUrl, apiKey: tenant.secretKey });
const partner = await createApplication(tenant, 'https://partner.example.com', { clientId: 'partner' });
const staff = await server.groups.create({ name: 'staff' });
const support = await server.groups.create({ name: 'support', memberOf: [staff.id] });
const [serviceToken] = await createServiceTokens(tenant, 'https://api.example.com', ['orders:read']);

const route = (path, argument) => `${path}?${new URLSearchParams({ with: JSON.stringify(argument) })}`;
const guarded = (...permissions) => route('/guarded', permissions);
const BILLING = guarded('billing:read');
const POST = { method: 'POST' };
const from = (address) => ({ headers: { 'X-Forwarded-For': address, Accept: 'application/json' } });
const API = { headers: { Accept: 'application/json' } };
const bearer = (token, Accept = 'application/json') => ({ headers: { Authorization: `Bearer ${token}`, Accept } });

const statusOf = async (agent, url, init) => (await agent.request(url, init)).status;
const switchTo = (agent, url, id) => agent.request(`${url}/auth/switch?organizationId=${id}`, POST);
const sessionsOf = async (agent) => (await server.users.sessions(agent.id)).sessions;

async function jsonOf(agent, url, init) {
  const { status, text } = await agent.request(url, init);
  assert.equal(status, 200, text);
  return JSON.parse(text);
}

/** Returns the status, error code and challenge of a rejected request. */
async function rejectionOf(agent, url, init = API) {
  const { status, text, headers } = await agent.request(url, init);
  return [status, JSON.parse(text).error?.code, headers.get('WWW-Authenticate')];
}

const INVALID_TOKEN = [401, 'invalid_token', 'Bearer error="invalid_token"'];
const INSUFFICIENT_SCOPE = [403, 'insufficient_permissions', 'Bearer error="insufficient_scope"'];

/** Adds the user of an agent to a group, and verifies the email address. */
async function join(agent, group) {
  await server.users.update(agent.id, { emailVerified: true });
  await server.groups.members.add(group.id, agent.id);
}

const setFeatures = (agent, features) => server.organizations.update(agent.organizations[0], { features });

/** Returns the text of the hosted page at which a login arrives. */
async function hostedPage(agent, loginUrl) {
  const { pathname, search } = new URL((await agent.request(loginUrl)).location);
  return (await agent.request(baseUrl + pathname + search)).text;
}

/** Asserts the size of an agent's cookies, and that a default nginx passes a response on. */
function assertSmall(agent, { headers }) {
  const cookies = agent.names('').map((name) => `${name}=${agent.cookies.get(name)}`);
  assert.ok(cookies.join('; ').length <= 3000, cookies.join('; '));
  assert.ok([...headers].map((pair) => pair.join(': ')).join('\r\n').length < 4000);
}

/** Returns a long name, of which a part does not compress. */
const permission = (index) => `customer_${createHash('sha1').update(`${index}`).digest('hex').slice(0, 12)}:approve`;

function definePermissions(count) {
  const entries = Array.from({ length: count }, (_, index) => [permission(index), { name: 'Approve' }]);
  return server.tenant.applyConfiguration({ permissions: Object.fromEntries(entries) });
}

const setTokens = (tokens) => server.tenant.update({ settings: { tokens } });

/** The situations run in this order. `prepare` changes the tenant, once for all frameworks. */
const SITUATIONS = [
  {
    name: 'no image, frame or prefetch starts a login',
    async run({ url }) {
      const agent = new Agent();
      for (const headers of [
        { 'Sec-Fetch-Dest': 'image' },
        { 'Sec-Fetch-Dest': 'iframe' },
        { 'Sec-Fetch-Dest': 'document', 'Sec-Purpose': 'prefetch;prerender' },
        { Purpose: 'prefetch' },
        { Accept: 'image/avif,image/webp,*/*' },
      ]) {
        for (const path of ['/auth/login?returnTo=/open', '/open?janua_organization=acme', BILLING]) {
          const { cookies, location } = await agent.request(url + path, { headers });
          assert.deepEqual([cookies, location], [[], null], JSON.stringify([path, headers]));
        }
        assert.equal(await statusOf(agent, `${url}/auth/login`, { headers }), 403);
      }
      assert.equal(await statusOf(agent, `${url}/auth/login`, { headers: { 'Sec-Fetch-Dest': 'document' } }), 303);
      assert.equal(agent.names('login').length, 1);
    },
  },
  {
    name: '16 parallel logins leave room for a session in a header of 8 KB',
    async run({ url }) {
      const agent = new Agent();
      const login = () => agent.request(`${url}/auth/login?returnTo=/${randomBytes(750).toString('base64url')}`);
      await Promise.all(Array.from({ length: 16 }, login));
      assert.ok([...agent.cookies].join('; ').length < 5100);
      await agent.signIn(url);
    },
  },
  {
    name: 'a late response undoes no switch, logout or login',
    async run({ url, cachingUrl, signIn }) {
      const agent = await signIn('admin', 'admin');
      const [, second] = agent.organizations;
      const late = await agent.copy().request(url + BILLING);
      const afterLateResponse = (response = late) => {
        agent.store(response.cookies);
        return jsonOf(agent, `${cachingUrl}/open`);
      };
      const switched = await switchTo(agent, url, second);
      assert.equal((await afterLateResponse()).organization, second);
      const logout = await agent.request(`${url}/auth/logout`, POST);
      for (const response of [late, switched]) assert.equal((await afterLateResponse(response)).user, null);
      const next = await signIn('viewer');
      agent.store(next.login.cookies);
      for (const response of [late, switched, logout]) {
        assert.deepEqual(await afterLateResponse(response), { user: next.id, organization: next.organizations[0] });
      }
    },
  },
  {
    name: 'the newest login counts, and a logout ends every session in the cookies',
    async run({ url, signIn }) {
      const [earlier, agent] = [await signIn(), await signIn()];
      for (const name of earlier.names('')) agent.cookies.set(name, earlier.cookies.get(name));
      assert.equal((await jsonOf(agent.copy(), `${url}/open`)).user, agent.id);
      await agent.request(`${url}/auth/logout`, POST);
      assert.deepEqual([await sessionsOf(earlier), await sessionsOf(agent), agent.names('')], [[], [], []]);
    },
  },
  {
    name: 'a late switch undoes no failed logout, and an outage revives no ended session',
    async run(application) {
      const { url, cachingUrl, signIn } = application;
      const [agent, revoked] = [await signIn('admin'), await signIn()];
      const late = await switchTo(agent.copy(), url, agent.organizations[0]);
      await server.users.revokeSessions(revoked.id);
      assert.equal((await jsonOf(revoked.copy(), `${url}/open`)).user, null);
      application.outage = { status: 500 };
      assert.equal((await jsonOf(revoked, `${url}/open`)).user, null);
      await agent.request(`${url}/auth/logout`, POST);
      application.outage = undefined;
      agent.store(late.cookies);
      assert.equal((await jsonOf(agent, `${cachingUrl}/open`)).user, null);
    },
  },
  {
    name: 'a removed member is refused until she chooses her other organization',
    async run({ url, origin, signIn }) {
      const agent = await signIn('admin', 'admin');
      const [first, second] = agent.organizations;
      assert.equal((await jsonOf(agent, url + BILLING, POST)).organization, first);
      await server.organizations.members.remove(first, agent.id);
      for (let count = 0; count < 2; count++) assert.equal(await statusOf(agent, url + BILLING, POST), 403);
      assert.deepEqual(await jsonOf(agent, `${url}/open`), { user: agent.id, organization: null });
      assert.notEqual(await statusOf(agent, `${url}/client`), 200);
      const { pathname, search } = new URL((await agent.request(url + BILLING)).location, origin);
      assert.match(await hostedPage(agent, url + pathname + search), /Choose an organization/);
      assert.equal((await jsonOf(agent, `${url}/auth/session`)).organizations[0].id, second);
      await switchTo(agent, url, second);
      assert.equal((await jsonOf(agent, url + BILLING, POST)).organization, second);
    },
  },
  {
    name: 'a page leads a user without an organization to the step that creates one',
    async run({ url, origin, signIn }) {
      const agent = await signIn();
      assert.equal(await statusOf(agent, url + BILLING, POST), 403);
      const { pathname, search, searchParams } = new URL((await agent.request(url + BILLING)).location, origin);
      assert.match(searchParams.get('returnTo'), /^\/guarded/);
      assert.match(await hostedPage(agent, url + pathname + search), /Create your organization/);
    },
  },
  {
    name: 'a first organization needs no choice and no rotation, and then counts as chosen',
    async run({ url, cachingUrl, signIn, calls }) {
      const agent = await signIn();
      const earlier = agent.copy();
      const first = await server.organizations.create({ name: 'Acme' });
      await server.organizations.members.add(first.id, { userId: agent.id, role: 'admin' });
      calls();
      assert.equal((await jsonOf(agent, cachingUrl + BILLING, POST)).organization, first.id);
      assert.deepEqual(calls(), ['/sessions/check']);
      await server.organizations.create({ name: 'Globex', ownerId: agent.id });
      assert.equal((await jsonOf(agent, url + BILLING, POST)).organization, first.id);
      await server.organizations.members.remove(first.id, agent.id);
      // Late responses set the cookies of the time before the first organization.
      await earlier.request(`${url}/open`);
      for (const [name, value] of earlier.cookies) agent.cookies.set(name, value);
      assert.equal(await statusOf(agent, url + BILLING, POST), 403);
    },
  },
  {
    name: 'a failed logout signs the visitor out, and the next logout or login ends the session',
    async run(application) {
      const { url, cachingUrl, signIn } = application;
      for (const [path, init] of [['/auth/logout', POST], ['/auth/login']]) {
        const agent = await signIn();
        application.outage = { status: 500 };
        assert.equal(await statusOf(agent, `${url}/auth/logout`, POST), 503);
        application.outage = undefined;
        assert.equal((await jsonOf(agent, `${cachingUrl}/open`)).user, null);
        assert.notDeepEqual(await sessionsOf(agent), []);
        assert.equal(await statusOf(agent, url + path, init), 303);
        assert.deepEqual(await sessionsOf(agent), []);
      }
    },
  },
  {
    name: 'no header lets a cache store a response with a cookie, or for an access key',
    async run({ url, signIn }) {
      const caching = {
        'Cache-Control': 'public, max-age=600',
        'CDN-Cache-Control': 'max-age=600',
        'Cloudflare-CDN-Cache-Control': 'max-age=600',
        'Surrogate-Control': 'max-age=600',
        'Edge-Control': 'cache-maxage=600',
        'X-Accel-Expires': '600',
        Expires: 'Wed, 01 Jan 2600 00:00:00 GMT',
      };
      const page = url + route('/headers', caching);
      const [own, anonymous] = [await (await signIn()).request(page), await new Agent().request(page)];
      const withKey = await new Agent().request(page, { headers: { Authorization: 'Bearer jak_1' } });
      assert.notDeepEqual(own.cookies, []);
      assert.equal(own.headers.get('Cache-Control'), 'private, no-store');
      for (const [name, value] of Object.entries(caching)) {
        for (const { headers } of [own, withKey]) assert.doesNotMatch(headers.get(name) ?? '', /600/, name);
        assert.equal(anonymous.headers.get(name), value);
      }
    },
  },
  {
    name: 'a guard requires all permissions, and an ordinary slip admits nobody',
    async run({ name, url, signIn }) {
      const [admin, viewer] = [await signIn('admin'), await signIn('viewer')];
      const both = url + guarded('content:read', 'billing:read');
      assert.deepEqual([await statusOf(admin, both), await statusOf(viewer, both)], [200, 403]);
      assert.equal(await statusOf(viewer, `${url}/unawaited`), name === 'fastapi' ? 500 : 403);
      for (const slip of [[null], [''], ['content:read', '']]) {
        assert.equal(await statusOf(admin, url + guarded(...slip)), 500);
      }
      // In Django, this guard is above `cache_page`.
      for (const agent of [admin, viewer]) {
        assert.equal((await jsonOf(agent, url + guarded('content:read'))).user, agent.id);
      }
    },
  },
  {
    name: 'a guard as a bare statement stops the handler',
    async run({ url, signIn }) {
      const [admin, viewer] = [await signIn('admin'), await signIn('viewer')];
      const page = `${url}/statement`;
      assert.deepEqual([await statusOf(new Agent(), page), await statusOf(new Agent(), page, API)], [303, 401]);
      assert.equal(await statusOf(viewer, page, API), 403);
      assert.equal((await jsonOf(admin, page)).user, admin.id);
    },
  },
  {
    name: 'a group admits its verified members, also by inheritance, and needs no organization',
    async run({ url, signIn, tokenOf, log }) {
      const [colleague, owner] = [await signIn(), await signIn('owner')];
      const page = `${url}/staff`;
      assert.equal(await statusOf(new Agent(), page), 303);
      assert.deepEqual(await rejectionOf(owner, page), [403, 'insufficient_permissions', null]);
      await server.groups.members.add(support.id, colleague.id);
      assert.equal(await statusOf(colleague, page), 403);

      await join(colleague, support);
      assert.deepEqual(await jsonOf(colleague, page), { user: colleague.id, organization: null });
      assert.equal(await statusOf(colleague, `${url}/staff-typo`), 403);
      await until(() => log().includes('no-such-group'));
      const token = bearer(await tokenOf(colleague));
      assert.equal(await statusOf(new Agent(), page, token), 200);
      await server.groups.members.remove(support.id, colleague.id);
      assert.deepEqual(await rejectionOf(new Agent(), page, token), INSUFFICIENT_SCOPE);
    },
  },
  {
    name: 'a staff page costs no call between two checks, and admits no access key',
    async run({ url, cachingUrl, signIn, calls }) {
      const colleague = await signIn('owner');
      await join(colleague, staff);
      calls();
      for (let count = 0; count < 3; count++) assert.equal(await statusOf(colleague, `${cachingUrl}/staff`), 200);
      assert.deepEqual(calls(), ['/sessions/check']);
      await server.groups.members.remove(staff.id, colleague.id);
      assert.equal(await statusOf(colleague, `${url}/staff`), 403);

      await join(colleague, staff);
      const { key } = await server.accessKeys.users.create(colleague.id, { name: 'Script' });
      assert.deepEqual(await rejectionOf(new Agent(), `${url}/staff`, bearer(key)), INSUFFICIENT_SCOPE);
    },
  },
  {
    name: "a feature follows the organization's plan, and combines with a permission",
    async run({ url, cachingUrl, signIn }) {
      const [admin, viewer, newcomer] = [await signIn('admin'), await signIn('viewer'), await signIn()];
      const { key } = await server.accessKeys.organizations.create(admin.organizations[0], {
        name: 'CI',
        role: 'admin',
      });
      const [paid, both] = [`${url}/paid`, `${url}/paid-billing`];
      for (const page of [paid, both])
        assert.deepEqual(await rejectionOf(admin, page), [403, 'feature_not_enabled', null]);
      assert.equal((await rejectionOf(new Agent(), both, bearer(key)))[1], 'feature_not_enabled');
      assert.match((await newcomer.request(paid)).location, /prompt=select_organization/);

      for (const agent of [admin, viewer]) await setFeatures(agent, ['app:reports']);
      // The last check of this process is older than the upgrade.
      assert.equal(await statusOf(viewer, `${cachingUrl}/paid`), 200);
      assert.deepEqual([await statusOf(admin, both), await statusOf(viewer, both)], [200, 403]);
      const withKey = (page) => statusOf(new Agent(), page, bearer(key));
      assert.deepEqual([await withKey(both), await withKey(paid)], [200, 403]);
      await setFeatures(admin, []);
      assert.deepEqual([await statusOf(admin, both), await withKey(both)], [403, 403]);
    },
  },
  {
    name: "the page for 403 has the product's look, and says what to do",
    async run({ url, signIn }) {
      const viewer = await signIn('viewer');
      for (const [path, advice] of [
        [BILLING, 'Ask an administrator of Acme for access'],
        ['/staff', 'This page is for members of'],
        ['/paid', 'Your plan does not include this feature'],
      ]) {
        const { status, text } = await viewer.request(url + path);
        assert.equal(status, 403);
        for (const part of [advice, 'Trellis', '#0f766e', viewer.email, 'href="/"', '/auth/logout']) {
          assert.ok(text.includes(part), `${path}: ${part}`);
        }
        assert.equal(text.includes(UPGRADE_URL), path === '/paid');
      }
    },
  },
  {
    name: 'an access token passes like a cookie, until a removal or a logout',
    async run({ url, cachingUrl, signIn, tokenOf, calls }) {
      const admin = await signIn('admin');
      const [organization] = admin.organizations;
      const [script, token] = [new Agent(), await tokenOf(admin)];
      const foreign = { ...POST, headers: { Authorization: `bearer ${token}`, Origin: 'https://spa.example.com' } };
      const { text, cookies, headers } = await script.request(url + BILLING, foreign);
      assert.deepEqual([JSON.parse(text), cookies], [{ user: admin.id, organization }, []]);
      assert.equal(headers.get('Cache-Control'), 'private, no-store');
      calls();
      for (let count = 0; count < 3; count++) await jsonOf(script, cachingUrl + BILLING, bearer(token));
      assert.deepEqual(calls(), ['/sessions/check']);

      await server.organizations.members.remove(organization, admin.id);
      assert.deepEqual(await rejectionOf(script, url + BILLING, bearer(token)), INSUFFICIENT_SCOPE);
      assert.equal(await statusOf(script, url + BILLING, bearer(token, 'text/html')), 403);
      await server.users.revokeSessions(admin.id);
      const [status, , challenge] = await rejectionOf(script, url + guarded(), bearer(token));
      assert.deepEqual([status, challenge], [401, INVALID_TOKEN[2]]);
      assert.deepEqual(await rejectionOf(script, url + guarded()), [401, 'authentication_required', 'Bearer']);
    },
  },
  {
    name: 'a token of another application or without one needs its option',
    async run({ url, cachingUrl, signIn }) {
      const agent = await signIn();
      const ofPartner = await agent.accessTokenAt(tenant, partner);
      const ofApi = (await server.auth.login({ email: agent.email, password })).session.accessToken;
      for (const [token, accepting, refusing] of [
        [ofPartner, url, cachingUrl],
        [ofApi, cachingUrl, url],
      ]) {
        assert.equal((await jsonOf(new Agent(), accepting + guarded(), bearer(token))).user, agent.id);
        assert.deepEqual(await rejectionOf(new Agent(), refusing + guarded(), bearer(token)), INVALID_TOKEN);
      }
    },
  },
  {
    name: 'an invalid token never falls back to the cookie, and the scheme of a proxy leaves the cookie alone',
    async run({ cachingUrl, signIn, tokenOf }) {
      const agent = await signIn('admin');
      const other = new JanuaClient({ baseUrl, apiKey: (await createTenant()).secretKey });
      const ofOtherTenant = (await other.auth.register({ email: newEmail(), password })).session.accessToken;
      const forged = (await tokenOf(await signIn())).replace(/[^.]+$/, 'AAAA');
      for (const token of ['', 'undefined', forged, ofOtherTenant, serviceToken, tenant.secretKey]) {
        assert.deepEqual(await rejectionOf(agent, cachingUrl + guarded(), bearer(token)), INVALID_TOKEN, token);
        assert.equal(await statusOf(agent, cachingUrl + guarded(), bearer(token, 'text/html')), 401);
        assert.equal((await jsonOf(agent, `${cachingUrl}/open`, bearer(token))).user, null);
      }
      const basic = { headers: { Authorization: `Basic ${btoa('staging:secret')}` } };
      assert.equal((await jsonOf(agent, cachingUrl + BILLING, basic)).user, agent.id);
    },
  },
  {
    name: 'a page view with the elements costs one call',
    async run({ cachingUrl, signIn, calls }) {
      const agent = await signIn('admin', 'viewer');
      // The process loads the tenant's colour once.
      await jsonOf(agent, `${cachingUrl}/auth/session`);
      calls();
      await jsonOf(agent, cachingUrl + BILLING);
      const { organization, organizations } = await jsonOf(agent, `${cachingUrl}/auth/session`);
      assert.deepEqual([organization.id, organizations.length], [agent.organizations[0], 2]);
      assert.deepEqual(calls(), ['/sessions/check']);
    },
  },
  {
    name: 'a foreign change has no user, and a foreign link keeps it',
    async run({ url, origin, signIn }) {
      const agent = await signIn();
      for (const headers of [{ Origin: 'https://blog.example.com' }, { 'Sec-Fetch-Site': 'same-site' }]) {
        assert.equal((await jsonOf(agent, `${url}/open`, { ...POST, headers })).user, null);
        assert.equal(await statusOf(agent, url + guarded(), { ...POST, headers }), 403);
      }
      const link = { headers: { 'Sec-Fetch-Site': 'cross-site', 'Sec-Fetch-Dest': 'document' } };
      for (const init of [link, { ...POST, headers: { Origin: origin } }]) {
        assert.equal((await jsonOf(agent, `${url}/open`, init)).user, agent.id);
      }
    },
  },
  {
    name: "an IP rule judges the visitor, also in a private network and for the visitor's client",
    async run({ url, signIn }) {
      const agent = await signIn('admin');
      await server.organizations.update(agent.organizations[0], { settings: { allowedIpRanges: ['10.1.0.0/16'] } });
      assert.equal(await statusOf(agent, url + BILLING, from('10.2.2.3')), 403);
      assert.notEqual(await statusOf(agent, `${url}/client`, from('10.2.2.3')), 200);
      for (const path of [BILLING, '/client']) assert.equal(await statusOf(agent, url + path, from('10.1.2.3')), 200);
      const allowedIpRanges = ['127.0.0.0/8', '10.1.0.0/16', 'fd00::/16'];
      await server.organizations.update(agent.organizations[0], { settings: { allowedIpRanges } });
      const statuses = { '8.8.8.8:5000': 403, unknown: 403, '10.1.2.3:5000': 200, '[fd00::1]:5000': 200 };
      for (const [address, status] of Object.entries(statuses)) {
        assert.equal(await statusOf(agent, url + BILLING, from(address)), status, address);
      }
    },
  },
  {
    name: '50 checks of resources are one call, and 201 are two',
    async run({ cachingUrl, signIn, calls }) {
      const agent = await signIn('viewer');
      const ids = Array.from({ length: 50 }, (_, index) => `project-${index}`);
      const grant = { permissions: ['content:write'] };
      await server.organizations.members.resources.set(agent.organizations[0], agent.id, ids[7], grant);
      calls();
      assert.deepEqual(await jsonOf(agent, cachingUrl + route('/resources', ids)), [ids[7]]);
      assert.equal(calls().length, 1);
      const more = [ids[7], ...Array(200).keys()].map(String);
      assert.deepEqual([await jsonOf(agent, cachingUrl + route('/resources', more)), calls().length], [[ids[7]], 2]);
    },
  },
  {
    name: 'with 60 permissions, a request between two checks does not call Janua, even in a new process',
    prepare: () => definePermissions(60),
    async run({ url, cachingUrl, signIn, calls }) {
      const agent = await signIn('owner');
      assertSmall(agent, agent.login);
      calls();
      // This process has never seen the session.
      const { status, cookies } = await agent.request(cachingUrl + guarded(permission(59), 'billing:read'));
      assert.deepEqual([status, cookies, calls()], [200, [], []]);
      assertSmall(agent, await agent.signIn(url, `/${'a'.repeat(1000)}`));
    },
  },
  {
    name: 'a logout after a refresh whose cookie was not stored ends everything',
    prepare: () => setTokens({ accessTtl: 10 }),
    async run({ url, signIn, calls }) {
      const agent = await signIn();
      calls();
      await until(async () => (await jsonOf(agent.copy(), url + guarded())) && calls().includes('/auth/refresh'), 2000);
      // For 10 seconds, any key receives the same successor.
      await sleep(10_500);
      assert.equal(await statusOf(agent, `${url}/auth/logout`, POST), 303);
      assert.deepEqual(await sessionsOf(agent), []);
      assert.doesNotMatch(await hostedPage(agent, `${url}/auth/login`), /Continue as/);
      assert.deepEqual((await server.events.list({ types: 'session.reuse_detected' })).events, []);
    },
  },
  {
    name: 'after a timeout, no request waits for a hanging Janua, and valid tokens keep working',
    async prepare(applications) {
      await setTokens({ accessTtl: 10 });
      for (const application of applications) application.expired = await application.signIn();
      await setTokens({ accessTtl: 900 });
    },
    async run(application) {
      const { url, expired, signIn, calls } = application;
      const [valid, leaving] = [await signIn('admin'), await signIn()];
      application.outage = 'hang';
      calls();
      assert.equal(await statusOf(valid, url + BILLING), 200);
      assert.equal(calls().length, 1);
      await until(async () => (await statusOf(expired, url + guarded())) === 503, 1000);
      for (const [agent, path, status, init] of [
        [expired, guarded(), 503],
        [expired, '/open', 200],
        [valid, BILLING, 200],
        [valid, guarded('organizations:delete'), 403],
        [valid, '/auth/session', 200],
        [leaving, '/auth/logout', 503, POST],
      ]) {
        assert.equal(await statusOf(agent, url + path, { ...init, signal: AbortSignal.timeout(2000) }), status, path);
      }
      assert.notEqual(await statusOf(valid, `${url}/client`, { signal: AbortSignal.timeout(2000) }), 200);
      application.outage = undefined;
      await until(async () => (await statusOf(expired, url + guarded())) === 200, 500);
    },
  },
  {
    name: "a 504 or a lasting 503 for the visitor's client is a timeout, and rejects no prompt call",
    async run(application) {
      const { cachingUrl, signIn } = application;
      const [agent, other] = [await signIn('admin'), await signIn('admin')];
      const within = (delay) => ({ signal: AbortSignal.timeout(delay) });
      for (const outage of [{ status: 504 }, { status: 503, headers: { 'Retry-After': '20' } }]) {
        application.outage = outage;
        assert.notEqual(await statusOf(agent, `${cachingUrl}/client`, within(10_000)), 200);
        application.outage = 'hang';
        assert.notEqual(await statusOf(agent, `${cachingUrl}/client`, within(2000)), 200);
        const change = { ...POST, ...within(2000) };
        assert.equal(await statusOf(agent, `${cachingUrl}/auth/switch?organizationId=org_1`, change), 503);
        application.outage = undefined;
        assert.equal(await statusOf(other, `${cachingUrl}/client`), 200);
      }
    },
  },
  {
    name: 'a visitor at a rate limit stops no other visitor',
    async run(application) {
      const { url, signIn } = application;
      const [limited, other] = [await signIn(), await signIn('admin')];
      application.outage = { status: 429, headers: { 'Retry-After': '20' } };
      assert.equal(await statusOf(limited, url + guarded()), 503);
      application.outage = undefined;
      await Promise.all([1, 2, 3].map(() => jsonOf(other, `${url}/client`)));
    },
  },
  {
    name: 'the cookies stay below 3 KB with 500 permissions and the largest claims',
    async prepare() {
      await definePermissions(500);
      const claim = (name) => ({ name, value: `'${randomBytes(1450).toString('base64url')}'` });
      await setTokens({ claims: [claim('first'), claim('second')] });
    },
    async run({ cachingUrl, signIn, calls }) {
      const agent = await signIn('owner');
      assertSmall(agent, agent.login);
      calls();
      for (let count = 0; count < 3; count++) {
        const response = await agent.request(cachingUrl + guarded(permission(499)));
        assert.equal(response.status, 200);
        assertSmall(agent, response);
      }
      assert.deepEqual(calls(), ['/sessions/check']);
      assert.equal(await statusOf(await signIn('viewer'), cachingUrl + guarded(permission(499))), 403);
    },
  },
];

test('the situations', async (context) => {
  const starts = FRAMEWORKS.map((name) => startApplication(context, name, tenant, server));
  await Promise.allSettled(starts);
  const applications = await Promise.all(starts);
  for (const { name, prepare, run } of SITUATIONS) {
    await context.test(name, { concurrency: true }, async (context) => {
      for (const application of applications) application.outage = undefined;
      await prepare?.(applications);
      await Promise.all(applications.map((application) => context.test(application.name, () => run(application))));
    });
  }
});
