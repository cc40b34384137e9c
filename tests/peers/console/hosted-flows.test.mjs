/** The ways to sign in on the hosted pages, with and without scripts. Each step is reloaded, left and returned to. */

import assert from 'node:assert/strict';
import { spawn } from 'node:child_process';
import test, { after } from 'node:test';

import { launch, PHONE, Visitor } from './browser.mjs';
import { Node, PASSWORD, until } from './server.mjs';

const EMPLOYEE = 'sam@acme.example';
const NEW_PASSWORD = 'Nine-quiet-mountains-47!';

const node = await Node.start();
const browser = await launch();
after(() => browser.close());
const api = (operation, body) => node.api(operation, body, { 'X-Tenant-ID': 'default' });
const createUser = (email) => api('POST /users', { email, password: PASSWORD, emailVerified: true });

const owner = await createUser('owner@example.com');
const acme = `/organizations/${(await api('POST /organizations', { name: 'Acme', ownerId: owner.id })).id}`;
await api(`POST ${acme}/domains`, { domain: 'acme.example', verified: true });
await connectProvider();

/** Gives the organization a real OpenID provider, at which the employee is signed in. */
async function connectProvider() {
  const { id, redirectUri } = await api(`POST ${acme}/connections`, { type: 'oidc', enabled: false });
  const clients = [{ client_id: 'janua', client_secret: 'the-client-secret', redirect_uris: [redirectUri] }];
  const person = { sub: 'sam', email: EMPLOYEE, email_verified: true };
  const provider = spawn('node', ['../oidc/issuer.mjs', JSON.stringify({ clients, person })], { stdio: ['pipe', 'pipe', 'ignore'] });
  after(() => provider.kill());
  let output = '';
  provider.stdout.on('data', (text) => (output += text));
  const { issuer } = await until('the provider listens', () => JSON.parse(output.match(/.*"listening".*/)[0]));
  await api(`PATCH ${acme}/connections/${id}`, { issuer, clientId: 'janua', clientSecret: 'the-client-secret', enabled: true });
}

function linkTo(path, email) {
  return until(`${email} has a link to ${path}`, async () => {
    const { mails } = await node.api('GET /admin/outbox?limit=100');
    return mails.flatMap(({ to, links }) => (to === email ? links : [])).find((link) => link.includes(path));
  });
}

/** Opens the sign-in page on a phone. */
async function arrive(context, javaScriptEnabled) {
  const visitor = await Visitor.create(browser, node, { viewport: PHONE, javaScriptEnabled });
  context.after(() => visitor.context.close());
  const { page } = visitor;
  await page.goto(`${node.url}/ui/sign-in`);

  /** Waits for a text, and expects it again after a reload, and after the way back from another page. */
  async function stay(text) {
    await visitor.see(text);
    await page.reload();
    await visitor.see(text);
    await page.goto(`${node.url}/ui/done/signed-out`);
    await page.goBack();
    await visitor.see(text);
  }
  async function enterAddress(email) {
    await page.getByLabel('Email address').fill(email);
    await visitor.button('Continue').click();
  }
  const account = () => page.locator('form:has([autocomplete=new-password]) [autocomplete=username]').inputValue();
  return { visitor, page, stay, enterAddress, account, press: (name) => visitor.button(name).click() };
}

