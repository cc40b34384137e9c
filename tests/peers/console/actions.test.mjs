/** The actions of each page, against a node. */

import assert from 'node:assert/strict';
import { execFileSync } from 'node:child_process';
import { readFileSync } from 'node:fs';
import test, { after, afterEach } from 'node:test';

import { launch, Visitor } from './browser.mjs';
import { IDP_METADATA, seed } from './seed.mjs';
import { Node, PASSWORD, PROGRAM, serve, until } from './server.mjs';

const node = await Node.start();
const browser = await launch();
after(() => browser.close());
const visitor = await Visitor.signIn(browser, node);
const { page, dialog } = visitor;
const { tenant, user, organization, connection, client, shop, webhook } = await seed(node, 'acme');
const { api } = tenant;
/** A user whom no test deletes. */
const OWNER = 'noah@globex.example';
const open = (name) => visitor.open(`${tenant.id}/${name}`);

afterEach(async () => {
  await page.keyboard.press('Escape');
  assert.deepEqual(visitor.errors.splice(0), []);
});

/** Opens the dialog of an action, fills and submits it. Returns the text of its result, if it has one. */
async function act(label, values = {}, scope = page) {
  await visitor.button(label, scope).click();
  await visitor.fill(dialog, values);
  if (Object.keys(values).length > 0) await visitor.check(label);
  await dialog.locator('footer button').last().click();
  return outcome();
}

async function outcome() {
  await dialog.locator('form:not(:has(.failure))').waitFor({ state: 'detached' });
  const [text] = await dialog.allInnerTexts();
  if (text) {
    assert.doesNotMatch(text, /Try again/);
    await visitor.button('Done').click();
  }
  await visitor.settle();
  return text;
}

/** Fills and saves the form of a card. */
async function save(title, values) {
  const card = visitor.card(title);
  await visitor.fill(card, values);
  await visitor.button('Save', card).click();
  await card.locator('form[aria-busy=false] button.plain[aria-disabled=true]').waitFor();
}

async function download(label, scope) {
  const [file] = await Promise.all([page.waitForEvent('download'), act(label, {}, scope)]);
  return readFileSync(await file.path());
}

test('an administrator impersonates a user', async () => {
  await open('sign-in/security');
  await save('Impersonation', { 'Allow impersonation': true });
  await open(`users/${user.id}`);
  assert.match(await act('Impersonate', { Reason: 'Ticket 4711' }), /expires in 60 seconds/);
});

test('support exports the data of a user', async () => {
  await open(`users/${user.id}`);
  const exported = JSON.parse(await download('Export data'));
  assert.deepEqual([exported.user.id, exported.eventsComplete], [user.id, true]);
});

test('group', async () => {
  const provider = { clientId: 'janua', issuer: 'https://login.example' };
  await api('PATCH /tenant', { settings: { oauth: { corp: provider } } });
  await open('groups');
  await act('Create group', { Name: 'Sales' });
  await visitor.button('Add member').click();
  await dialog.getByRole('searchbox').fill(user.email);
  await dialog.getByLabel(user.email).check();
  await visitor.button('Add member', dialog).click();
  await outcome();
  const [{ id, memberCount }] = (await api('GET /groups?search=sales')).groups;
  assert.equal(memberCount, 1);
  await act('Remove');
  await visitor.see('The group has no direct members.');
  await open(`groups/${id}/settings`);
  await save('Profile', { Name: 'Field' });
  await act('Edit', { 'Groups at the provider': 'emea' }, page.getByRole('row', { name: 'corp' }));
  assert.deepEqual((await api('GET /tenant')).settings.oauth.corp.groupMapping, [{ group: 'emea', groupId: id }]);
  await act('Delete group', { 'Type Field to confirm': 'Field' });
  await api('PATCH /tenant', { settings: { oauth: { corp: null } } });
});

