/** A newcomer starts a development server, and types no key. */

import assert from 'node:assert/strict';
import { after, test } from 'node:test';

import { DESKTOP, launch, PHONE, Visitor } from './browser.mjs';
import { startDevServer } from './server.mjs';

const browser = await launch();
after(() => browser.close());
const devServer = await startDevServer();

async function openConsole() {
  const visitor = await Visitor.create(browser);
  await visitor.page.goto(devServer.consoleUrl);
  await visitor.see('This is a development server');
  return visitor;
}

async function signInSampleUser() {
  const visitor = await Visitor.create(browser);
  await visitor.page.goto(new URL('/ui/sign-in', devServer.consoleUrl).href);
  await visitor.page.locator('input[name=email]').first().fill(devServer.sampleEmail);
  await visitor.page.locator('input[name=password]').fill(devServer.samplePassword);
  await visitor.page.keyboard.press('Enter');
  await visitor.page.waitForURL('**/ui/account*');
  return visitor;
}

test('the printed link opens a console with users and a banner', async () => {
  const visitor = await openConsole();
  await visitor.open('default/users');
  await visitor.see(devServer.sampleEmail);
  await visitor.check('users');
  await visitor.button('Sign out').click();
  await visitor.see('open the link that Janua printed');
});

test('the sample data completes no step of the checklist', async () => {
  const visitor = await openConsole();
  await visitor.open('default/overview');
  await visitor.see('0 of 4 steps done');

  const created = await fetch(new URL('/clients', devServer.consoleUrl), {
    method: 'POST',
    headers: { 'X-API-Key': devServer.secretKey, 'Content-Type': 'application/json' },
    body: JSON.stringify({ name: 'Shop', sdk: { origin: 'http://localhost:4100' } }),
  });
  assert.equal(created.status, 201);
  await visitor.reload();
  await visitor.see('1 of 4 steps done');
  await signInSampleUser();
  await visitor.reload();
  await visitor.see('2 of 4 steps done');
});

test('the sample user signs in', async () => {
  const visitor = await signInSampleUser();
  assert.match(await visitor.page.locator('main').innerText(), new RegExp(devServer.sampleEmail));
});

test('no table breaks a word of the sample data', async () => {
  async function expectWholeWords(visitor, name) {
    await visitor.page.locator('tbody tr').first().waitFor();
    for (const viewport of [PHONE, { ...DESKTOP, width: 900 }, DESKTOP]) {
      await visitor.page.setViewportSize(viewport);
      assert.deepEqual(await visitor.brokenWords(), [], `${name} at ${viewport.width} px`);
    }
  }
  const administrator = await openConsole();
  for (const name of ['roles', 'permissions', 'users', 'applications']) {
    await administrator.open(`default/${name}`);
    await expectWholeWords(administrator, name);
  }
  const owner = await signInSampleUser();
  for (const name of ['members', 'roles', 'audit']) {
    await owner.page.goto(new URL(`/ui/organization/${name}`, devServer.consoleUrl).href);
    await expectWholeWords(owner, `hosted ${name}`);
  }
});
