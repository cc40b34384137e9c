/** Everyday tasks, by clicking only. The API only prepares users and verifies results. */

import assert from 'node:assert/strict';
import { spawn } from 'node:child_process';
import { generateKeyPairSync } from 'node:crypto';
import { cpSync, mkdirSync, symlinkSync } from 'node:fs';
import { join } from 'node:path';
import test, { after, afterEach } from 'node:test';

import { launch, Visitor } from './browser.mjs';
import { freePort, Node, PASSWORD, until } from './server.mjs';
import { ROOT } from './texts.mjs';

const node = await Node.start();
const browser = await launch();
after(() => browser.close());
const visitor = await Visitor.signIn(browser, node);
const { page, dialog } = visitor;
afterEach(() => assert.deepEqual(visitor.errors.splice(0), []));

/** Creates a tenant, and opens its overview. */
async function start(slug) {
  const tenant = await node.createTenant(slug, slug);
  await visitor.open(`${tenant.id}/overview`);
  const post = (path) => async (email, password = PASSWORD) =>
    (await tenant.send(`POST /auth/${path}`, { email, password })).json();
  return { ...tenant, register: post('register'), logIn: post('login') };
}

async function follow(...names) {
  for (const name of names) await page.getByRole('link', { name, exact: true }).first().click();
}

async function save(title, values) {
  const card = visitor.card(title);
  await visitor.fill(card, values);
  await visitor.button('Save', card).click();
  await card.locator('form[aria-busy=false] footer button.plain[aria-disabled=true]').waitFor();
}

async function confirm() {
  await dialog.locator('footer button').last().click();
  await dialog.waitFor({ state: 'detached' });
}

/** Submits the dialog of an email. The node has no mail server. */
async function sendMail() {
  await dialog.locator('footer button').last().click();
  await visitor.see('the email to ada@example.com is only in the outbox.');
  await visitor.button('Done').click();
}

test('welcome a user, and require steps', async () => {
  const { logIn } = await start('hiring');
  await follow('Users');
  await visitor.button('Create user').first().click();
  await visitor.fill(dialog, { 'Email address': 'ada@example.com', Password: PASSWORD, 'Replace the password': true });
  await confirm();
  await save('Required actions', { 'Set up a second factor': true });
  assert.deepEqual((await logIn('ada@example.com')).data.requiresAction, ['enroll_mfa', 'set_password']);
  await visitor.button('Send welcome email').click();
  await sendMail();
});

test('require MFA for everyone, and set the rest of the policy', async () => {
  const { api, register } = await start('mfa');
  const group = await api('POST /groups', { name: 'Finance' });
  await follow('Sign-in', 'MFA and protection');
  await save('Multi-factor authentication (MFA)', { Finance: true });
  assert.deepEqual((await api('GET /tenant')).settings.login.mfaGroupIds, [group.id]);
  await save('Multi-factor authentication (MFA)', { 'Required for everyone': true });
  assert.deepEqual((await register('ada@example.com')).data.requiresAction, ['enroll_mfa']);

  await save('Devices', { 'Remember a device': '30', 'new device': true });
  await save('Bot protection', { Adaptive: true });
  await follow('Registration');
  await save('Terms of service', { Version: 'v2' });
  const { login, botProtection, terms } = (await api('GET /tenant')).settings;
  assert.deepEqual([login.rememberMfaDays, login.notifyNewDevice, botProtection, terms.version], [30, true, 'adaptive', 'v2']);

  const rule = (option) => ({ 'Allowed email domains': { option } });
  await visitor.fill(page, rule('Only these domains'));
  await page.getByLabel('Domains', { exact: true }).fill('acme.example');
  await save('Email domains', {});
  assert.equal((await register('bob@example.com')).error.code, 'email_domain_not_allowed');
  await save('Email domains', rule('All except these domains'));
  assert.equal((await register('bob@acme.example')).error.code, 'email_domain_not_allowed');
  await save('Email domains', rule('All domains'));
  assert.ok((await register('bob@acme.example')).success);
});