test('user', async () => {
  const current = () => api(`GET /users/${user.id}`);
  await open(`users/${user.id}`);
  await visitor.see('The lock ends');
  await visitor.see('Last failed login');
  await act('Unlock');
  assert.equal(await page.locator('.blocker').count(), 0);
  await visitor.card('Applications that would refuse this user').getByText('mfa_required').waitFor();
  await api(`PATCH /clients/${shop.id}`, { access: { mfa: 'optional' } });
  await visitor.reload();
  await visitor.see('Nothing keeps this user from signing in.');
  await save('Profile', { 'Last name': 'Murray' });
  await save('Metadata', { 'User metadata': '{"plan": "pro"}' });
  assert.deepEqual((await current()).metadata, { plan: 'pro' });
  await act('Send email', { 'Magic link': true });
  await act('End session');
  await visitor.see('Ends 1 session.');
  await act('End all sessions');
  await act('Set password', { 'New password': `${PASSWORD}2` });
  await act('Suspend user');
  assert.equal((await current()).status, 'suspended');
  await act('Reactivate');
  await act('Reset account', { 'to confirm': 'Grace Murray' });
  assert.equal((await current()).hasPassword, false);
  await visitor.see('The account of Grace Murray was reset');

  await visitor.button('Delete user').click();
  assert.equal(await visitor.button('Delete user', dialog).isDisabled(), true);
  await page.keyboard.press('Escape');
  await act('Delete user', { 'to confirm': 'Grace Murray' });
  assert.equal((await api(`GET /users?email=${user.email}`)).totalCount, 0);
});

test('sort users, and act on a selection', async () => {
  const team = await node.createTenant('team', 'Team');
  const users = [];
  for (const name of ['ann', 'bob', 'cy']) users.push(await team.api('POST /users', { email: `${name}@example.com` }));
  const group = await team.api('POST /groups', { name: 'Pilots' });
  const statuses = async () => (await team.api('GET /users?order=oldest')).users.map(({ status }) => status);
  await visitor.open(`${team.id}/users`);
  await page.locator('tbody tr').first().getByText('cy@example.com').waitFor();
  await page.getByLabel('Order').selectOption('Oldest first');
  await page.locator('tbody tr').first().getByText('ann@example.com').waitFor();

  await visitor.fill(page, { 'Select ann@': true, 'Select cy@': true });
  await visitor.check('selection');
  await act('Suspend');
  assert.deepEqual(await statuses(), ['suspended', 'active', 'suspended']);
  await visitor.fill(page, { 'Select all': true });
  await act('Reactivate');
  await visitor.see('Done for 2 users.');
  await act('Add to group', { Pilots: true });
  assert.equal((await team.api(`GET /groups/${group.id}`)).memberCount, 3);

  await team.api(`DELETE /users/${users[0].id}`);
  assert.match(await act('Delete', { 'to confirm': '3 users' }), /were not changed.*ann@example.com/s);
  assert.match(visitor.errors.shift(), /status of 404/);
  assert.deepEqual(await statuses(), []);
});

test('SAML connection', async () => {
  const path = `organizations/${organization.id}`;
  await open(`${path}/single-sign-on?row=${connection.id}`);
  for (const text of ['Warning', connection.warnings[0].message, connection.certificates[0].fingerprint])
    await visitor.see(text);
  await visitor.see(/Last error: structure/);
  await visitor.button('Copy ACS URL').click();
  assert.equal(await page.evaluate(() => navigator.clipboard.readText()), connection.acsUrl);
  await act('Delete', {}, visitor.row('SAML'));

  // An identity provider needs the three values before it has metadata.
  const shown = await act('Add SAML connection', { 'Attribute: Email address': 'upn' });
  const saved = async () => (await api(`GET /${path}/connections`)).connections.find(({ type }) => type === 'saml');
  const { spEntityId, acsUrl, spMetadataUrl, enabled } = await saved();
  assert.ok(!enabled && [spEntityId, acsUrl, spMetadataUrl].every((value) => shown.includes(`${value}\n`)), shown);

  const edit = (values) => act('Edit', values, visitor.row('SAML'));
  const metadataUrl = await serve((_, response) => response.end(IDP_METADATA));
  const redirect = 'https://app.acme.example/callback';
  await edit({ 'Metadata URL': metadataUrl, 'Attribute: Groups': 'teams', 'IdP-initiated': { option: redirect } });
  await edit({ 'Trust its MFA': true, 'Entity ID': 'urn:former' });
  assert.equal((await saved()).spEntityId, 'urn:former');
  assert.equal((await saved()).trustMfa, true);
  await act('Enable', {}, visitor.row('https://idp.example/saml'));
  const { attributeMapping, idpInitiatedRedirectUri } = await saved();
  assert.deepEqual([attributeMapping, idpInitiatedRedirectUri], [{ email: 'upn', groups: 'teams' }, redirect]);

  const xml = IDP_METADATA.replace('example/saml', 'example/next');
  const cleared = { 'Attribute: Email address': '', 'IdP-initiated': { option: 'Disabled' } };
  await edit({ 'Metadata URL': '', 'metadata XML': xml, ...cleared });
  await visitor.see('https://idp.example/next');
  const last = await saved();
  assert.deepEqual([last.metadataUrl, last.attributeMapping, last.idpInitiatedRedirectUri], [null, { groups: 'teams' }, null]);
});

