/** The steps of the journey, in Chromium and under production's conditions. Each step continues the one before it. */
import assert from 'node:assert/strict';
import test from 'node:test';

import { newPage } from '../../../sdk/typescript/test/support/applications.js';
import { password, server } from '../../../sdk/typescript/test/support/node.js';
import * as deployment from '../deployment/index.mjs';
import { browser, OFFICES, Person } from '../deployment/person.mjs';
import { Directory, IdentityProvider, publishRecord } from './company.mjs';
import { FormClient } from './form-client.mjs';

const SINGLE_SIGN_ON = 'Continue with single sign-on';
const NO_BLOCKER = 'Nothing keeps this user from signing in';

/** More logins than `limits.authentication` would allow. `tests/in_process/doors` has an office of 200. */
const OFFICE_SIZE = 25;

/** Reads a value that a page offers for copying. */
function copy({ page }, label) {
  return page.locator(`dt:text-is("${label}") + dd code`).innerText();
}

async function openOrganization({ url, founder }, tab) {
  if (!founder.page.url().startsWith(url)) await founder.click('link', /^Back to/);
  await founder.click('button', 'Organization: Northwind');
  await founder.click('menuitem', 'Manage organization');
  await founder.click('link', tab);
}

async function sendSetupLink({ founder, technician }) {
  await founder.click('button', 'Create setup link');
  await founder.reads('Copy the link now');
  await technician.page.goto(await copy(founder, 'Setup link'));
}

/** Opens the application, and leaves its sign-in page with nothing but an email address. */
async function enterAddress({ url }, person) {
  await person.page.context().clearCookies();
  await person.page.goto(`${url}/projects`);
  await person.fill({ email: person.email });
  await person.sees('Sign in');
  await person.click('button', /^Continue$/);
  await person.reads('Your organization uses single sign-on');
  await person.click('button', SINGLE_SIGN_ON);
}

async function enterCompanyPassword(person) {
  await person.fill({ login: person.email, password: 'only the provider receives this' });
  await person.click('button', 'Sign-in');
}

async function signIn(scene, person) {
  await enterAddress(scene, person);
  await enterCompanyPassword(person);
}

/** Continues from the page of a failed login. The session at the provider still exists. */
async function retry({ url }, person) {
  await person.click('link', 'Sign in');
  await person.click('button', SINGLE_SIGN_ON);
  await person.isIn(url, 'Northwind');
}

async function testAndFinish(technician) {
  await technician.sees('Test and finish');
  assert.deepEqual(await technician.page.locator('button:not([class]):visible').allInnerTexts(), ['Start a test login']);
  assert.equal(await technician.item(technician.email).count(), 0, 'no earlier success is shown');
  await technician.click('button', 'Start a test login');
  await enterCompanyPassword(technician);
  // The founder and the employee have both seats.
  await technician.reads(`The connection works, but ${technician.email} cannot sign in`);
  await technician.page.locator('summary:visible', { hasText: 'Finish setup' }).click();
  await technician.click('button', 'Finish setup', technician.page.locator('details[open] form'));
  await technician.sees('Single sign-on is on');
}

/** Signs in to the console with the role `support`. The console has its own listener, without nginx. */
async function createSupport(context) {
  const support = await Person.at(await newPage(context, browser), 'Sam Okafor', 'sam@trellis.example');
  const devtools = await support.page.context().newCDPSession(support.page);
  const options = { protocol: 'ctap2', transport: 'internal', hasResidentKey: true, hasUserVerification: true, isUserVerified: true };
  await devtools.send('WebAuthn.enable');
  await devtools.send('WebAuthn.addVirtualAuthenticator', { options });
  const link = JSON.parse(await deployment.runJanua(['admin', 'link', support.email, '--role', 'support', '--json']));
  await support.page.goto(link.url);
  await support.fill({ name: 'Sam Okafor' });
  await support.click('button', 'passkey');
  await support.sees('Overview');
  return support;
}

async function openUser(support, { firstName, lastName }) {
  await support.click('link', /^Users$/);
  await support.click('link', `${firstName} ${lastName}`);
}

async function foundCompany(scene) {
  const { url, founder } = scene;
  const { email, firstName, lastName } = founder;
  await founder.page.goto(`${url}/billing`);
  await founder.click('link', 'Create');
  await founder.fill({ firstName, lastName, email, password });
  await founder.click('button', 'Create account');
  await founder.sees('Create your organization');
  await founder.fill({ name: 'Northwind' });
  await founder.click('button', 'Create organization');
  await founder.sees('Northwind Billing');

  await openOrganization(scene, 'Settings');
  await founder.reads('Confirm your email address with the link');
  await founder.openMail('/verify');
  await founder.sees('Confirm your email address');
  await founder.click('button', 'Confirm');
  await founder.sees('Your email address is confirmed');
  await founder.page.getByText('Continue to').click();
  await founder.isIn(url, 'Northwind');
  await openOrganization(scene, 'Settings');
  await sendSetupLink(scene);
}

