/** The behaviour that all forms and lists share. */

import assert from 'node:assert/strict';
import { execSync } from 'node:child_process';
import { createHash } from 'node:crypto';
import test, { after } from 'node:test';

import { launch, Visitor } from './browser.mjs';
import { Node, PASSWORD } from './server.mjs';

const node = await Node.start();
const browser = await launch();
after(() => browser.close());
const visitor = await Visitor.signIn(browser, node);
const { page, dialog } = visitor;
const { id, api } = await node.createTenant('acme', 'Acme');

async function startCreatingUser(email) {
  await visitor.open(`${id}/users`);
  await visitor.button('Create user').click();
  await visitor.fill(dialog, { 'Email address': email, 'First name': 'Ada' });
}

const submit = () => visitor.button('Create user', dialog).click();

test('an error stands beside its field, with the request id, and the input is kept', async () => {
  await startCreatingUser('no address');
  await submit();
  await dialog.locator('.field:has([aria-invalid=true][name=email]) .fault').waitFor();
  assert.match(await dialog.getByRole('alert').innerText(), /req_\w+.*Try again/s);
  assert.equal(await dialog.getByLabel('First name').inputValue(), 'Ada');
  await visitor.check('error', /status of 400/);
  await page.keyboard.press('Escape');
  await page.locator('button:focus', { hasText: 'Create user' }).waitFor();
});

test('a retry after a lost response creates one user', async () => {
  await startCreatingUser('retry@example.com');
  await page.route('**/users', (route) => route.fetch().then(() => route.abort()), { times: 1 });
  visitor.requests = [];
  await submit();
  await visitor.see('The server did not respond.');
  assert.equal(await page.getByRole('cell').count(), 0);
  await visitor.button('Try again').click();
  await visitor.see('Created retry@example.com.');
  const [first, second] = visitor.requests.map((request) => request.headers()['idempotency-key']);
  assert.ok(first && first === second);
  await visitor.check('retry', /ERR_FAILED/);
});

test('a retry connects one application, and shows its key', async () => {
  const shop = await node.createTenant('shop', 'Shop');
  await visitor.open(`${shop.id}/applications`);
  await visitor.button('Connect application').click();
  await visitor.button('Django').click();
  await visitor.fill(dialog, { 'Application URL': 'https://shop.example' });
  await page.route('**/clients', (route) => route.fetch().then(() => route.abort()), { times: 1 });
  await visitor.button('Connect').click();
  await visitor.button('Try again').click();
  await visitor.see('JANUA_APP_KEY=jsk_');
  assert.equal((await shop.api('GET /clients')).totalCount, 1);
  await visitor.check('connected', /ERR_FAILED/);
  await visitor.button('Done').click();
});

test('input survives a new login, except a password', async () => {
  await startCreatingUser('kept@example.com');
  await visitor.fill(dialog, { Password: 'a-secret-of-the-form' });
  await visitor.context.clearCookies();
  await submit();
  await visitor.button('Sign in again').click();
  await page.waitForURL('**/console/sign-in?*');
  assert.doesNotMatch(await page.evaluate(() => JSON.stringify(sessionStorage)), /a-secret-of-the-form/);
  await page.getByRole('button', { name: 'passkey' }).click();
  assert.equal(await dialog.getByLabel('Email address').inputValue(), 'kept@example.com');
  await submit();
  await visitor.see('Created kept@example.com.');
  await visitor.check('login', /status of 401/);
});

test('"Copy as curl" performs the action with a variable for the credential', async () => {
  await startCreatingUser("o'brien@example.com");
  await visitor.button('Copy as curl', dialog).click();
  await visitor.see('Copied');
  const command = await page.evaluate(() => navigator.clipboard.readText());
  const { key } = await api('POST /api-keys', { name: 'curl', type: 'secret', scopes: ['users:write'] });
  const output = execSync(command, { env: { PATH: process.env.PATH, JANUA_SECRET_KEY: key }, stdio: 'pipe' });
  assert.equal(JSON.parse(output).data.email, "o'brien@example.com");
  await page.keyboard.press('Escape');
});

