/** The console says what a change would end, what has happened, and why a request was refused. */

import assert from 'node:assert/strict';
import test, { after } from 'node:test';

import { launch, Visitor } from './browser.mjs';
import { Node, PASSWORD, serve, startMailServer, until } from './server.mjs';

const node = await Node.start({ 'limits.authentication': '20/h' });
const browser = await launch();
after(() => browser.close());
const visitor = await Visitor.signIn(browser, node);
const { page, dialog } = visitor;
const { id, api, send } = await node.createTenant('acme', 'Acme', { accessKeys: { enabled: true } });

const open = (route) => visitor.open(`${id}/${route}`);
const submit = () => dialog.locator('footer button').last().click();

async function save(title, values) {
  await visitor.fill(visitor.card(title), values);
  await visitor.button('Save', visitor.card(title)).click();
}

test('a confirmation names what ends, and stops if that has changed', async () => {
  const login = { email: 'bob@example.com', password: PASSWORD };
  const bob = await api('POST /users', { ...login, emailVerified: true });
  const globex = await api('POST /organizations', { name: 'Globex' });
  const path = `/organizations/${globex.id}`;
  await api(`POST ${path}/members`, { userId: bob.id, role: 'admin' });
  const { session } = (await (await send('POST /auth/login', login)).json()).data;
  const asBob = (operation, body) => send(operation, body, { Authorization: `Bearer ${session.accessToken}` });
  await asBob(`POST ${path}/invites`, { email: 'carol@example.com', role: 'member' });

  await open(`users/${bob.id}`);
  await visitor.button('Delete user').click();
  await visitor.see('These organizations are deleted: Globex.');
  await page.keyboard.press('Escape');

  await open(`organizations/${globex.id}`);
  await visitor.button('Remove', visitor.row('bob@')).click();
  await visitor.see('These invitations are revoked: carol@example.com.');
  await visitor.check('removal');
  await asBob(`POST ${path}/access-keys`, { name: 'Deployment', role: 'viewer' });
  await submit();
  await visitor.see('The effects of this change are now different.');
  await visitor.see('These access keys stop working: Deployment.');
  await submit();
  await visitor.see('Removed bob@example.com.');
  await visitor.check('removed');
});

test('an emptied value is gone, or the form says that it stays', async () => {
  const initech = await api('POST /organizations', { name: 'Initech', plan: 'team' });
  await open(`organizations/${initech.id}/settings`);
  await save('Profile', { Plan: '' });
  await visitor.see('Saved Initech.');
  assert.equal(await page.getByLabel('Plan', { exact: true }).inputValue(), 'free');
  await save('Profile', { Plan: '' });
  await visitor.see('This cannot be empty, so it keeps its value.');
});

test('an email is reported as stored, sent, waiting or failed', async (context) => {
  const ada = await api('POST /users', { email: 'ada@example.com', password: PASSWORD, emailVerified: true });
  for (const [refusal, text] of [
    [undefined, 'so the email to ada@example.com is only in the outbox.'],
    ['', 'Email sent to ada@example.com.'],
    ['451 Try later', 'has not accepted the email to ada@example.com yet.'],
    ['550 No such user', 'The email to ada@example.com was not delivered.'],
  ]) {
    if (refusal !== undefined) {
      const { port } = await startMailServer(context, { refusal, refusals: refusal ? 100 : 0 });
      const mail = { smtpUrl: `smtp://127.0.0.1:${port}?tls=none`, from: 'hi@acme.example' };
      await api('PATCH /tenant', { settings: { mail } });
    }
    await open(`users/${ada.id}`);
    await visitor.button('Send welcome email').click();
    await submit();
    await dialog.getByText(text).waitFor();
    if (refusal) await dialog.getByText(`code ${refusal.slice(0, 3)}`).waitFor();
    await visitor.check(text);
    await visitor.button('Done').click();
  }
  await visitor.reload();
  await visitor.see('The email to ada@example.com was not delivered.');
  assert.equal(await page.getByText('Nothing keeps this user').count(), 0);

  const lou = await api('POST /users', { email: 'lou@example.com', emailVerified: true });
  await api(`POST /users/${lou.id}/mails`, { kind: 'magic_link' });
  const blockers = async () => (await api(`GET /users/${lou.id}/login-check`)).blockers;
  await until('the check names the email', async () => (await blockers())[0]?.code === 'mail_rejected');
});

