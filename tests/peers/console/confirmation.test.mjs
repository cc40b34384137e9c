/** The dialog that confirms an old login. */

import assert from 'node:assert/strict';
import { createHmac } from 'node:crypto';
import test, { after } from 'node:test';

import { launch, Visitor } from './browser.mjs';
import { createBackup } from './seed.mjs';
import { Node, PASSWORD, until } from './server.mjs';

const node = await Node.start({ 'console.fresh': '5s' });
const browser = await launch();
after(() => browser.close());
const visitor = await Visitor.signIn(browser, node);
const REFUSED = /status of 40[13]/;

const confirmationOf = ({ page }) => page.getByRole('dialog', { name: 'Confirm your identity' });
const usePasskey = () => visitor.button('Confirm with a passkey').click();

/** Waits until the login is older than `console.fresh`. */
async function age({ context }) {
  const options = { headers: { 'X-Janua-Console': '1' } };
  const read = () => context.request.get(`${node.url}/admin/outbox`, options);
  await until('the login is old', async () => (await read()).status() === 403);
}

/** Submits the form for a new user with an old login. Returns the dialog of the form. */
async function createUser(visitor, email) {
  await visitor.open('default/users');
  await visitor.button('Create user').click();
  const form = visitor.page.getByRole('dialog', { name: 'Create user' });
  await visitor.fill(form, { 'Email address': email, Password: PASSWORD });
  await age(visitor);
  visitor.requests = [];
  await visitor.button('Create user', form).click();
  await confirmationOf(visitor).waitFor();
  return form;
}

/** Returns the code of an authenticator app, `steps` periods from now (RFC 6238). */
function code(secret, steps) {
  const bits = [...secret].map((letter) =>
    'ABCDEFGHIJKLMNOPQRSTUVWXYZ234567'.indexOf(letter).toString(2).padStart(5, '0'),
  );
  const key = Buffer.from(
    bits
      .join('')
      .match(/.{8}/g)
      .map((byte) => parseInt(byte, 2)),
  );
  const counter = Buffer.alloc(8);
  counter.writeUInt32BE(Math.floor(Date.now() / 30_000) + steps, 4);
  const mac = createHmac('sha1', key).update(counter).digest();
  return String((mac.readUInt32BE(mac[19] & 15) & 0x7fffffff) % 1e6).padStart(6, '0');
}

test('a passkey confirms above a form, which keeps its input and repeats its request', async () => {
  const form = await createUser(visitor, 'ada@example.com');
  assert.equal(await confirmationOf(visitor).getByLabel('Password').count(), 0);
  await visitor.check('passkey', REFUSED);
  await visitor.page.keyboard.press('Escape');
  await visitor.see('Confirm your identity to continue.');
  assert.equal(await form.getByLabel('Password').first().inputValue(), PASSWORD);
  await visitor.button('Confirm identity').click();
  await usePasskey();
  await visitor.see('Created ada@example.com.');
  const sent = visitor.requests.filter((request) => request.method() === 'POST' && request.url().endsWith('/users'));
  const [first, second] = sent.map((request) => request.headers()['idempotency-key']);
  assert.ok(first && first === second);
});

test('password and code confirm, and wrong ones do not end the session', async () => {
  const invitation = { name: 'Sam Lee', email: 'sam@example.com', grants: [{ role: 'operator' }] };
  const { link } = await node.api('POST /admin/administrators', invitation);
  const sam = await Visitor.create(browser, node);
  await sam.page.goto(link.url);
  await sam.page.locator('[name=password]').fill(PASSWORD);
  await sam.page.locator('[data-with-password]').click();
  const secret = new URL(await sam.page.locator('[href^=otpauth]').getAttribute('href')).searchParams.get('secret');
  await sam.page.locator('[name=code]').fill(code(secret, 0));
  await sam.page.locator('[name=code]').press('Enter');
  await sam.page.locator('.shell').waitFor();

  await createUser(sam, 'bob@example.com');
  const dialog = confirmationOf(sam);
  assert.equal(await dialog.getByRole('button', { name: 'passkey' }).count(), 0);
  for (const [password, steps, text] of [
    ['Wrong-river-11!', 1, 'Incorrect password.'],
    [PASSWORD, 10, 'Incorrect code.'],
    [PASSWORD, 1, 'Created bob@example.com.'],
  ]) {
    await sam.fill(dialog, { Password: password, Code: code(secret, steps) });
    await sam.page.keyboard.press('Enter');
    await sam.see(text);
    assert.equal(await sam.page.getByText('You have been signed out').count(), 0);
    await sam.check(text, REFUSED);
  }
  const sent = sam.requests.filter((request) => request.method() === 'POST' && request.url().endsWith('/users'));
  const [first, second] = sent.map((request) => request.headers()['idempotency-key']);
  assert.ok(first && first === second);
});

test('the outbox and a backup ask for the confirmation, but a reload in the background does not', async () => {
  await createBackup(node);
  await age(visitor);
  await visitor.go('default/email/outbox');
  await visitor.button('Cancel', confirmationOf(visitor)).click();
  await visitor.see('Confirm your identity to continue.');
  const reloaded = visitor.page.waitForResponse('**/admin/outbox?*');
  await visitor.page.evaluate(async () => {
    const main = document.querySelector('script[src$="main.js"]').src;
    await (await import(new URL('lib/query.js', main))).refresh();
  });
  assert.equal((await reloaded).status(), 403);
  assert.equal(await visitor.dialog.count(), 0);
  await visitor.button('Confirm identity').click();
  await usePasskey();
  await visitor.row('sam@example.com').waitFor();

  await visitor.open('default/backups');
  await visitor.button('Download backup').click();
  await age(visitor);
  await visitor.button('Download backup', visitor.dialog).click();
  await Promise.all([visitor.page.waitForEvent('download'), usePasskey()]);
  await visitor.see('Backup downloaded.');
});

test('a poll with the replaced cookie does not end the session', async () => {
  const { page, context } = visitor;
  await visitor.open('default/cluster');
  const former = (await context.cookies()).map(({ name, value }) => `${name}=${value}`).join('; ');
  await age(visitor);
  await visitor.go('default/email/outbox');
  await usePasskey();
  await visitor.row('sam@example.com').waitFor();
  await visitor.open('default/cluster');
  const repeated = page.waitForResponse(
    (response) => response.url().endsWith('/admin/cluster') && response.ok() && isLate,
  );
  let isLate = false;
  const answerLate = async (route) => {
    const response = await node.send('GET /admin/cluster', undefined, { Cookie: former, 'X-Janua-Console': '1' });
    assert.equal(response.status, 401);
    await route.fulfill({ status: 401, json: await response.json() });
    isLate = true;
  };
  await page.route('**/admin/cluster', answerLate, { times: 1 });
  await repeated;
  assert.match(page.url(), /\/console\/#\/default\/cluster/);
});