test('OIDC connection', async () => {
  const path = `organizations/${organization.id}`;
  await open(`${path}/single-sign-on`);
  const shown = await act('Add OIDC connection', { 'Client ID': 'console', 'Client secret': 'secret' });
  const saved = async () => (await api(`GET /${path}/connections`)).connections.find((one) => one.clientId === 'console');
  assert.ok(shown.includes((await saved()).redirectUri), shown);
  const row = page.getByRole('row').filter({ hasText: 'OIDC' }).last();
  await act('Edit', { 'Groups claim': 'teams', 'Add new members': false }, row);
  assert.equal((await saved()).groupsClaim, 'teams');
  assert.equal((await saved()).jitProvisioning, false);
  await act('Delete', {}, row);
});

test('the role mapping warns before its first entry, and groups then decide', async () => {
  const { id } = await api('POST /organizations', { name: 'Hooli' });
  const path = `organizations/${id}`;
  const inHooli = { 'X-Organization-ID': id };
  await api(`POST /${path}/domains`, { domain: 'hooli.example', verified: true });
  await api('POST /scim/v2/Users', { userName: 'gavin@hooli.example' }, inHooli);
  const [gavin] = (await api(`GET /${path}/members?search=gavin`)).members;
  await api('POST /scim/v2/Groups', { displayName: 'Sales', members: [{ value: gavin.id }] }, inHooli);
  await api(`POST /${path}/members/${gavin.id}/role`, { role: 'admin' });
  await open(`${path}/directory`);
  await visitor.card('Groups').getByText('Sales', { exact: true }).waitFor();
  await open(path);
  await visitor.row('gavin@').getByText('Manual').waitFor();

  await open(`${path}/role-mapping`);
  const card = visitor.card('Role mapping');
  for (const _ of [1, 2, 3]) await visitor.button('Add rule').click();
  await visitor.fill(card, {
    'Default role': { option: 'Viewer' },
    'Group at the provider 1': 'Sales',
    'Role by group 1': { option: 'Member' },
    'Group at the provider 2': 'Mistake',
    'Group at the provider 3': 'IT',
    'Role by group 3': { option: 'Administrator' },
  });
  await visitor.button('Remove Mistake').click();
  await visitor.see('These members lose rights: gavin@hooli.example (Administrator → Member).');
  await visitor.check('role mapping');
  await save('Role mapping', {});
  const groups = { IT: 'admin', Sales: 'member' };
  assert.deepEqual(await api(`GET /${path}/role-mapping`), { defaultRole: 'viewer', groups });
  assert.equal(await card.getByText('These members lose rights').count(), 0);
  await save('Role mapping', { 'Default role': { option: 'Member' } });
  assert.deepEqual(await api(`GET /${path}/role-mapping`), { defaultRole: 'member', groups });

  await open(path);
  const row = visitor.row('gavin@');
  await row.getByText('Groups', { exact: true }).waitFor();
  assert.equal(await row.getByRole('button', { name: 'Change role' }).count(), 0);
  await act('Make owner', {}, row);
  await row.getByText('Manual').waitFor();
  await api(`DELETE /${path}`);
});

