/** Two administrators work on the same page. Neither undoes the change of the other. */

import assert from 'node:assert/strict';
import test, { after } from 'node:test';

import { launch, Visitor } from './browser.mjs';
import { Node } from './server.mjs';

const node = await Node.start();
const browser = await launch();
after(() => browser.close());
const olivia = await Visitor.signIn(browser, node);
const pat = await Visitor.signIn(browser, node, { name: 'Pat', email: 'pat@example.com' });
const { page, dialog } = olivia;
const { id, api } = await node.createTenant('acme', 'Acme');

const openBoth = (route) => Promise.all([olivia, pat].map((one) => one.open(`${id}/${route}`)));
const submit = (visitor) => visitor.dialog.locator('footer button').last().click();
const fault = (text) => page.locator('.fault', { hasText: text }).waitFor();

async function act(visitor, label, values, scope) {
  await visitor.button(label, scope).click();
  await visitor.fill(visitor.dialog, values);
  await submit(visitor);
  await visitor.dialog.waitFor({ state: 'detached' });
}

test('a revoked access stays revoked when a colleague changes the same rule', async () => {
  const [ada, bob, eve] = await Promise.all(
    ['ada', 'bob', 'eve'].map((name) => api('POST /users', { email: `${name}@example.com` })),
  );
  const access = { allow: { userIds: [ada.id, bob.id] } };
  const wiki = await api('POST /clients', { name: 'Wiki', redirectUris: ['https://wiki.example/'], access });
  await openBoth(`applications/${wiki.id}/access`);
  await pat.page.getByLabel('bob@example.com').uncheck();
  await pat.button('Save').click();
  await pat.see('Saved Wiki.');

  await page.getByLabel('eve@example.com').check();
  await olivia.button('Save').click();
  await fault('It now has their change and yours.');
  const admitted = async () => (await api(`GET /clients/${wiki.id}`)).access.allow.userIds.toSorted();
  assert.deepEqual(await admitted(), [ada.id]);
  await olivia.check('conflict');
  await olivia.button('Save').click();
  await olivia.see('Saved Wiki.');
  assert.deepEqual(await admitted(), [ada.id, eve.id].toSorted());
});

test('the server refuses a change that arrives between the last read and the request', async () => {
  const shop = await api('POST /clients', { name: 'Shop', redirectUris: ['https://shop.example/'], access: { allow: null } });
  await olivia.open(`${id}/applications/${shop.id}/access`);
  await page.getByLabel('Allowed IP ranges').fill('10.0.0.0/8');
  const address = `**/clients/${shop.id}`;
  await page.route(address, async (route) => {
    if (route.request().method() === 'PATCH')
      await api(`PATCH /clients/${shop.id}`, { access: { allowedIpRanges: ['192.0.2.0/24'] } });
    await route.continue();
  });
  await olivia.button('Save').click();
  await olivia.see('Somebody else has changed these settings.');
  await page.unroute(address);
  assert.deepEqual((await api(`GET /clients/${shop.id}`)).access.allowedIpRanges, ['192.0.2.0/24']);
  await olivia.button('Try again').click();
  await fault('It now has their change and yours.');
  await olivia.check('refused', /status of 412/);
});

test('a new role of an administrator restores no role in another tenant, and shows the role of a colleague', async () => {
  const grants = [
    { role: 'viewer', tenantId: id },
    { role: 'admin', tenantId: 'default' },
  ];
  const sam = await node.api('POST /admin/administrators', { name: 'Sam', email: 'sam@example.com', grants });
  await openBoth('administrators');
  await olivia.button('Change role', olivia.row('Sam')).click();
  await olivia.fill(dialog, { Support: true });
  await node.api(`PATCH /admin/administrators/${sam.id}`, { grants: [grants[0]] });
  await act(pat, 'Change role', { 'Can change everything': true }, pat.row('Sam'));
  await submit(olivia);
  await fault('Somebody else has changed this to: Admin');
  await olivia.check('role');
  await submit(olivia);
  await olivia.see('Changed the role of Sam.');
  const { administrators } = await node.api('GET /admin/administrators?email=sam@example.com');
  assert.deepEqual(administrators[0].grants, [{ role: 'support', tenantId: id }]);
});

test('an invitation does not change the role of an administrator', async () => {
  await olivia.button('Invite administrator').click();
  await olivia.fill(dialog, { Name: 'Sam', 'Email address': 'sam@example.com' });
  await submit(olivia);
  await fault('Already has the role support');
  await olivia.check('invitation', /status of 400/);
  await page.keyboard.press('Escape');
});

test('two texts of one language are both saved, also after Back and a reload', async () => {
  await openBoth('texts?row=sign_in');
  await pat.open(`${id}/texts?row=email`);
  await olivia.open(`${id}/users`);
  await page.goBack();
  await olivia.reload();
  for (const [visitor, text] of [
    [pat, 'Work address'],
    [olivia, 'Enter'],
  ]) {
    await visitor.page.locator('.details textarea').fill(text);
    await visitor.button('Save', visitor.page.locator('.details')).click();
    await visitor.see(/^Saved /);
  }
  assert.deepEqual((await api('GET /tenant/texts/en')).texts, { email: 'Work address', sign_in: 'Enter' });
});

test('a new provider replaces none that a colleague has added meanwhile', async () => {
  await openBoth('sign-in/providers');
  for (const [visitor, clientId] of [
    [pat, 'first'],
    [olivia, 'second'],
  ]) {
    await visitor.button('Add provider').click();
    await visitor.button('OpenID Connect').click();
    const values = { Name: 'corp', Issuer: 'https://login.example', 'Client ID': clientId, 'Client secret': 'secret' };
    await visitor.fill(visitor.dialog, values);
    await submit(visitor);
    await visitor.see(visitor === pat ? 'Provider saved.' : 'This name is in use.');
  }
  assert.equal((await api('GET /tenant')).settings.oauth.corp.clientId, 'first');
  await page.keyboard.press('Escape');
});

test('an entry that a colleague has removed takes no other one with it', async () => {
  const claims = ['one', 'two'].map((name) => ({ name, value: '1' }));
  await api('PATCH /tenant', { settings: { tokens: { claims } } });
  await olivia.reload();
  await olivia.open(`${id}/sign-in/tokens`);
  await olivia.button('Remove', olivia.row('one')).click();
  await api('PATCH /tenant', { settings: { tokens: { claims: [claims[1], { name: 'three', value: '1' }] } } });
  await submit(olivia);
  await olivia.see('Somebody else has changed or removed this.');
  const names = (await api('GET /tenant')).settings.tokens.claims.map(({ name }) => name);
  assert.deepEqual(names, ['two', 'three']);
  await page.keyboard.press('Escape');
});

test('a row that is gone says so, and leaves the list', async () => {
  await api('POST /permissions', { id: 'reports:read', name: 'Read reports' });
  await olivia.open(`${id}/permissions?search=reports`);
  await olivia.button('Delete', olivia.row('reports:read')).click();
  await api('DELETE /permissions/reports:read');
  await submit(olivia);
  await olivia.see('This item does not exist, or it was deleted.');
  assert.equal(await dialog.getByRole('button', { name: 'Try again' }).count(), 0);
  await page.keyboard.press('Escape');
  assert.equal(await olivia.row('reports:read').count(), 0);
  await olivia.check('gone', /status of 404/);
});