for (const hasScripts of [true, false]) {
  const mode = hasScripts ? 'with scripts' : 'without scripts';
  const address = (name) => `${name}-${hasScripts}@example.com`;

  test(`a password signs in, at a domain that Chromium must not change, ${mode}`, async (context) => {
    const email = `${hasScripts}@straße.example`;
    await createUser(email);
    const { visitor, page, stay, enterAddress, account, press } = await arrive(context, hasScripts);
    await stay('Email address');
    await enterAddress('typo@example.com');
    await page.getByRole('link', { name: 'Edit' }).click();
    assert.equal(await page.getByLabel('Email address').inputValue(), 'typo@example.com');
    await enterAddress(email);
    await stay(email);
    await page.goBack();
    await enterAddress(email);
    await page.locator('#password').fill(PASSWORD);
    await press('Sign in');
    await stay('You are signed in as');
    assert.equal(page.url(), `${node.url}/ui/account`);
    await page.goBack();
    await visitor.see('Forgot');
    await page.goto(`${node.url}/ui/password`);
    assert.equal(await account(), email);
  });

  test(`a password manager signs in at the first step, ${mode}`, async (context) => {
    const { visitor, page, press } = await arrive(context, hasScripts);
    await page.locator('[autocomplete~=username]').fill(owner.email);
    await page.locator('[autocomplete=current-password]').fill(PASSWORD);
    await press('Continue');
    await visitor.see('You are signed in as');
  });

  test(`a magic link signs in, ${mode}`, async (context) => {
    const { email } = await createUser(address('link'));
    const { page, stay, enterAddress, press } = await arrive(context, hasScripts);
    await enterAddress(email);
    await press('Email me a sign-in link');
    await stay('Check your email');
    await page.goto(await linkTo('/ui/magic-link', email));
    await stay('Sign in now');
    await press('Sign in now');
    await stay('You are signed in as');
    assert.doesNotMatch(page.url(), /token/);
  });

  test(`a reset link names its account, also in another browser after an error, ${mode}`, async (context) => {
    const { email } = await createUser(address('reset'));
    const { visitor, page, stay, enterAddress, account, press } = await arrive(context, hasScripts);
    await enterAddress(email);
    await page.getByRole('link', { name: 'Forgot' }).click();
    await stay('Send the link');
    await press('Send the link');
    await stay('Check your email');
    await page.goto(await linkTo('/ui/reset', email));
    await stay('Save the new password');
    await press('Save the new password');
    await visitor.see('Enter a password.');
    await visitor.context.clearCookies();
    await page.goto(page.url());
    assert.equal(await account(), email);
    await page.locator('#password').fill(NEW_PASSWORD);
    await press('Save the new password');
    await stay('Your password has been changed');
    assert.doesNotMatch(page.url(), /token/);
  });

  test(`an invitation creates an account, ${mode}`, async (context) => {
    const email = address('invited');
    await api(`POST ${acme}/invites`, { email, role: 'member' });
    const { page, stay, account, press } = await arrive(context, hasScripts);
    await page.goto(await linkTo('/ui/invitation', email));
    await stay('Join Acme');
    assert.equal(await account(), email);
    await page.locator('#password').fill(PASSWORD);
    await press('Create account and join');
    await stay('You have joined');
    assert.doesNotMatch(page.url(), /token/);
  });

  test(`single sign-on is offered first, ${mode}`, async (context) => {
    const { visitor, page, stay, enterAddress, press } = await arrive(context, hasScripts);
    await enterAddress(EMPLOYEE);
    await stay('Your organization uses single sign-on.');
    if (hasScripts) await visitor.check('the second step with a connection');
    await press('Continue with single sign-on');
    await stay(`You are signed in as ${EMPLOYEE}`);
    await page.goBack();
    await visitor.see('Your organization uses single sign-on.');
  });
}

test('the password of a manager is not sent with another typed address', async (context) => {
  const { page } = await arrive(context, true);
  const password = page.locator('[autocomplete=current-password]');
  await password.fill(PASSWORD);
  await page.getByLabel('Email address').pressSequentially('b');
  assert.equal(await password.inputValue(), '');
});

test('a passkey signs in at the second step', async (context) => {
  await api('PATCH /tenant', { settings: { webauthn: { rpId: 'localhost', origins: [node.url] } } });
  const { email } = await createUser('passkey@example.com');
  const { visitor, page, stay, enterAddress, press } = await arrive(context, true);
  await enterAddress(email);
  await page.locator('#password').fill(PASSWORD);
  await press('Sign in');
  await page.getByRole('link', { name: 'Passkeys' }).first().click();
  await press('Add a passkey');
  await visitor.see('The passkey was added.');
  await visitor.context.clearCookies();
  await page.goto(`${node.url}/ui/sign-in?login_hint=${email}`);
  await stay('Sign in with a passkey');
  await press('Sign in with a passkey');
  await stay(`You are signed in as ${email}`);
});