test('organization', async () => {
  const path = `organizations/${organization.id}`;
  await open(path);
  await act('Change role', { Role: { option: 'Billing' } }, visitor.row('Amara'));
  await visitor.row('Amara').getByText('Billing').waitFor();
  await act('Remove', {}, visitor.row('Amara'));
  await act('Add member', { User: 'priya', 'priya@example.com': true });
  await visitor.row('Priya').waitFor();
  await act('Invite member', { 'Email address': 'new@globex.example', Role: { option: 'Administrator' } });
  await open(`${path}/invitations`);
  await act('Resend', {}, visitor.row('new@globex.example'));
  await act('Revoke', {}, visitor.row('new@globex.example'));
  await open(`${path}/access-keys`);
  assert.match(await act('Create access key', { Name: 'Reports' }), /jak_/);
  assert.match(await act('Rotate', {}, visitor.row('Reports')), /jak_/);
  await act('Revoke', {}, visitor.row('Reports'));
  await open(`${path}/roles`);
  await act('Create role', { Name: 'Auditor', 'audit:read': true });
  await act(
    'Edit',
    { Description: 'Reads the log' },
    visitor.card('Tenant roles and custom roles').getByRole('row', { name: /Auditor/ }),
  );
  await act('Delete', {}, visitor.row('Reads the log'));
  await open(`${path}/single-sign-on`);
  assert.match(await act('Create setup link'), /http:\/\/localhost.*only once/s);
  assert.match(await act('Add domain', { Domain: 'us.globex.example' }), /TXT record/);
  await act('Remove', {}, visitor.row('us.globex.example'));
  await act('Delete');
  await open(`${path}/directory`);
  assert.match(await act('Issue SCIM token'), /scim\/v2.*only once/s);
  await act('Revoke SCIM token');
  await visitor.see('No token');
  await open(`${path}/settings`);
  await save('Rules', { 'Require a second factor': true });
  assert.equal((await api(`GET /${path}`)).settings.mfaRequired, true);
  await save('Features', { 'Features of your product': 'app:reports' });
  await save('Features', { Webhooks: true });
  assert.deepEqual((await api(`GET /${path}`)).features.slice(-2), ['webhooks', 'app:reports']);
  await visitor.see('of 32 MiB');
  await page.getByLabel('Unit').first().selectOption('GiB');
  await save('Profile', { 'Storage quota': '1.5' });
  assert.equal((await api(`GET /${path}`)).storageQuota, 1.5 * 1024 ** 3);
  await act('Delete organization', { 'to confirm': 'Globex' });
  await act('Create organization', { Name: 'Hooli', Owner: OWNER, [OWNER]: true });
  await page.getByRole('heading', { name: 'Hooli' }).waitFor();
  await visitor.row(OWNER).getByText('Owner').waitFor();
});

test('access to an application', async () => {
  await open(`applications/${client.id}/access`);
  await page.getByRole('searchbox', { name: 'Check a user' }).fill(OWNER);
  await save('Access rule', { 'Only selected people': true });
  await page.getByText('Refused: not selected').waitFor();
  await page.getByRole('searchbox', { name: 'Users' }).fill(OWNER);
  await save('Access rule', { [OWNER]: true });
  await page.getByText('Admitted as a selected user').waitFor();
  await save('Access rule', { 'Every user': true });
  await page.getByText('Admitted like every user').waitFor();
});

test('custom claims', async () => {
  for (const path of [`applications/${client.id}/claims`, 'sign-in/tokens']) {
    await open(path);
    await act('Add claim', { Name: 'answer', 'CEL expression': '6 * 7' });
    await page.getByRole('searchbox', { name: 'Check a user' }).fill(OWNER);
    await page.getByText('"answer": 42').waitFor();
  }
  await act('Remove');
  assert.deepEqual((await api('GET /tenant')).settings.tokens.claims, []);
});