/** Returns the connected directory. */
async function connectCompany({ provider, technician, employee }) {
  await technician.fill({ domain: 'northwind.example' });
  await technician.click('button', 'Add domain');
  await technician.reads('Create this TXT record');
  await publishRecord(await copy(technician, 'Record name'), await copy(technician, 'Record value'));
  await technician.click('button', 'Verify domain');
  await technician.reads('Domain verified');
  await technician.click('link', 'Continue');

  await technician.sees('Connect your identity provider');
  await technician.fill(provider.register(await copy(technician, 'Callback URL')));
  await technician.click('button', 'Save and continue');

  await technician.click('button', 'Create SCIM token');
  const directory = new Directory(await copy(technician, 'SCIM URL'), await copy(technician, 'Token'));
  assert.equal(await directory.create(employee), 201);
  await technician.reads('Succeeded');
  await technician.click('link', 'Continue');
  await technician.sees('Map groups to roles');
  await technician.click('link', 'Continue');
  await testAndFinish(technician);
  return directory;
}

async function findLogin(scene) {
  const { url, provider, employee } = scene;
  const clicksToProvider = await employee.countClicks(async () => {
    await enterAddress(scene, employee);
    await employee.page.waitForURL(`${provider.url}/**`);
  });
  assert.equal(clicksToProvider, 2);
  assert.equal(await employee.page.locator('[name=login]').inputValue(), employee.email);
  await enterCompanyPassword(employee);
  await employee.isIn(url, 'Northwind');
}

async function diagnoseExpiredSecret(scene) {
  const { provider, employee, support } = scene;
  provider.expireSecret();
  await signIn(scene, employee);
  await employee.reads('contact your organization’s IT administrator');

  await openUser(support, employee);
  const clicksToCause = await support.countClicks(() => support.reads('invalid_client'));
  assert.equal(clicksToCause, 0);
  assert.equal(await support.page.getByText(NO_BLOCKER).count(), 0);
  await support.click('link', 'View connection');
  await support.reads('Send a new setup link');
  await support.click('link', 'View events');
  await support.page.getByRole('cell', { name: 'Setup link', exact: true }).first().waitFor();
}

async function repairConnection(scene) {
  const { provider, founder, technician, employee, support } = scene;
  await openOrganization(scene, 'Settings');
  await founder.reads('Members cannot sign in');
  await technician.page.context().clearCookies();
  await sendSetupLink(scene);
  await technician.reads('invalid_client');
  await technician.fill({ clientSecret: provider.renewSecret() });
  await technician.click('button', 'Save and continue');
  await testAndFinish(technician);

  await retry(scene, employee);
  await openUser(support, employee);
  await support.reads(NO_BLOCKER);
}

async function replaceLeaver(scene, directory) {
  const { founder, employee, successor, support } = scene;
  assert.equal(await directory.create(successor), 409);
  await signIn(scene, successor);
  await successor.reads('has reached its member limit');
  await openOrganization(scene, 'Members');
  await founder.reads('2 of 2');

  assert.equal(await directory.setActive(employee, false), 200);
  await founder.page.reload();
  await founder.reads('1 of 2');
  assert.equal(await directory.create(successor), 201);
  await retry(scene, successor);

  assert.equal(await directory.setActive(employee, true), 409);
  await signIn(scene, employee);
  await employee.reads('suspended');
  await openUser(support, employee);
  await support.reads(/directory.*deactivated/i);
}

/** The company buys more seats, and all its employees arrive from one IP address. */
async function signInOffice({ url }) {
  const [{ id }] = (await server.organizations.list()).organizations;
  await server.organizations.update(id, { maxMembers: 2 + OFFICE_SIZE });
  for (let number = 0; number < OFFICE_SIZE; number++) {
    const email = `employee.${number}@northwind.example`;
    const client = new FormClient(OFFICES.northwind);
    await client.open(`${url}/projects`);
    await client.submit({ email, action: 'sso' });
    await client.submit({ login: email, password });
    assert.equal(client.url, `${url}/projects`);
  }
  assert.equal((await server.organizations.get(id)).seatsUsed, 2 + OFFICE_SIZE);
}

test('the first enterprise customer', async (context) => {
  context.after(() => browser.close());
  const { url } = await deployment.startTrellis(context);
  const organizations = { selfService: ['sso', 'scim'], maxMembers: 2 };
  await server.tenant.update({ settings: { organizations, branding: { upgradeUrl: `${url}/billing` } } });
  const scene = {
    url,
    provider: await IdentityProvider.start(),
    founder: await Person.create(context, 'Frida Holm', 'northwind'),
    technician: await Person.create(context, 'Ines Costa', 'northwind'),
    employee: await Person.create(context, 'Emil Berg', 'northwind'),
    successor: await Person.create(context, 'Noah Weber', 'northwind'),
    support: await createSupport(context),
  };

  await foundCompany(scene);
  const directory = await connectCompany(scene);
  await findLogin(scene);
  await diagnoseExpiredSecret(scene);
  await repairConnection(scene);
  await replaceLeaver(scene, directory);
  await signInOffice(scene);

  const mails = await deployment.readMails(scene.employee.email);
  assert.deepEqual(mails.map(({ headers }) => headers.Subject), [], 'an employee receives no warning');
});