test('an open invitation of an administrator is sent again', async () => {
  const grants = [{ role: 'viewer', tenantId: id }];
  const { link } = await node.api('POST /admin/administrators', { name: 'Sam', email: 'sam@example.com', grants });
  await open('administrators');
  await visitor.button('Resend', visitor.row('Sam')).click();
  await submit();
  await visitor.see('so the email to sam@example.com is only in the outbox.');
  await visitor.check('resent');
  await visitor.button('Done').click();
  assert.equal((await fetch(link.url)).ok, false);
});

test('an export is copied without editing, and a source is released', async () => {
  const origin = await node.createTenant('origin', 'Origin');
  const github = { clientId: 'origin', clientSecret: 'secret', enabled: true };
  await origin.api('PUT /tenant/configuration', { source: 'git', groups: { staff: {} }, settings: { oauth: { github } } });
  await open('configuration');
  const exported = JSON.stringify(await origin.api('GET /tenant/configuration'));
  await visitor.fill(page, { Document: exported, 'Only copy it': true });
  await visitor.button('Show plan').click();
  await visitor.see('The provider has no secret');
  await visitor.check('copy');
  await visitor.button('Apply').click();
  await visitor.see('Configuration applied.');
  assert.equal((await api('GET /groups')).groups[0].managedBy, undefined);
  await open('sign-in/providers');
  await visitor.row('GitHub').getByText('No secret').waitFor();

  await visitor.open(`${origin.id}/configuration`);
  await visitor.fill(visitor.card('Release managed resources'), { Source: 'git' });
  await visitor.button('Review release').click();
  await visitor.row('groups.staff').getByText('managedBy').waitFor();
  await visitor.button('Apply').click();
  await until('the group is released', async () => !(await origin.api('GET /groups')).groups[0].managedBy);
});

test('the page of a webhook follows its deliveries, and a new URL names the headers that it ends', async () => {
  const url = await serve((_, response) => response.end());
  const webhook = await api('POST /webhooks', { url, events: ['group.*'], headers: { Authorization: 'Bearer 7' } });
  await open(`webhooks/${webhook.id}`);
  await api('POST /groups', { name: 'Finance' });
  const row = visitor.row('group.created');
  await visitor.button('Redeliver', row).click();
  await submit();
  await row.getByRole('cell', { name: '2', exact: true }).waitFor();

  await open(`webhooks/${webhook.id}/settings`);
  const question = await visitor.decline(() => save('Endpoint', { 'Endpoint URL': `${url}/other` }));
  assert.match(question, /removes these headers.*Authorization/);
});

test('a refusal names the labels of the form, and the wait', async () => {
  await open('sign-in/methods');
  const refuse = (status, error) =>
    page.route('**/tenant', (route) =>
      route.request().method() === 'PATCH' ? route.fulfill({ status, json: { error } }) : route.continue(),
    );
  await refuse(409, { code: 'domain_in_use', message: 'Set force', details: [{ field: 'passkeys', message: '3' }] });
  await save('Passkeys', { Domain: 'acme.example' });
  await visitor.see('select “Remove all passkeys if the domain changes”');
  await visitor.see('Passkeys: 3');
  await page.locator('[name=force][aria-invalid=true]:focus').waitFor();

  const message = 'Too many requests. Please try again later.';
  await refuse(429, { code: 'rate_limit_exceeded', message, retryAfter: 1190 });
  await visitor.button('Try again').click();
  await visitor.see('Too many requests. Try again in 20 minutes.');
  await page.unrouteAll();
  await visitor.check('refusals', /status of 4[02]9/);
});

test('an address without an account is found, and so is an office at the limit of logins', async () => {
  const guess = () => send('POST /auth/login', { email: 'nobody@example.com', password: 'wrong' });
  await until('the limit is reached', async () => (await guess()).status === 429);
  await open('overview');
  await visitor.see('Logins from 127.0.0.1 are refused by a rate limit.');
  await page.keyboard.press('Control+k');
  await dialog.getByRole('textbox').fill('nobody@example.com');
  await dialog.getByRole('button', { name: /nobody@example.com.*events/ }).click();
  await visitor.see('Email address: nobody@example.com');
  await visitor.row('nobody@example.com').waitFor();
  await visitor.check('events');
});