test('set the switches of an employer', async () => {
  const { api } = await start('switches');
  const google = { enabled: true, clientId: 'id', clientSecret: 'secret-of-the-test', registration: 'closed' };
  await api('PATCH /tenant', { settings: { oauth: { google } } });
  await page.reload();
  await follow('Sign-in');
  await save('Passwords', { 'Allow a reset by email': false });
  await follow('Registration');
  await save('Changes by users', { 'Email address': false, Name: false, 'delete their account': false });
  await follow('Tokens');
  await save('Tokens and sessions', { 'Idle timeout': '30' });
  await visitor.see('active users may be signed out');
  await follow('Providers');
  await visitor.button('Edit', visitor.row('Google')).click();
  await visitor.fill(dialog, { 'Who can sign up': { option: 'As under "Registration"' } });
  await confirm();
  const { passwords, account, tokens, oauth } = (await api('GET /tenant')).settings;
  assert.deepEqual([passwords.reset, tokens.idleTtl, oauth.google.registration], [false, 1800, null]);
  assert.deepEqual(account, { editable: ['avatar', 'phoneNumber', 'metadata'], deletion: false });
});

test('allow only one provider', async () => {
  const { api, logIn } = await start('google');
  await follow('Sign-in');
  await save('Login methods', { Password: false, 'Magic link': false, 'Email code': false, Passkey: false });
  await visitor.see('providers are the only method, and none is enabled');
  await follow('Providers');
  await visitor.button('Enable', visitor.row('Google')).click();
  await visitor.fill(dialog, { 'Client ID': 'id', 'Client secret': 'secret-of-the-test', 'Trust its MFA': true });
  await confirm();

  const [hosted] = await Promise.all([visitor.context.waitForEvent('page'), follow('Open sign-in page')]);
  await hosted.getByText('Google').first().waitFor();
  assert.equal(await hosted.locator('[type=password]').count(), 0);
  await hosted.close();
  assert.equal((await logIn('ada@example.com')).error.code, 'login_method_disabled');
  assert.equal((await api('GET /tenant')).settings.oauth.google.trustMfa, true);
});

test('add Apple with its key, and store its tokens', async () => {
  const { api } = await start('apple');
  const key = generateKeyPairSync('ec', { namedCurve: 'P-256' }).privateKey.export({ type: 'pkcs8', format: 'pem' });
  await follow('Sign-in');
  await follow('Providers');
  await visitor.button('Add provider').click();
  await dialog.getByText('Apple').click();
  await visitor.fill(dialog, { 'Client ID': 'com.example', 'Team ID': 'TEAM', 'Key ID': 'KEY', 'Private key': key });
  await confirm();
  await visitor.button('Edit', visitor.row('Apple')).click();
  await visitor.fill(dialog, { 'Further scopes': 'name', 'Store its tokens': true });
  await confirm();

  const { settings, overrides } = await api('GET /tenant');
  const { teamId, keyId, scopes, storeTokens } = settings.oauth.apple;
  assert.deepEqual([teamId, keyId, scopes, storeTokens], ['TEAM', 'KEY', ['name'], true]);
  assert.ok(overrides.includes('settings.oauth.apple.privateKey'));
});

test('the last login method that works is turned off only after a question', async () => {
  const { api } = await start('last');
  const methods = async () => (await api('GET /tenant')).settings.login.methods;
  await follow('Sign-in');
  visitor.questions = [];
  await save('Login methods', { Passkey: false });
  assert.deepEqual(visitor.questions, []);

  // Magic links and codes need a mail server.
  await visitor.fill(visitor.card('Login methods'), { Password: false });
  assert.match(await visitor.decline(() => visitor.button('Save').click()), /last login method/);
  assert.ok((await methods()).includes('password'));
  await save('Login methods', {});
  assert.ok(!(await methods()).includes('password'));

  await api('PATCH /tenant', { settings: { oauth: { github: { enabled: true, clientId: 'id', clientSecret: 'secret' } } } });
  await follow('Providers');
  await visitor.reload();
  await visitor.button('Remove', visitor.row('GitHub')).click();
  assert.match(await visitor.decline(() => visitor.button('Remove', dialog).click()), /last login method/);
  await confirm();
});