test('application', async () => {
  await open(`applications/${client.id}`);
  assert.match(await act('Rotate secret'), /jcs_/);
  await open(`applications/${client.id}/settings`);
  await save('Access to APIs', { 'orders:read': true });
  assert.deepEqual((await api(`GET /clients/${client.id}`)).resources, [
    { identifier: 'https://api.acme.example', scopes: ['orders:read'] },
  ]);
  await save('Protocol', { 'Require PKCE': true });
  await act('Disable');
  await act('Delete application', { 'to confirm': 'Wiki' });
  for (const [preset, hasSecret] of [
    ['Single-page application', false],
    ['Native application', false],
    ['Service', true],
  ]) {
    await open('applications');
    const addresses = hasSecret ? {} : { 'Redirect URIs': 'http://localhost:5173/callback' };
    await visitor.button('Connect application').click();
    assert.equal(/jcs_/.test(await act(preset, { Name: 'New', ...addresses })), hasSecret);
    await page.locator('.heading', { hasText: preset }).waitFor();
  }
  await open('applications?view=settings');
  await save('URLs without an application', { 'Allowed origins': '' });
  assert.deepEqual((await api('GET /tenant')).settings.allowedOrigins, []);
  await open('applications');
  await visitor.button('Connect application').click();
  assert.match(await act('Grafana', { 'Application URL': 'https://acme.example/grafana/' }), /client_secret = jcs_/);
  const [grafana] = (await api('GET /clients?search=grafana')).clients;
  assert.deepEqual(grafana.redirectUris, ['https://acme.example/grafana/login/generic_oauth']);
  await open('applications?view=apis');
  await act('Create API', {
    Name: 'Files',
    Identifier: 'https://files.acme.example',
    Scopes: 'files:read Read your files',
  });
  await act('Edit', { Scopes: 'files:write' }, visitor.row('Files'));
  await act('Delete', {}, visitor.row('files:write'));
});

test('application with an SDK', async () => {
  await open('applications');
  await visitor.row('https://shop.acme.example/auth/callback').getByRole('link').click();
  await page.getByLabel('Framework').selectOption('Django');
  await visitor.see('janua.django');
  assert.match(await act('Rotate secret key'), /jsk_/);
  await open(`applications/${shop.id}/claims`);
  await act('Add claim', { Name: 'plan', 'CEL expression': "'pro'" });
  await open(`applications/${shop.id}/settings`);
  await save('General', { Name: 'Store', 'Require a verified email address': true });
  await save('Callback URL', { 'Callback path': '/login/done' });
  const { name, sdk, claims } = await api(`GET /clients/${shop.id}`);
  assert.deepEqual([name, sdk, claims[0].name], ['Store', { ...shop.sdk, callbackPath: '/login/done' }, 'plan']);
  await act('Delete application', { 'to confirm': 'Store' });
});

test('sign-in and branding', async () => {
  await open('sign-in/providers');
  await act('Enable', { 'Client ID': 'id', 'Client secret': 'secret-of-the-test' }, visitor.row('Google'));
  await visitor.row('Google').getByText('Enabled').waitFor();
  await act('Remove', {}, visitor.row('Google'));
  await visitor.button('Add provider').click();
  await act('OpenID Connect', {
    Name: 'okta',
    Issuer: 'https://okta.example',
    'Client ID': 'id',
    'Client secret': 'secret',
  });
  await visitor.see('/auth/oauth/okta/callback');
  await act('Edit', { 'Trust email addresses': true, 'Further audiences': 'portal' }, visitor.row('okta'));
  const { trustEmail, requireNonce, trustedAudiences } = (await api('GET /tenant')).settings.oauth.okta;
  assert.deepEqual([trustEmail, requireNonce, trustedAudiences], [true, true, ['portal']]);
  await visitor.button('Add provider').click();
  await visitor.button('X').click();
  const callback = await dialog.locator('.copy code').innerText();
  await visitor.button('Cancel').click();
  await act('X', { 'Client ID': 'id', 'Client secret': 'secret' });
  assert.equal((await api('GET /tenant')).providers.find(({ id }) => id === 'x').callbackUrl, callback);
  await open('sign-in/registration');
  await save('Text messages', { 'SMS webhook': 'https://acme.example/sms', 'Signing secret': 'secret-of-the-test' });
  assert.equal((await api('GET /tenant')).settings.sms.webhookUrl, 'https://acme.example/sms');
  await open('sign-in/tokens');
  assert.match(await act('Rotate signing key'), /ID of the new key/);

  await open('branding');
  await visitor.fill(visitor.card('Brand'), { Name: 'Umbrella' });
  await page.frameLocator('iframe').getByText('Umbrella').first().waitFor();
  assert.equal((await api('GET /tenant')).settings.mail.brand, 'Acme');
  await save('Brand', {});
  await page.locator('.segments').getByText('Email').click();
  await page.frameLocator('iframe[src*="page=mail"]').getByText('Umbrella').first().waitFor();
  await visitor.button('Upload logo').click();
  const buffer = await page.locator('a.brand').screenshot();
  await visitor.dialog.getByLabel('File').setInputFiles({ name: 'logo.png', mimeType: 'image/png', buffer });
  await visitor.dialog.locator('form[data-question]').waitFor();
  await visitor.button('Upload logo', visitor.dialog).click();
  const logo = page.frameLocator('iframe[src*="logos%2Flight"]').locator('img').first();
  await until('the preview shows the logo', () => logo.evaluate((image) => image.naturalWidth));
  await act('Restore defaults');
  assert.equal((await api('GET /tenant')).settings.mail.brand, '');
});

