/** The way of an application with an SDK, by clicking only. The application is the example for Next.js. */

import assert from 'node:assert/strict';
import { execFile, spawn } from 'node:child_process';
import { once } from 'node:events';
import { cpSync, mkdtempSync, rmSync } from 'node:fs';
import { createRequire } from 'node:module';
import { createServer } from 'node:net';
import { join } from 'node:path';
import test, { after, afterEach } from 'node:test';
import { promisify } from 'node:util';

import { launch, Visitor } from './browser.mjs';
import { freePort, Node, PASSWORD, until } from './server.mjs';
import { ROOT } from './texts.mjs';

const SDK = join(ROOT, 'sdk/typescript');
const FRAMEWORKS = join(ROOT, 'target/peers/frameworks');
const NEXT = join(FRAMEWORKS, 'node_modules/next/dist/bin/next');

const node = await Node.start();
const browser = await launch();
after(() => browser.close());
const visitor = await Visitor.signIn(browser, node);
const { page, dialog } = visitor;
const port = await freePort();
// The example starts only after its build. Another test could take its port meanwhile.
const reservation = createServer().listen(port, '127.0.0.1').unref();
const application = `http://localhost:${port}`;
afterEach(() => assert.deepEqual(visitor.errors.splice(0), []));

/** Builds and starts the example with the variables that the console has printed. */
async function startNext(variables) {
  // The copy finds the framework in its parent directory. It is JavaScript, because the type check is slow.
  const cwd = mkdtempSync(join(FRAMEWORKS, 'console-'));
  let server;
  process.on('exit', () => {
    server?.kill('SIGKILL');
    rmSync(cwd, { recursive: true, maxRetries: 5 });
  });
  const example = join(SDK, 'examples/nextjs');
  const entryPoints = [join(example, '*.ts'), join(example, 'app/**/*.tsx')];
  await createRequire(join(SDK, 'package.json'))('esbuild').build({ entryPoints, outdir: cwd, jsx: 'preserve' });
  cpSync(join(example, 'app/globals.css'), join(cwd, 'app/globals.css'));
  for (const part of ['package.json', 'dist'])
    cpSync(join(SDK, part), join(cwd, 'node_modules/@janua/sdk', part), { recursive: true });

  const options = { cwd, env: { PATH: process.env.PATH, PORT: port, NEXT_TELEMETRY_DISABLED: '1' } };
  const command = (name) => ['-c', `${variables}\nexec node '${NEXT}' ${name}`];
  await promisify(execFile)('sh', command('build'), options);
  await once(reservation.close(), 'close');
  server = spawn('sh', command('start'), { ...options, stdio: ['ignore', 'ignore', 'inherit'] });
  server.unref();
  await until('the example runs', () => fetch(application));
}

async function follow(...names) {
  for (const name of names) await page.getByRole('link', { name, exact: true }).first().click();
}

async function submit(label, values) {
  await visitor.button(label).click();
  await visitor.fill(dialog, values);
  await dialog.locator('footer button').last().click();
}

async function save(title, values) {
  const card = visitor.card(title);
  await visitor.fill(card, values);
  await visitor.button('Save', card).click();
  await card.locator('form[aria-busy=false] footer button.plain[aria-disabled=true]').waitFor();
}

/** Opens the dashboard of the application in a profile of its own. */
async function signIn(email) {
  const user = await browser.newPage();
  user.setDefaultTimeout(90_000);
  await user.goto(application);
  await user.getByRole('link', { name: 'Dashboard' }).click();
  await user.locator('[name=email]').first().fill(email);
  await user.locator('[name=password]').fill(PASSWORD);
  await user.locator('[name=password]').press('Enter');
  return user;
}

test('connect Next.js', async () => {
  await visitor.button('Connect application').click();
  await submit('Next.js', { 'Application URL': application, Name: 'Shop' });
  const variables = await dialog.locator('pre', { hasText: 'JANUA_APP_KEY' }).innerText();
  assert.match(await visitor.decline(() => visitor.button('Done').click()), /not copied/);
  await visitor.button('Done').click();
  await page.getByRole('heading', { name: 'Shop' }).waitFor();
  await visitor.check('application');
  await startNext(variables);

  const { settings } = await node.api('GET /tenant', undefined, { 'X-Tenant-ID': 'default' });
  assert.deepEqual([settings.redirectUrls, settings.allowedOrigins], [[], []]);
});

test('restrict it to a group', async () => {
  for (const email of ['ada@example.com', 'bob@example.com']) {
    await follow('Users');
    await submit('Create user', { 'Email address': email, Password: PASSWORD, 'Mark the address as verified': true });
    await page.getByRole('heading', { name: email }).waitFor();
  }
  await follow('Groups');
  await submit('Create group', { Name: 'Staff' });
  await submit('Add member', { 'ada@example.com': true });
  await visitor.see('Member added.');
  await follow('Applications', 'Shop', 'Access');
  await save('Access rule', { 'Only selected people': true, Staff: true });

  const ada = await signIn('ada@example.com');
  await ada.getByText('Hello ada@example.com').waitFor();
  await ada.close();
  const bob = await signIn('bob@example.com');
  await bob.getByText('This account does not have access to Shop.').waitFor();
  await bob.close();
});

test('the page of a denied user names the application and the reason', async () => {
  await follow('Users', 'bob@example.com');
  const refusals = visitor.card('Applications that would refuse this user');
  assert.match(await refusals.getByRole('listitem').innerText(), /Shop.*access_denied/s);
  assert.equal(await page.getByText('Nothing keeps this user').count(), 0);
  await visitor.check('refusals');
  await follow('View rule');
  await visitor.card('Access rule').waitFor();

  await follow('Users', 'ada@example.com');
  await visitor.see('Nothing keeps this user from signing in.');
});

test('impersonate into it', async () => {
  await follow('Sign-in', 'MFA and protection');
  await save('Impersonation', { 'Allow impersonation': true });
  await follow('Users', 'ada@example.com');
  await visitor.button('Impersonate').click();
  await dialog.locator('option:disabled', { hasText: 'Shop (not allowed)' }).waitFor({ state: 'attached' });
  await visitor.button('Cancel').click();
  await follow('Applications', 'Shop', 'Access');
  await save('Access rule', { 'Allow impersonation': true });

  await follow('Users', 'ada@example.com');
  await submit('Impersonate', { Reason: 'Ticket 4711', 'Continue at': { option: 'Shop' } });
  const [tab] = await Promise.all([visitor.context.waitForEvent('page'), follow('Open link')]);
  await tab.getByRole('button', { name: 'Start impersonation' }).click();
  await tab.getByRole('button', { name: 'Continue as ada@example.com' }).click();
  await tab.getByRole('button', { name: 'Account: ada@example.com' }).waitFor();
  assert.equal(new URL(tab.url()).origin, application);
  await tab.close();
});

test('a user creates an organization, and opens a page that needs its permission', async () => {
  const ada = await signIn('ada@example.com');
  await ada.getByRole('button', { name: 'No organization' }).click();
  assert.equal(await ada.getByRole('link', { name: 'Billing' }).count(), 0);
  await ada.getByRole('menuitem', { name: 'Create organization' }).click();
  await ada.locator('#name').fill('Acme');
  await ada.locator('#name').press('Enter');
  await ada.getByText('Acme').first().waitFor();
  await ada.getByRole('button', { name: 'Back to' }).click();
  await ada.getByRole('link', { name: 'Billing' }).click();
  await ada.getByRole('heading', { name: 'Billing' }).waitFor();
});
