/** Every page in every state. `check` runs axe-core and reads the browser's log. */

import assert from 'node:assert/strict';
import test, { after } from 'node:test';

import { DESKTOP, launch, PHONE, Visitor } from './browser.mjs';
import { allPages, createBackup, LISTS, OPERATOR_PAGES, seed, tenantPages } from './seed.mjs';
import { Node } from './server.mjs';

const MAX_REQUESTS = 5;
const HOSTILE = `"'><img src=x onerror=alert(1)><script>alert(2)</script>`;

const node = await Node.start();
const browser = await launch();
after(() => browser.close());
const visitor = await Visitor.signIn(browser, node);
const { page } = visitor;
const data = await seed(node, 'acme', (text) => text + HOSTILE);
const inTenant = (pages) => pages.map((name) => `${data.tenant.id}/${name}`);

/** One address for each page that loads data of its own. */
const LOADING = inTenant([
  ...LISTS,
  ...OPERATOR_PAGES,
  'administrators',
  `users/${data.user.id}`,
  `organizations/${data.organization.id}`,
  `applications/${data.client.id}`,
  `webhooks/${data.webhook.id}`,
]);

/** Tests all pages, and then reports the failures together. */
async function each(routes, check) {
  const failures = [];
  for (const route of routes) await check(route).catch((error) => failures.push(`${route}: ${error.message}`));
  assert.ok(failures.length === 0, failures.join('\n'));
}

/** Answers the requests of pages by `handler`. Those of the frame stay untouched. */
async function intercept(context, handler) {
  await visitor.open(`${data.tenant.id}/sign-in`);
  await page.route(({ pathname }) => !/^\/(console|health|admin\/me$|tenant$)/.test(pathname), handler);
  context.after(() => page.unrouteAll({ behavior: 'ignoreErrors' }));
}

test('an empty list has one sentence, its first action and the curl command', async () => {
  const { id } = await node.createTenant('empty', 'Empty');
  await each(
    ['overview', 'users', 'organizations', 'applications', 'applications?view=apis', 'webhooks', 'backups'],
    async (name) => {
      await visitor.open(`${id}/${name}`);
      if (name === 'overview') await visitor.see('0 of 4 steps done');
      else assert.match(await page.locator('.empty:has(button) pre').innerText(), /^curl .*\$JANUA_/s, name);
      await visitor.check(name);
    },
  );
  await createBackup(node);
});

test('a search without a match differs from an empty list', async () => {
  await each(
    inTenant(['users?search=zz', 'organizations?search=zz', 'tenants?search=zz', 'audit?type=role.deleted']),
    async (route) => {
      await visitor.open(route);
      await visitor.see('Nothing matches your search.');
      await visitor.check(route);
    },
  );
});

