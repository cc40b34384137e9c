import assert from 'node:assert/strict';
import test from 'node:test';
import { setTimeout as sleep } from 'node:timers/promises';

import { JanuaClient } from '@janua/sdk';

import { Agent } from '../support/agent.js';
import { launchBrowser, newPage, signUpOn, startExample, until } from '../support/applications.js';
import { useElements } from '../support/elements.js';
import { baseUrl, createTenant, newEmail, operator, password } from '../support/node.js';
import { runOwnTests } from '../support/own-tests.js';

const SERVERS = ['express', 'nextjs', 'fastapi', 'django'];
const secret = 'whsec_c2VjcmV0IG9mIHRoZSBleGFtcGxlIHdlYmhvb2s=';

test('the example applications', { concurrency: true }, async (context) => {
  const tenant = await createTenant();
  const server = new JanuaClient({ baseUrl, apiKey: tenant.secretKey });
  const browser = await launchBrowser();
  context.after(() => browser.close());
  const start = (name) => startExample(context, name, tenant, { JANUA_WEBHOOK_SECRET: secret });
  const starts = ['react', ...SERVERS].map(async (name) => [name, await start(name)]);
  await Promise.allSettled(starts);
  const applications = Object.fromEntries(await Promise.all(starts));

  const visits = Object.entries(applications).map(([name, { url }]) =>
    context.test(`${name}: the elements work by keyboard, under a strict policy, in light and dark`, async (context) =>
      useElements(await newPage(context, browser), name, url, server),
    ),
  );
  await Promise.all(visits);

  for (const name of ['express', 'nextjs', 'b2b']) {
    await context.test(`${name}: its own tests pass`, async () =>
      runOwnTests(name, applications[name] ?? (await start(name))),
    );
  }

  await context.test('nextjs: the matcher exempts only its exact paths', async () => {
    const statusOf = async (path) => (await new Agent().request(applications.nextjs.url + path)).status;
    for (const path of ['/favicon-icon/secret', '/favicon.ico/secret']) assert.equal(await statusOf(path), 303);
    assert.equal(await statusOf('/favicon.ico'), 404);
  });

  await context.test('nextjs: a page reads the claims with which the guard has admitted a new owner', async () => {
    const [agent, { url }] = [new Agent(), applications.nextjs];
    await agent.signIn(url);
    const [user] = (await server.users.list({ email: agent.email })).users;
    const { id } = await server.organizations.create({ name: 'Acme', ownerId: user.id });
    const { text, headers } = await agent.request(`${url}/billing/organization`);
    assert.equal(text, id);
    assert.doesNotMatch([...headers.keys()].join(), /x-middleware-request/);
  });

  for (const name of ['nextjs', 'fastapi', 'django']) {
    await context.test(`${name}: a webhook needs a signature, and no login`, async () => {
      const url = `${applications[name].url.replace('localhost', '127.0.0.1')}/webhooks`;
      assert.equal((await fetch(url, { method: 'POST', body: '{}' })).status, 400);
      await server.webhooks.create({ url, secret, events: ['group.created'] });
      await server.groups.create({ name });
      await until(() => applications[name].output.includes('Received group.created'));
    });
  }

  await operator.admin.tenants.update(tenant.id, { settings: { tokens: { accessTtl: 10 } } });
  const journeys = Object.entries(applications).map(([name, { url }]) =>
    context.test(`${name}: sign up, protected page, refresh and logout in Chromium`, async (context) => {
      const page = await newPage(context, browser);
      const email = newEmail(name);
      const greeting = page.getByRole('heading', { name: `Hello ${email}` });
      const stored = async () => {
        if (name === 'react')
          return page.evaluate(() => JSON.parse(localStorage['janua.session'] ?? '{}').refreshToken);
        const cookie = `janua-app-${new URL(url).port}.refresh-`;
        return (await page.context().cookies()).find((one) => one.name.startsWith(cookie))?.value;
      };
      const openDashboard = async () => {
        await page.goto(`${url}/dashboard`);
        if (name === 'react') await page.getByRole('button', { name: 'Sign in' }).click();
        await page.waitForURL(/\/ui\/sign-in/);
      };

      await openDashboard();
      await signUpOn(page, email, password);
      await page.waitForURL(`${url}/dashboard`);
      await greeting.waitFor();
      assert.doesNotMatch(await page.evaluate(() => document.cookie), /janua-app/);

      const first = await stored();
      // The access token expires.
      await sleep(11_000);
      await page.reload();
      await greeting.waitFor();
      assert.ok(first && (await stored()) !== first);

      await page.getByRole('button', { name: `Account: ${email}` }).click();
      await page.getByRole('menuitem', { name: 'Sign out' }).click();
      await page.getByRole('heading', { name: 'Home' }).waitFor();
      assert.equal(await stored(), undefined);
      const [user] = (await server.users.list({ email })).users;
      assert.deepEqual((await server.users.sessions(user.id)).sessions, []);
      await openDashboard();
    }),
  );
  await Promise.all(journeys);

  // A few visitors already overlap in each process. `tests/long/full-size` also fills its queues.
  const visitors = Array.from({ length: process.env.TEST_SIZE === 'full' ? 200 : 25 }, () => new Agent());
  for (const name of SERVERS) {
    await context.test(`${name}: no response of parallel visitors belongs to another one`, async () => {
      const { url } = applications[name];
      // The tenant's hashing and the listening socket have queues of a limited length.
      const waiting = visitors.values();
      const signIn = async () => {
        for (const visitor of waiting) await visitor.signIn(url);
      };
      await Promise.all([signIn(), signIn(), signIn()]);

      const visit = async (visitor) => {
        // A process that is this busy may miss its time limit for Janua. It says so, and keeps the cookie.
        let response;
        await until(async () => (response = await visitor.request(`${url}/dashboard`)).status !== 503);
        assert.deepEqual([...new Set(response.text.match(/user-[\d-]+@example\.com/g))], [visitor.email]);
        assert.match(response.headers.get('Cache-Control'), /no-store/);
        return response.cookies.length > 0;
      };
      // All access tokens need a refresh.
      await sleep(7_500);
      const refreshed = await Promise.all(visitors.map((one) => Promise.all([visit(one), visit(one)])));
      assert.ok(refreshed.flat().every(Boolean));
      // The new cookies belong to their visitors too.
      await Promise.all(visitors.map(visit));
      assert.notEqual((await new Agent().request(`${url}/dashboard`)).status, 200);
      assert.match((await visitors[0].request(`${url}/billing`)).location, /prompt=select_organization/);
    });
  }
});

for (const name of ['webhooks.js', 'webhooks.py']) {
  test(`${name} receives the events of a node`, async (context) => {
    const tenant = await createTenant();
    const server = new JanuaClient({ baseUrl, apiKey: tenant.secretKey });
    const application = await startExample(context, name, tenant, { JANUA_WEBHOOK_SECRET: secret });
    const url = `${application.url.replace('localhost', '127.0.0.1')}/webhooks`;
    await server.webhooks.create({ url, secret, events: ['user.created', 'user.deleted'] });
    const user = await server.users.create({ email: newEmail() });
    await until(() => application.output.includes(`Welcome ${user.email}`));
    await server.users.delete(user.id);
    await until(() => application.output.includes(`Delete the data of ${user.id}`));
    const forged = await fetch(url, { method: 'POST', headers: { 'Content-Type': 'application/json' }, body: '{}' });
    assert.equal(forged.status, 400);
  });
}
