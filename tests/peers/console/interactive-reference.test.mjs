/** The interactive reference at /docs in a browser, below a path prefix. */

import assert from 'node:assert/strict';
import test, { after } from 'node:test';

import { launch, PHONE, Visitor } from './browser.mjs';
import { freePort, Node, OPERATOR_TOKEN, PASSWORD } from './server.mjs';

const port = await freePort();
const url = `http://localhost:${port}/identity`;
const [node, browser] = await Promise.all([Node.start({ 'http.listen': `127.0.0.1:${port}` }, { url }), launch()]);
after(() => browser.close());
const visitor = await Visitor.create(browser, node);
const { page } = visitor;
const operation = (id) => page.locator(`#operations-${id}`);

/** Sends the request of an open operation, and waits until the page shows this status. */
async function execute(id, status) {
  await visitor.button('Execute', operation(id)).click();
  await operation(id).getByText(`Status ${status}`).waitFor();
}

test('a registration authorizes the next request', async () => {
  await page.goto(`${url}/docs#/users/getUsersMe`);
  await execute('users-getUsersMe', 401);

  await page.getByRole('link', { name: 'POST /auth/register' }).click();
  const body = JSON.stringify({ email: 'ada@example.com', password: PASSWORD });
  await operation('auth-postAuthRegister').getByLabel('Request body').fill(body);
  await execute('auth-postAuthRegister', 201);

  await execute('users-getUsersMe', 200);
  await operation('users-getUsersMe').locator('.token.string', { hasText: 'ada@example.com' }).waitFor();
  await visitor.button('Copy', operation('users-getUsersMe').locator('.curl-command')).click();
  const command = await page.evaluate(() => navigator.clipboard.readText());
  assert.ok(command.includes(`'${url}/users/me'`) && command.includes('Bearer ey'), command);
});

test('the filter finds an operation, and the dialog provides its credential', async () => {
  await page.getByRole('searchbox').fill('get /admin/administrators');
  await operation('users-getUsersMe').waitFor({ state: 'detached' });
  await operation('admin-getAdminAdministrators').getByRole('button').first().click();
  await visitor.button('Authorized').click();
  await visitor.fill(visitor.dialog, { operatorToken: OPERATOR_TOKEN });
  await visitor.check('dialog', /401/);
  await visitor.button('Done').click();
  await execute('admin-getAdminAdministrators', 200);
});

test('a response is accessible: light and wide, dark and narrow', async () => {
  await visitor.check('light');
  await visitor.button('Switch between light and dark').click();
  assert.equal(await page.evaluate(() => getComputedStyle(document.body).backgroundColor), 'rgb(16, 18, 23)');
  await page.setViewportSize(PHONE);
  await visitor.check('dark');
});

test('the navigation of a phone opens a tag', async () => {
  await visitor.button('Contents').click();
  await page.getByRole('link', { name: 'sessions', exact: true }).click();
  await operation('sessions-getSessions').getByRole('button').first().click();
  await execute('sessions-getSessions', 200);
});