test('the form of a new provider stays until the page has reloaded', async () => {
  await open('sign-in/providers');
  await visitor.button('Add provider').click();
  await visitor.button('Twitch').click();
  await visitor.fill(dialog, { 'Client ID': 'id', 'Client secret': 'secret' });
  // The providers arrive first, and the dialog waits for this last request.
  const held = Promise.withResolvers();
  // The form also reads the page before it saves.
  const saved = page.waitForRequest((request) => request.method() === 'PATCH');
  let release = Promise.resolve();
  void saved.then(() => (release = held.promise));
  await page.route('**/tenant/failures', (route) => release.then(() => route.continue()));
  await dialog.locator('footer button').last().click();
  await page.locator('tr', { hasText: 'Twitch' }).waitFor();
  // The dialog receives the new choices in an effect, which runs after the next frame.
  for (let frame = 0; frame < 3; frame++) await page.evaluate(() => new Promise(requestAnimationFrame));
  const forms = await dialog.locator('form').count();
  held.resolve();
  await dialog.waitFor({ state: 'detached' });
  await page.unrouteAll({ behavior: 'wait' });
  assert.equal(forms, 1);
});

test('hook', async () => {
  await open('hooks');
  await visitor.button('Send test').click();
  assert.match(await outcome(), /Failed/);
  await act('Edit', { Timeout: '900' });
  assert.match(await act('Rotate secret'), /whsec_/);
  await act('Delete');
});

test('API key and webhook', async () => {
  await open('api-keys');
  await visitor.button('Create API key').click();
  await dialog.getByText('members:read').waitFor();
  const marked = await dialog.locator('.choices label:has(.tag) .hint').allInnerTexts();
  await page.keyboard.press('Escape');
  await api('POST /api-keys', { name: 'Backend', type: 'secret', scopes: ['users:write'] });
  const { components } = await (await node.send('GET /openapi.json')).json();
  const { description } = components.schemas.CreateApiKeyRequest.properties.scopes.items;
  const privileged = ['*', ...description.match(/\w+:\w+/g)];
  assert.deepEqual(marked.map((scope) => scope.trim()).sort(), privileged.sort());
  const [key] = (await act('Create API key', { Name: 'Reports', 'tenant:read': true })).match(/jsk_\S+/);
  assert.equal((await tenant.send('GET /tenant', undefined, { 'X-API-Key': key })).status, 200);
  assert.match(await visitor.row('Backend').innerText(), /Privileged/);
  assert.doesNotMatch(await visitor.row('Reports').innerText(), /Privileged/);
  await act('Edit', { 'Rate limit': '600', Period: { option: 'per minute' } }, visitor.row('Reports'));
  assert.equal((await api('GET /api-keys')).apiKeys.find(({ name }) => name === 'Reports').rateLimit, '600/min');
  await act('Edit', { 'groups:read': true }, visitor.row('Reports'));
  const { scopes, rateLimit } = (await api('GET /api-keys')).apiKeys.find(({ name }) => name === 'Reports');
  assert.deepEqual([scopes.sort(), rateLimit], [['groups:read', 'tenant:read'], '600/min']);
  assert.match(await act('Rotate', {}, visitor.row('Reports')), /jsk_/);
  await act('Revoke', {}, visitor.row('Reports'));
  assert.equal((await tenant.send('GET /tenant', undefined, { 'X-API-Key': key })).status, 401);

  await open(`webhooks/${webhook.id}`);
  await act('Redeliver');
  await act('Replay');
  await visitor.button('Send test event').click();
  assert.match(await outcome(), /Delivered.*Request.*Response 200/s);
  await open(`webhooks/${webhook.id}/settings`);
  assert.match(await act('Rotate secret'), /whsec_/);
  await act('Disable');
  await act('Enable');
  await act('Delete webhook');
  assert.match(await act('Create webhook', { 'Endpoint URL': webhook.url, 'All events': true }), /whsec_/);
});

