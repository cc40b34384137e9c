/** A newcomer starts a development server, and types no key. */

import assert from 'node:assert/strict';
import { after, test } from 'node:test';

import { launch, Visitor } from './browser.mjs';
import { startDevServer } from './server.mjs';

const browser = await launch();
after(() => browser.close());
const devServer = await startDevServer();

test('the printed link opens a console with users and a banner', async () => {
  const visitor = await Visitor.create(browser);
  await visitor.page.goto(devServer.consoleUrl);
  await visitor.see('This is a development server');
  await visitor.open('default/users');
  await visitor.see(devServer.sampleEmail);
  await visitor.check('users');
  await visitor.button('Sign out').click();
  await visitor.see('open the link that Janua printed');
});

test('the sample user signs in', async () => {
  const visitor = await Visitor.create(browser);
  await visitor.page.goto(new URL('/ui/sign-in', devServer.consoleUrl).href);
  await visitor.page.locator('input[name=email]').first().fill(devServer.sampleEmail);
  await visitor.page.locator('input[name=password]').fill(devServer.samplePassword);
  await visitor.page.keyboard.press('Enter');
  await visitor.page.waitForURL('**/ui/account*');
  assert.match(await visitor.page.locator('main').innerText(), new RegExp(devServer.sampleEmail));
});