test('connect the Express example', async (context) => {
  await start('express');
  const port = await freePort();
  await visitor.button('Connect application').click();
  await visitor.check('frameworks');
  await visitor.button('Express').click();
  await visitor.fill(dialog, { 'Application URL': `http://localhost:${port}` });
  await visitor.button('Connect').click();
  const variables = await dialog.locator('pre', { hasText: 'JANUA_APP_KEY' }).innerText();
  await visitor.check('instructions');
  await visitor.button('Done').click();

  const cwd = join(node.directory, 'example');
  cpSync(join(ROOT, 'sdk/typescript/examples/express'), cwd, { recursive: true });
  mkdirSync(join(cwd, 'node_modules/@janua'), { recursive: true });
  symlinkSync(join(ROOT, 'sdk/typescript'), join(cwd, 'node_modules/@janua/sdk'));
  symlinkSync(join(ROOT, 'target/peers/frameworks/node_modules'), join(node.directory, 'node_modules'));
  const env = { PATH: process.env.PATH, PORT: port };
  const example = spawn('sh', ['-c', `${variables}\nexec node server.js`], { cwd, env, stdio: 'inherit' });
  context.after(() => example.kill());
  await until('the example runs', () => fetch(`http://localhost:${port}`));

  await follow('Overview');
  const [user] = await Promise.all([visitor.context.waitForEvent('page'), follow('Try it')]);
  await user.getByRole('button', { name: 'Sign in' }).click();
  await user.locator('a[href*="/ui/sign-up"]').click();
  await user.locator('[name=email]').fill('ada@example.com');
  await user.locator('[name=password]').fill(PASSWORD);
  await user.locator('[name=password]').press('Enter');
  await user.waitForURL(`http://localhost:${port}/`);
  await user.goto(`http://localhost:${port}/dashboard`);
  await user.getByText('Hello ada@example.com').waitFor();
  await user.close();

  await follow('Users', 'ada@example.com');
  await visitor.card('Sessions').getByText('1 result').waitFor();
});

test('find out why a user cannot sign in', async () => {
  const { api, register, logIn } = await start('blocked');
  const set = (settings) => api('PATCH /tenant', { settings });
  async function manage({ id, email }, settings) {
    const domain = email.split('@')[1];
    const path = `/organizations/${(await api('POST /organizations', { name: domain })).id}`;
    await api(`PATCH /users/${id}`, { emailVerified: true });
    await api(`POST ${path}/domains`, { domain, verified: true });
    await api(`POST ${path}/members`, { userId: id });
    await api(`PATCH ${path}`, { settings });
  }
  const guess = ({ email }) => Promise.all([1, 2, 3, 4, 5].map(() => logIn(email, 'wrong')));

  for (const [code, remedy, block, atSignUp = {}] of [
    ['approval_required', 'Approve', () => set({ registration: 'open' }), { registration: 'approval' }],
    ['invalid_credentials', 'Send email', () => set({ hideExistingAccounts: false }), { hideExistingAccounts: true }],
    ['account_suspended', 'Reactivate', ({ id }) => api(`POST /users/${id}/suspend`)],
    ['account_locked', 'Unlock', guess],
    ['sso_required', 'View rule', (user) => manage(user, { ssoRequired: true })],
    ['email_not_verified', 'Send email', () => set({ requireVerifiedEmail: true })],
    ['login_method_disabled', 'View rule', () => set({ requireVerifiedEmail: null, login: { methods: ['passkey'] } })],
  ]) {
    const email = `ada@${code.replaceAll('_', '-')}.example`;
    await set(atSignUp);
    await register(email);
    const [user] = (await api(`GET /users?email=${email}`)).users;
    await block(user);
    assert.equal((await logIn(email)).error.code, code);

    await follow('Users', email);
    const button = page.locator('.notice.problem', { hasText: code }).getByText(remedy, { exact: true });
    await button.waitFor();
    const { blockers } = await api(`GET /users/${user.id}/login-check`);
    assert.deepEqual(await page.locator('.blocker').allInnerTexts(), blockers.map(({ message }) => message));
    if (['View rule', 'Send email'].includes(remedy)) continue;
    await button.click();
    await confirm();
    await visitor.see('Nothing keeps this user from signing in.');
    assert.ok((await logIn(email)).data.session, code);
  }
});