test('a setting shows default and source, and overwrites no change of a colleague unseen', async () => {
  await visitor.open(`${id}/sign-in/tokens`);
  const field = page.locator('.field', { hasText: 'Lifetime of access tokens' });
  assert.match(await field.innerText(), /Default: 1 hour · From the cluster configuration/);
  await field.locator('input').fill('10');
  await field.getByLabel('Unit').selectOption('minutes');
  await api('PATCH /tenant', { settings: { tokens: { audience: 'colleague' } } });
  await visitor.button('Save').click();
  await visitor.see('Somebody else has changed these settings.');
  assert.equal(await page.getByLabel('Audience', { exact: true }).inputValue(), 'colleague');
  await visitor.button('Try again').click();
  await visitor.see('Saved Tokens and sessions.');
  assert.match(await field.innerText(), /Set by this tenant/);
  assert.equal((await api('GET /tenant')).settings.tokens.accessTtl, 600);

  await visitor.button('Reset Lifetime of access tokens').click();
  await visitor.button('Save').click();
  await field.getByText('From the cluster configuration').waitFor();
  assert.deepEqual((await api('GET /tenant')).overrides, ['settings.tokens.audience']);
  await visitor.check('settings');
});

test('leaving a changed form asks first', async () => {
  await visitor.open(`${id}/branding`);
  const name = page.getByLabel('Name', { exact: true });
  const users = page.getByRole('link', { name: 'Users', exact: true });
  await name.fill('Umbrella');
  visitor.questions = [];
  await page.getByRole('link', { name: 'Dark' }).click();
  await page.locator('.segments [aria-current]', { hasText: 'Dark' }).waitFor();
  assert.deepEqual(visitor.questions, []);
  assert.match(await visitor.decline(() => users.click()), /unsaved changes/);
  await page.waitForURL(/branding/);
  assert.equal(await visitor.decline(() => page.evaluate(() => location.reload())), 'beforeunload');
  assert.equal(await name.inputValue(), 'Umbrella');

  await name.fill('');
  visitor.questions = [];
  await users.click();
  await visitor.button('Create user').click();
  assert.deepEqual(visitor.questions, []);
  await visitor.fill(dialog, { 'First name': 'Ada' });
  for (const _ of [1, 2, 3]) {
    await visitor.decline(() => page.keyboard.press('Escape'));
    // The browser closes the dialog at a repeated Escape, and the console opens it again.
    await dialog.waitFor();
  }
  assert.equal(await dialog.getByLabel('First name').inputValue(), 'Ada');
  await visitor.button('Close').click();
  await dialog.waitFor({ state: 'detached' });
});

test('closing a secret asks first, until it is copied', async () => {
  await visitor.open(`${id}/api-keys`);
  await visitor.button('Create API key').click();
  await visitor.fill(dialog, { Name: 'Once' });
  await visitor.button('Create API key', dialog).click();
  assert.match(await visitor.decline(() => visitor.button('Done').click()), /not copied/);
  await visitor.decline(() => page.keyboard.press('Escape'));
  await dialog.locator('.copy button').click();
  await visitor.see('Copied');
  visitor.questions = [];
  await visitor.button('Done').click();
  await dialog.waitFor({ state: 'detached' });
  assert.deepEqual(visitor.questions, []);
});

test('the menu fits a window of 1280 by 800', async () => {
  assert.equal(await page.locator('.sidebar').evaluate((menu) => menu.scrollHeight - menu.clientHeight), 0);
});

test('an import reports its progress and each rejected line', async () => {
  const lines = Array.from({ length: 600 }, (_, index) => JSON.stringify({ email: `imported-${index}@example.com` }));
  lines[2] = '';
  lines[549] = '{"email": "no address"}';
  await visitor.open(`${id}/users`);
  await visitor.button('Import').click();
  await dialog
    .getByLabel('File')
    .setInputFiles({ name: 'users.ndjson', mimeType: 'text/plain', buffer: Buffer.from(lines.join('\n')) });
  await visitor.button('Import users', dialog).click();
  await visitor.see('598 imported, 1 rejected');
  await dialog.getByRole('cell', { name: '550' }).waitFor();
  await visitor.check('import');
  await visitor.button('Done').click();
});

test('the address keeps search, page and selected row for reload and Back', async () => {
  await visitor.open(`${id}/users`);
  await page.getByRole('link', { name: 'Next' }).click();
  await page.getByRole('link', { name: 'Previous' }).waitFor();
  await page.getByRole('searchbox').fill('retry');
  await visitor.see('retry@example.com');
  await visitor.reload();
  assert.equal(await page.getByRole('searchbox').inputValue(), 'retry');
  assert.equal(await page.locator('tbody tr').count(), 1);
  await page.goBack();
  await page.getByRole('link', { name: 'First page' }).waitFor();

  await visitor.open(`${id}/audit`);
  await visitor.button('Details').click();
  await visitor.reload();
  await page.locator('.details dt', { hasText: 'Actor' }).waitFor();
  await page.getByText('JSON', { exact: true }).click();
  await visitor.see('"hashChain"');
});

