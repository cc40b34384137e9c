/** From a console without a connection to the login of a directory's user. The arguments describe a slapd with 13 users. */

import assert from 'node:assert/strict';
import test, { after } from 'node:test';

import { DESKTOP, launch, PHONE, Visitor } from './browser.mjs';
import { Node } from './server.mjs';

const [directory, password] = [JSON.parse(process.argv[2]), process.argv[3]];
const node = await Node.start();
const browser = await launch();
after(() => browser.close());
const visitor = await Visitor.signIn(browser, node);
const { page, dialog } = visitor;
// The email address of this local account is a problem of each run.
await node.api('POST /users', { email: 'user0@corp.example' }, { 'X-Tenant-ID': 'default' });

const follow = (name) => page.getByRole('link', { name, exact: true }).first().click();

async function check(name) {
  await page.setViewportSize(PHONE);
  await visitor.check(name);
  await page.setViewportSize(DESKTOP);
}

async function submit(scope, values) {
  await visitor.fill(scope, values);
  await scope.locator('footer button').last().click();
}

async function save(title, values) {
  await follow('Settings');
  const saved = page.waitForResponse((response) => response.request().method() === 'PATCH');
  await submit(visitor.card(title), values);
  assert.equal((await saved).status(), 200);
  await page.locator('form[aria-busy=true]').waitFor({ state: 'detached' });
}

/** Returns the verdict of each step. */
async function testLogin() {
  await visitor.button('Test login').click();
  await submit(dialog, { Username: 'ada', Password: password });
  await visitor.button('Done').waitFor();
  const verdicts = await dialog.locator('.tag').allInnerTexts();
  await check(`test-${verdicts.length}`);
  await visitor.button('Done').click();
  return verdicts;
}

test('an administrator connects a directory, and its user signs in', async () => {
  await follow('LDAP');
  await visitor.button('Connect directory').click();
  await visitor.button('OpenLDAP').click();
  await dialog.getByText('anybody can create a local account').waitFor();
  await check('create');
  await submit(dialog, {
    'Server URLs': directory.urls[0],
    'Bind DN': directory.bindDn,
    'Bind password': 'mistyped',
    'Base DN of users': directory.users.baseDn,
    'Base DN of groups': directory.groups.baseDn,
    'Enable now': false,
  });
  assert.equal(await dialog.locator('input:invalid').first().getAttribute('name'), 'local.emails');
  await submit(dialog, { 'No, users can edit their own': true });
  assert.deepEqual(await testLogin(), ['Succeeded', 'Succeeded', 'Failed']);
  await save('Servers', { 'Bind password': directory.bindPassword });
  await check('settings');
  assert.deepEqual(await testLogin(), Array(6).fill('Succeeded'));

  await follow('Runs');
  await visitor.button('Dry run').click();
  await visitor.row(/Succeeded\s*Dry run/).waitFor();
  await visitor.button('Enable').click();
  await submit(dialog, {});
  await visitor.button('Details', visitor.row(/Succeeded(?!\s*Dry run)/)).click();
  await visitor.see('email_already_exists');
  await check('runs');

  const opened = visitor.context.waitForEvent('page');
  await follow('Open sign-in page');
  const signIn = await opened;
  await signIn.getByLabel('Email address or username').fill('ada');
  await visitor.button('Continue', signIn).click();
  await signIn.getByLabel('Password', { exact: true }).fill(password);
  await visitor.button('Sign in', signIn).click();
  await signIn.getByText('You are signed in as').waitFor();
  await signIn.close();
});

test('its groups and users are marked', async () => {
  await follow('Groups');
  await visitor.row('LDAP').getByRole('link').click();
  assert.equal(await visitor.button('Add member').getAttribute('title'), 'Change this in the LDAP directory.');
  await check('group');
  await visitor.row('ada@corp.example').getByRole('link').click();
  await visitor.see('The directory verifies the password.');
  await check('user');
  await follow('View directory');
});

test('a held run is confirmed, and the connection is deleted', async () => {
  await save('Users and groups', { 'Filter of users': '(uid=ada)' });
  await follow('Runs');
  await visitor.button('Sync now').click();
  await visitor.see('11 users and 0 memberships are missing');
  await check('held');
  await visitor.button('Confirm removals').click();
  await submit(dialog, {});
  await page.locator('[data-label="Suspended users"]', { hasText: '11' }).first().waitFor();

  await follow('Settings');
  await visitor.button('Delete connection').click();
  await submit(dialog, { 'to confirm': 'OpenLDAP' });
  await visitor.see('No directory is connected.');
});