test('the page of a user offers only the emails that the tenant allows', async () => {
  const { id, api } = await start('mails');
  const user = await api('POST /users', { email: 'ada@example.com', emailVerified: true });
  await visitor.open(`${id}/users/${user.id}`);
  async function change(settings) {
    await api('PATCH /tenant', { settings });
    await visitor.reload();
  }
  for (const [reset, kinds] of [
    [true, ['Password reset', 'Magic link']],
    [false, ['Magic link']],
  ]) {
    await change({ passwords: { reset } });
    await visitor.button('Send email').click();
    await dialog.waitFor();
    assert.deepEqual(await dialog.locator('.option .name').allInnerTexts(), kinds);
    await sendMail();
  }
  await change({ login: { methods: ['password'] } });
  await visitor.card('Profile').waitFor();
  assert.equal(await visitor.button('Send email').count(), 0);
});

test('give a role to a team, see why a user has it, and limit scopes to it', async () => {
  const { id, api } = await start('nested');
  const role = await api('POST /groups', { name: 'Editors' });
  await api('POST /groups', { name: 'Staff', memberOf: [role.id] });
  const team = await api('POST /groups', { name: 'Finance' });
  await follow('Groups', 'Finance', 'Member of');
  await save('Member of', { Staff: true });
  await visitor.see('Through Staff');

  await follow('Sign-in', 'Registration');
  await save('Registration', { Finance: true });
  await api('POST /users', { email: 'ada@example.com' });
  const [ada] = (await api(`GET /groups/${team.id}/members`)).members;
  await visitor.open(`${id}/groups?user=${ada.id}`);
  await visitor.see('Through Finance');
  assert.equal(await visitor.button('Remove').count(), 1);

  const limited = { 'Members of some groups': true, Editors: true };
  const client = await api('POST /clients', { name: 'Wiki', redirectUris: ['https://wiki.example/'] });
  await visitor.open(`${id}/applications/${client.id}/access`);
  await save('Offline access', limited);
  assert.deepEqual((await api(`GET /clients/${client.id}`)).offlineGroupIds, [role.id]);

  const server = await api('POST /resource-servers', { name: 'Files', identifier: 'urn:files', scopes: [{ name: 'write' }] });
  await visitor.open(`${id}/applications?view=apis&row=${server.id}`);
  for (const [button, values] of [['Choose groups', limited], ['Edit', { Scopes: 'read\nwrite' }]]) {
    await visitor.button(button).click();
    await visitor.fill(dialog, values);
    await confirm();
    await visitor.see('Editors');
  }
  const { scopes } = await api(`GET /resource-servers/${server.id}`);
  assert.deepEqual(scopes.map(({ groupIds }) => groupIds), [undefined, [role.id]]);
});

test('"Reactivate" warns about the directory that has deactivated the user', async () => {
  const { id, api } = await start('leavers');
  const { key } = await api('POST /api-keys', { name: 'Directory', type: 'secret', scopes: ['scim:write'] });
  const created = await fetch(`${node.url}/scim/v2/Users`, {
    method: 'POST',
    headers: { 'X-API-Key': key, 'Content-Type': 'application/json' },
    body: JSON.stringify({ userName: 'ada@example.com', active: false }),
  });
  const user = await created.json();
  await visitor.open(`${id}/users/${user.id}`);
  await visitor.button('Reactivate').click();
  await dialog.getByText('The SCIM directory of the tenant has deactivated the user. The person may have left').waitFor();
  await confirm();
  await visitor.see('Nothing keeps this user from signing in.');
  assert.equal((await api(`GET /users/${user.id}`)).status, 'active');
});

test('the checklist notices an application that was connected elsewhere', async () => {
  const { api, register } = await start('checklist');
  await register('ada@example.com');
  assert.equal((await api('GET /tenant/stats')).hasApplication, false);
  await api('POST /clients', { name: 'Shop', sdk: { origin: 'https://shop.example.com' } });
  await page.reload();
  await page.locator('.checklist > .complete', { hasText: 'Connect your application' }).waitFor();
});
