/** Resources and settings of a configuration file. */

import assert from 'node:assert/strict';
import { readFileSync } from 'node:fs';
import test, { after } from 'node:test';

import { launch, Visitor } from './browser.mjs';
import { Node, until } from './server.mjs';

const REASON = 'Managed by git. Change it in the configuration file.';

const node = await Node.start();
const browser = await launch();
after(() => browser.close());
const visitor = await Visitor.signIn(browser, node);
const { page, dialog } = visitor;
const tenant = await node.createTenant('acme', 'Acme');
await tenant.api('PUT /tenant/configuration', {
  source: 'git',
  settings: { accessKeys: { enabled: true }, tokens: { accessTtl: 600, claims: [{ name: 'plan', value: "'free'" }] } },
  groups: { admins: {} },
  clients: { grafana: { name: 'Grafana', redirectUris: ['https://grafana.example.com/callback'] } },
  hooks: { login: { url: 'http://localhost:9/login' } },
  apiKeys: { deploy: { type: 'secret', scopes: ['users:read'] } },
});
const client = `applications/${(await tenant.api('GET /clients')).clients[0].id}`;
const group = `groups/${(await tenant.api('GET /groups')).groups[0].id}`;

const open = (route) => visitor.open(`${tenant.id}/${route}`);
const obstacle = (label, scope) => visitor.button(label, scope).getAttribute('title');

async function perform(label, scope) {
  await visitor.button(label, scope).click();
  await visitor.button(label, dialog).click();
  if (label === 'Rotate secret') await visitor.button('Done', dialog).click();
  await dialog.waitFor({ state: 'hidden' });
}

test('an application can only be disabled, and its secret rotated', async () => {
  await open('applications');
  await visitor.see('Managed by git');
  await open(client);
  await visitor.see(REASON);
  await perform('Rotate secret');
  await open(`${client}/settings`);
  assert.ok(await page.getByLabel('Home URL').isDisabled());
  await perform('Disable');
  assert.deepEqual([await obstacle('Enable'), await obstacle('Delete application')], [REASON, REASON]);
});

test('a hook can be disabled, a key revoked, and a group receives members', async () => {
  await open('hooks');
  assert.equal(await obstacle('Edit'), REASON);
  await perform('Disable');
  await open('api-keys');
  const key = visitor.row('Managed by git');
  assert.equal(await obstacle('Edit', key), REASON);
  await perform('Revoke', key);
  await open(group);
  await visitor.see(REASON);
  assert.ok(await visitor.button('Add member').isEnabled());
});

test('only the settings of the file are disabled', async () => {
  await open('sign-in/tokens');
  const field = (name) => page.locator(`[name="settings.tokens.${name}"]`);
  assert.ok(await field('accessTtl').isDisabled());
  assert.equal(await obstacle('Edit', visitor.row('plan')), REASON);
  assert.ok(await page.getByLabel('Allow access keys').isEnabled());
  await field('sessionTtl').fill('3');
  await field('sessionTtl').press('Enter');
  await visitor.see('Saved');
  await visitor.check('settings');
});

test('an export is changed and applied, with exactly the plan that was shown', async () => {
  const { id, api } = await node.createTenant('shop', 'Shop');
  await api('POST /groups', { name: 'staff' });
  await visitor.open(`${id}/configuration`);
  const [file] = await Promise.all([page.waitForEvent('download'), perform('Export')]);
  const exported = JSON.parse(readFileSync(await file.path(), 'utf8'));
  const wiki = { name: 'Wiki', redirectUris: ['https://wiki.example.com/callback'] };
  const groups = { ...exported.groups, admins: {} };
  const buffer = Buffer.from(JSON.stringify({ ...exported, groups, clients: { wiki } }));
  await page.getByLabel('File').setInputFiles({ name: 'shop.json', mimeType: 'application/json', buffer });
  await until('the form has the file', async () => (await page.getByLabel('Document').inputValue()).includes('Wiki'));
  await visitor.button('Show plan').click();
  await visitor.row('groups.admins').getByText('Create').waitFor();
  await visitor.row('groups.staff').getByText('managedBy').waitFor();
  await visitor.check('plan');

  await api('POST /groups', { name: 'admins' });
  await visitor.button('Apply').click();
  await visitor.see('Show the plan again.');
  assert.equal((await api('GET /clients')).totalCount, 0);
  await visitor.button('Show plan').click();
  await visitor.row('groups.admins').getByText('Change').waitFor();
  await visitor.button('Apply').click();
  await dialog.getByText(/"clients.wiki": "jcs_/).waitFor();
  await visitor.check('secrets', /status of 412/);
  await visitor.button('Done').click();

  await page.getByLabel('Document').fill(JSON.stringify({ groups, clients: {} }));
  await visitor.button('Show plan').click();
  await visitor.row('clients.wiki').getByText('Delete').waitFor();
  await visitor.button('Apply').click();
  await until('the application is deleted', async () => (await api('GET /clients')).totalCount === 0);
});

test('a button allows a redirect URI that a former pattern covers', async () => {
  const { id, api } = await node.createTenant('moved', 'Moved');
  const shop = { name: 'Shop', redirectUris: ['https://shop.example.com/'], redirectPatterns: ['https://shop.example.com/*'] };
  await api('PUT /tenant/configuration', { source: 'git', clients: { shop } });
  const uri = 'https://shop.example.com/cart';
  const query = new URLSearchParams({ client_id: 'shop', response_type: 'code', scope: 'openid', redirect_uri: uri });
  const authorize = async () => (await fetch(`${node.url}/tenants/${id}/oauth/authorize?${query}`, { redirect: 'manual' })).status;
  assert.equal(await authorize(), 400);

  await visitor.open(`${id}/applications/${(await api('GET /clients')).clients[0].id}`);
  await visitor.row(uri).getByText('Refused, sent by a visitor').waitFor();
  await visitor.check('refused-redirect-uris');
  await perform('Allow', visitor.row(uri));
  await visitor.row(uri).getByText('Allowed').waitFor();
  assert.equal(await authorize(), 303);
});