test('the keyboard opens the search, selects a tenant and shows an exact time', async () => {
  await visitor.open('default/users');
  await page.keyboard.press('Control+k');
  await dialog.waitFor();
  await page.keyboard.type('acm');
  await dialog.getByRole('button', { name: /Acme/ }).waitFor();
  await visitor.check('search');
  await page.keyboard.press('Enter');
  await page.getByRole('button', { name: /Tenant: Acme/ }).waitFor();
  await visitor.settle();

  await page.keyboard.press('/');
  await dialog.waitFor();
  await page.keyboard.type('kept');
  await dialog.getByRole('button', { name: /kept@example.com/ }).waitFor();
  await page.keyboard.press('ArrowDown');
  await page.keyboard.press('Enter');
  const time = page.locator('.facts time').first();
  await time.focus();
  assert.match(await time.evaluate((element) => getComputedStyle(element, '::after').content), /\d{4}.*\d:\d\d/);
});

test('the search finds parts of names, applications and settings, and no foreign picture loads', async () => {
  const avatar = 'https://tracker.example/me.png';
  const user = await api('POST /users', { email: 'j@acme.example', firstName: 'José', lastName: 'Núñez' });
  await api(`PATCH /users/${user.id}`, { avatar });
  await api('POST /clients', { name: 'Team wiki', redirectUris: ['https://wiki.example/'] });
  await visitor.open(`${id}/users?search=@acme.example`);
  await visitor.see('1 result');
  assert.equal(await page.locator('main img').count(), 0);
  for (const [typed, name] of Object.entries({ unez: 'José Núñez', wiki: 'Team wiki', 'lock duration': 'Duration of the lock' })) {
    await page.keyboard.press('Control+k');
    await dialog.getByRole('textbox').fill(typed);
    await dialog.getByRole('button', { name }).click();
    await page.locator('main').getByText(name).first().waitFor();
  }
  await page.locator('[name="settings.lockout.duration"]:focus').waitFor();
  await visitor.open(`${id}/audit`);
  await visitor.see('An application was registered: Team wiki');
});

test('the search knows the usual abbreviations', async () => {
  await page.keyboard.press('Control+k');
  for (const [typed, name] of Object.entries({
    sso: 'Single sign-on',
    scim: 'Directory sync',
    saml: 'Single sign-on',
    '2fa': 'Second factor',
    cors: 'Allowed origins',
    jwt: 'Signing algorithm',
    template: 'Templates',
  })) {
    await dialog.getByRole('textbox').fill(typed);
    await dialog.getByRole('button', { name }).first().waitFor();
  }
  await page.keyboard.press('Escape');
});

test('a login is one row of the audit log, and its type has a name', async () => {
  const { id: tenant, api, send } = await node.createTenant('logins', 'Logins');
  const login = { email: 'lou@example.com', password: PASSWORD };
  const user = await api('POST /users', login);
  await send('POST /auth/login', login);
  await visitor.open(`${tenant}/audit?user=${user.id}`);
  assert.equal(await page.locator('tbody tr').count(), 2);
  await visitor.button('Details', visitor.row('signed in with a password')).click();
  await page.locator('.details').getByText('session.created', { exact: true }).waitFor();
  await page.getByLabel('Type').selectOption({ label: 'A session of a user started' });
  await visitor.see('A session of lou@example.com started');
});