test('each page needs at most five requests, and shows hostile text as text', async () => {
  page.on('dialog', () => assert.fail('a script has run'));
  const blank = `${data.tenant.id}/nothing`;
  await visitor.open(blank);
  visitor.requests = [];
  await visitor.reload();
  const ofFrame = [...visitor.requests];
  let hostile = 0;
  await each(inTenant(allPages(data)), async (route) => {
    await visitor.open(blank);
    visitor.requests = [...ofFrame];
    await visitor.open(route);
    assert.ok(visitor.requests.length <= MAX_REQUESTS, `${route}: ${visitor.requests.map((request) => request.url())}`);
    assert.equal(await page.locator('#app :is(script, [onerror], .failure)').count(), 0, route);
    // The editor of emails names a placeholder on purpose.
    const text = (await page.locator('main').innerText()).replace('Placeholders: {brand}', '');
    assert.doesNotMatch(text, /undefined|NaN|\[object |{\w+}/, route);
    hostile += await page.locator('main').getByText(HOSTILE).count();
    await visitor.check(route);
  });
  assert.ok(hostile > 50, `${hostile} hostile texts`);
});

test('each page works in Spanish, in the dark and at 390 px', async (context) => {
  await visitor.open(`${data.tenant.id}/administrators/account`);
  await page.getByLabel('Language').selectOption('es');
  await visitor.see('Preferencias');
  await page.emulateMedia({ colorScheme: 'dark' });
  await page.setViewportSize(PHONE);
  context.after(async () => {
    await page.evaluate(() => localStorage.clear());
    await page.emulateMedia({ colorScheme: 'light' });
    await page.setViewportSize(DESKTOP);
    await visitor.reload();
  });
  await each(inTenant(allPages(data)), async (route) => {
    await visitor.open(route);
    await visitor.check(route);
  });
  await visitor.button('Menú').click();
  await page.getByRole('link', { name: 'Usuarios' }).click();
  await page.getByRole('heading', { name: 'Usuarios' }).waitFor();
});

test('a loading page keeps its frame, shows placeholders, and names the request after 10 seconds', async (context) => {
  const waiting = [];
  await intercept(context, (route) => waiting.push(route));
  await each(LOADING, async (route) => {
    await visitor.go(route);
    await page.locator('.placeholder').first().waitFor();
    await visitor.check(route);
  });
  await visitor.see(`Still waiting for GET /webhooks/${data.webhook.id}`);
  await visitor.check('stalled');
  await Promise.all(waiting.map((route) => route.continue()));
});

test('a failed page shows message and request id, and tries again', async (context) => {
  const json = { success: false, error: { code: 'internal_error', message: 'The disk is on fire' } };
  await intercept(context, (route) => route.fulfill({ status: 500, json, headers: { 'X-Request-ID': 'req_42' } }));
  await each(LOADING, async (route) => {
    await visitor.open(route);
    assert.match(await page.getByRole('alert').first().innerText(), /The disk is on fire.*req_42.*Try again/s);
    await visitor.check(route, /status of 500/);
  });
  await page.unrouteAll();
  await visitor.button('Try again').click();
  await visitor.see('Backlog');
});

test('an unknown page, item or tenant is no dead end', async () => {
  const texts = {
    [`${data.tenant.id}/nothing`]: 'Page not found',
    [`${data.tenant.id}/users/usr_0`]: 'This item does not exist',
    'ten_gone/users': 'Tenant not found',
  };
  for (const [route, text] of Object.entries(texts)) {
    await visitor.open(route);
    await visitor.see(text);
    await visitor.check(route, /status of 404/);
  }
});

test('without a quorum, each page keeps its data and disables its actions', async (context) => {
  const nodes = [{ id: 2, name: 'node-2', reachable: false }];
  await page.route('**/health/cluster', (route) =>
    route.fulfill({ json: { data: { nodes, shardsWithoutQuorum: [0] } } }),
  );
  context.after(() => page.unrouteAll({ behavior: 'ignoreErrors' }));
  await visitor.see('Unreachable: node-2.');
  await each(LOADING, async (route) => {
    await visitor.open(route);
    assert.equal(
      await page.locator('.outdated button:is(.primary, .danger):not([aria-disabled=true])').count(),
      0,
      route,
    );
    await visitor.check(route);
  });
});

test('a viewer sees each page of the tenant, and each forbidden action names its role', async () => {
  const grants = [{ role: 'viewer', tenantId: data.tenant.id }];
  const viewer = await Visitor.signIn(browser, node, { name: `Vera${HOSTILE}`, email: 'vera@example.com', grants });
  await each(inTenant(tenantPages(data)), async (route) => {
    await viewer.open(route);
    assert.deepEqual(viewer.errors, [], route);
    const enabled = await viewer.page
      .locator('main button:is(.primary, .danger):not([aria-disabled=true])')
      .allInnerTexts();
    if (!route.endsWith('account')) assert.deepEqual(enabled, [], route);
  });
  await viewer.open(`${data.tenant.id}/users/${data.user.id}`);
  assert.equal(await viewer.button('Unlock').getAttribute('title'), 'Requires the role Support.');
  assert.equal(await viewer.button('Delete user').getAttribute('title'), 'Requires the role Administrator.');
  await viewer.check('user');
  await viewer.open(`${data.tenant.id}/cluster`);
  await viewer.see('Requires the role Operator.');
  await viewer.check('cluster');
});