test('permissions', async () => {
  await open('permissions');
  await act('Delete', {}, visitor.row('campaigns:read'));
  await act('Create permission', { Identifier: 'projects:read', Name: 'Read projects' });
  await act('Edit', { Viewer: true }, visitor.row('projects:read'));
  const { permissions } = await api('GET /permissions');
  assert.deepEqual([permissions.at(-1).roles, permissions.some(({ id }) => id === 'campaigns:read')], [['admin', 'viewer'], false]);
});

test('a tenant role is found, defined, given and deleted', async () => {
  async function find(text, name) {
    await page.keyboard.press('Control+k');
    await dialog.getByRole('textbox').fill(text);
    await dialog.getByRole('button', { name }).first().click();
  }
  await open('users');
  await find('roles', 'Tenant roles');
  await page.getByRole('heading', { name: 'Tenant roles' }).waitFor();
  await act('Create role', { Key: 'clerk', Name: 'Clerk', 'billing:read': true });
  await act('Edit', { Name: 'Accountant' }, visitor.row('clerk'));

  const { id } = await api('POST /organizations', { name: 'Umbrella' });
  const { sdk } = await api('POST /clients', { name: 'Portal', sdk: { origin: 'https://portal.acme.example' } });
  const redirectUrl = `${sdk.origin}/welcome`;
  await open(`organizations/${id}`);
  await act('Invite member', { 'Email address': 'uma@example.com', Role: { option: 'Accountant' }, 'Redirect URL': redirectUrl });
  await find('Uma@example.com', 'Umbrella');
  await visitor.row(redirectUrl).getByText('Accountant').waitFor();

  await open(`organizations/${id}/roles`);
  await page.getByRole('row', { name: 'Accountant' }).getByRole('link', { name: 'View tenant role' }).click();
  await act('Delete', {}, visitor.row('clerk'));
  assert.deepEqual((await api('GET /tenant/roles')).roles.map(({ key }) => key), ['analyst']);
});

test('the audit log names who removed a member', async () => {
  const { id } = await api('POST /organizations', { name: 'Wayne' });
  const member = await api('POST /users', { email: 'rita@example.com', firstName: 'Rita' });
  await api(`POST /organizations/${id}/members`, { userId: member.id });
  await open(`organizations/${id}`);
  await act('Remove', {}, visitor.row('Rita'));
  await open('audit');
  await visitor.see('Olivia Park removed Rita from Wayne');
});

test('audit log and administrators', async () => {
  await open('audit');
  await visitor.button('Verify chain').click();
  assert.match(await outcome(), /The chain is intact/);
  assert.match(String(await download('Export')), /"hashChain"/);
  await act('Retention', { 'Keep events for': '365' });
  await visitor.see('Events are kept for 365 days.');

  await open('administrators');
  assert.match(
    await act('Invite administrator', { Name: 'Sam', 'Email address': 'sam@example.com' }),
    /console\/setup/,
  );
  await act('Change role', { Support: true }, visitor.row('Sam'));
  await visitor.see('Support · Acme');
  assert.match(await act('Recovery link', {}, visitor.row('Sam')), /console\/setup/);
  await act('Remove', {}, visitor.row('Sam'));
  assert.equal((await node.api('GET /admin/administrators')).totalCount, 1);
});

test('the export of users has all its pages, and their credentials', async () => {
  const large = await node.createTenant('large', 'Large');
  const lines = Array.from({ length: 1000 }, (_, index) => JSON.stringify({ email: `user-${index}@example.com` }));
  await large.api('POST /users/import', lines.join('\n'));
  await large.api('POST /users', { email: 'last@example.com', password: PASSWORD });
  assert.ok((await node.api(`POST /admin/tenants/${large.id}/users/export`, {})).nextCursor);
  await open('tenants');
  const file = String(await download('Export users', visitor.row('Large')));
  const users = file.trimEnd().split('\n').map((line) => JSON.parse(line));
  assert.equal(new Set(users.map(({ email }) => email)).size, 1001);
  assert.match(users.find(({ email }) => email === 'last@example.com').passwordHash, /^\$argon2/);
});