test('a login to an application and its logout are one row each, although they affect two sessions', async () => {
  const { id: tenant, api, send } = await node.createTenant('application-logins', 'Application logins');
  const user = await api('POST /users', { email: 'lou@example.com', password: PASSWORD });
  const origin = 'https://shop.example.com';
  const { secretKey } = await api('POST /clients', { name: 'Shop', sdk: { origin, callbackPath: '/callback' } });
  const codeVerifier = 'v'.repeat(43);
  const flow = new URLSearchParams({
    tenant,
    redirect_uri: `${origin}/callback`,
    code_challenge: createHash('sha256').update(codeVerifier).digest('base64url'),
    code_challenge_method: 'S256',
  });
  const headers = { Cookie: `janua-form-${tenant}=f` };
  const form = await fetch(`${node.url}/ui/sign-in?${flow}`, { headers });
  const [, formToken] = (await form.text()).match(/name="formToken" value="(.*?)"/);
  const signedIn = await fetch(`${node.url}/ui/sign-in?${flow}`, {
    method: 'POST',
    headers,
    body: new URLSearchParams({ formToken, email: user.email, password: PASSWORD }),
    redirect: 'manual',
  });
  const code = new URL(signedIn.headers.get('refresh').replace('0;url=', '')).searchParams.get('code');
  const exchanged = await send('POST /auth/oauth/exchange', { code, codeVerifier }, { 'X-API-Key': secretKey });
  const { accessToken } = (await exchanged.json()).data.session;
  await send('POST /auth/logout', {}, { Authorization: `Bearer ${accessToken}` });

  await visitor.open(`${tenant}/audit?user=${user.id}`);
  await visitor.see('lou@example.com signed out');
  assert.equal(await visitor.row('A session of').count(), 0);
  await visitor.button('Details', visitor.row('signed in with a password')).click();
  await page.locator('.details').getByText('session.created', { exact: true }).nth(1).waitFor();
});

test('the dialog for a password names its account, also for a password manager', async () => {
  const user = await api('POST /users', { email: 'pat@example.com' });
  await visitor.open(`${id}/users/${user.id}`);
  await visitor.button('Set password').click();
  await visitor.dialog.getByRole('heading', { name: 'Set password: pat@example.com' }).waitFor();
  assert.equal(await visitor.dialog.locator('[autocomplete=username]').inputValue(), user.email);
  await visitor.check('the dialog');
  await page.keyboard.press('Escape');
});

test('the audit log follows live, and filters by user', async () => {
  await visitor.open(`${id}/audit`);
  await visitor.button('Follow live').click();
  await visitor.settle();
  await api('POST /users', { email: 'live@example.com', firstName: 'Liv' });
  await visitor.see('The account of Liv was created');
  await visitor.button('User').click();
  await dialog.getByRole('textbox').fill('retry');
  await dialog.getByRole('button', { name: /retry@example.com/ }).click();
  await visitor.see('The account of Ada was created');
  assert.equal(await page.locator('tbody tr').count(), 1);
  await visitor.check('audit');
});

test('an exchange and a workload bring the settings that they need', async () => {
  await api('POST /resource-servers', { name: 'Files', identifier: 'urn:files', scopes: [{ name: 'read' }] });
  const client = await api('POST /clients', { name: 'Agent', grantTypes: [] });
  const tab = `applications/${client.id}/delegation`;
  for (const [route, label, values] of [
    ['applications?view=issuers', 'Trust an issuer', { Issuer: 'https://localhost:6443' }],
    [tab, 'Add exchange', { Scopes: 'read' }],
    [tab, 'Add workload', { Subject: 'job', 'Required claims': '{"project": 7}' }],
  ]) {
    await visitor.open(`${id}/${route}`);
    await visitor.button(label).click();
    await visitor.fill(dialog, values);
    await visitor.button(route === tab ? 'Save' : label, dialog).click();
    await dialog.waitFor({ state: 'hidden' });
  }
  const { authMethod, grantTypes, exchanges, federation } = await api(`GET /clients/${client.id}`);
  const saved = [authMethod, grantTypes.length, exchanges[0].scopes, federation[0].claims];
  assert.deepEqual(saved, ['federated_jwt', 1, ['read'], { project: 7 }]);
});

test('a list that the API cannot search is filtered across all its pages', async () => {
  const create = (name) => api('POST /resource-servers', { name, identifier: `https://${name}.example` });
  await create('a-orders');
  await Promise.all(Array.from({ length: 100 }, (_, index) => create(`m${index}`)));
  await create('z-orders');
  await api('POST /api-keys', { name: 'Orders', type: 'secret', scopes: ['users:read'] });
  await api('POST /webhooks', { url: 'http://localhost/orders', events: ['organization.deleted'] });
  for (const [list, text, count] of [
    ['applications?view=apis', 'orders', 2],
    ['api-keys', 'orders', 1],
    ['webhooks', 'orders', 1],
    ['permissions', 'billing:read', 1],
    ['administrators', 'olivia', 1],
  ]) {
    await visitor.open(`${id}/${list}`);
    await page.getByRole('searchbox').fill('absent');
    await visitor.see('Nothing matches your search.');
    await page.getByRole('searchbox').fill(text);
    await visitor.see(new RegExp(`^${count} result`));
    assert.equal(await page.locator('tbody tr').count(), count, list);
  }
});