test('the first backup creates the recovery key that decrypts it', async () => {
  await open('backups');
  await visitor.button('Create first backup').click();
  const key = await dialog.locator('.copy code').innerText();
  await visitor.button('Download backup', dialog).click();
  await dialog.locator('input:invalid:focus').waitFor();
  assert.equal((await node.api('GET /admin/backup/recovery-key')).fingerprint, null);
  await visitor.check('recovery key');

  await visitor.fill(dialog, { 'I have stored the key': true });
  visitor.requests = [];
  const [file] = await Promise.all([page.waitForEvent('download'), visitor.button('Download backup', dialog).click()]);
  assert.ok(visitor.requests.every((request) => !request.postData()?.includes(key.replace('jrk_', ''))));
  const options = { cwd: node.directory, env: { JANUA_RECOVERY_KEY: key }, stdio: 'pipe' };
  execFileSync(PROGRAM, ['restore', '--check', await file.path()], options);
  await outcome();
  await page.getByText((await node.api('GET /admin/cluster')).signer, { exact: true }).waitFor();
  assert.ok((await download('Download backup')).length > 1000);
});

test('tenants, cluster and mail', async () => {
  await open('tenants');
  assert.match(await act('Create tenant', { Name: 'Staging', Slug: 'staging' }), /jsk_/);
  await page.getByRole('button', { name: /Tenant: Staging/ }).waitFor();
  await page.getByRole('link', { name: 'Tenants' }).click();
  await act('Rename', { Name: 'Old staging' }, visitor.row('Staging'));
  const staging = () => node.api('GET /admin/tenants/staging');
  await act('Set domain', { 'Public URL': 'https://login.staging.example' }, visitor.row('Old staging'));
  assert.equal((await staging()).publicUrl, 'https://login.staging.example');
  await act('Set domain', { 'Public URL': 'https://id.staging.example' }, visitor.row('Old staging'));
  assert.deepEqual((await staging()).formerHosts, ['login.staging.example']);
  await act('Set domain', { 'Release a former host': 'login.staging.example' }, visitor.row('Old staging'));
  assert.equal((await staging()).formerHosts, undefined);
  await visitor.row('Old staging').getByRole('button', { name: 'Set domain' }).click();
  await visitor.dialog.getByLabel('Public URL').waitFor();
  await visitor.dialog.getByLabel('Release a former host').waitFor({ state: 'hidden' });
  await visitor.page.keyboard.press('Escape');
  await act('Suspend', {}, visitor.row('Old staging'));
  assert.equal((await staging()).status, 'suspended');
  await act('Reactivate', {}, visitor.row('Old staging'));
  await act('Move', { Shard: String((await staging()).shard) }, visitor.row('Old staging'));
  await act('Delete', { 'to confirm': 'Old staging' }, visitor.row('Old staging'));
  assert.ok((await staging()).purgeAt);
  await act('Erase now', { 'to confirm': 'Old staging' }, visitor.row('Old staging'));

  await open('cluster');
  await act('Rebalance');
  await act('Set replicas', { Replicas: { option: '1' }, 'Read replicas': '2', 'Repair after': '20' });
  const { replicas, readReplicas, repairAfter } = await node.api('GET /admin/cluster');
  assert.deepEqual([replicas, readReplicas, repairAfter], [1, 2, 1200]);
  await act('Set replicas', { 'Repair after': '' });
  assert.equal((await node.api('GET /admin/cluster')).repairAfter, null);
  await visitor.button('Add node').click();
  await visitor.see('janua cluster invite');
  await page.keyboard.press('Escape');

  await open('email/outbox');
  await visitor.button('Details').click();
  await page.frameLocator('iframe').getByRole('link').first().waitFor();
  assert.match(await act('Send test email'), /not delivered/);

  await visitor.button('Sign out').click();
  await page.waitForURL('**/console/sign-in');
});
