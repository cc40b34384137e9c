/** The steps of the journey, in Chromium and under production's conditions. */
import assert from 'node:assert/strict';
import test from 'node:test';
import { setTimeout as sleep } from 'node:timers/promises';

import { JanuaClient } from '../../../sdk/typescript/dist/index.js';
import { newPage, newSecret, startExample, until } from '../../../sdk/typescript/test/support/applications.js';
import { baseUrl, password, server } from '../../../sdk/typescript/test/support/node.js';
import * as deployment from '../deployment/index.mjs';
import { browser, OFFICES, Person } from '../deployment/person.mjs';

const { DEV_SERVER } = process.env;

/** The `checkInterval` of the applications, in milliseconds. */
const CHECK_INTERVAL = 5_000;

/** Runs the example as the development server's sample application, but on a free port. */
async function signInToDevServer(context) {
  const { publicUrl, operatorToken, secretKey, sampleAppKey, sampleEmail, samplePassword } = JSON.parse(DEV_SERVER);
  const variables = { JANUA_URL: publicUrl, JANUA_OPERATOR_TOKEN: operatorToken, JANUA_WEBHOOK_SECRET: `whsec_${newSecret()}` };
  const trellis = await startExample(context, 'b2b', { id: 'default' }, { ...variables, JANUA_APP_KEY: sampleAppKey });
  await new JanuaClient({ baseUrl: publicUrl, apiKey: secretKey }).clients.update('sample', { sdk: { origin: trellis.url } });

  const exportTenant = async () => JSON.parse(await deployment.runJanua(['export', '--json'], variables));
  const sample = await exportTenant();
  await deployment.applyFile(trellis, variables);
  const { roles, permissions, webhooks } = await exportTenant();
  assert.equal(webhooks.trellis.url, `${trellis.url}/webhooks`);
  assert.equal(Object.keys(roles).length, 3);
  assert.deepEqual([sample.roles, sample.permissions], [roles, permissions], 'the sample data has the same roles');

  const owner = await Person.at(await newPage(context, browser), 'Sample User', sampleEmail);
  await owner.signIn(`${trellis.url}/members`, samplePassword);
  await owner.sees('Acme Members');
  await owner.page.getByRole('button', { name: /^Invite$/ }).waitFor();
}

async function runCompany(context, url) {
  const founder = await Person.create(context, 'Frida Holm', 'northwind');
  const colleague = await Person.create(context, 'Carlos Vega', 'northwind');

  // The founder signs up, and creates a company.
  await founder.page.goto(url);
  await founder.sees('Room for every project');
  await founder.click('link', 'Get started');
  await founder.fill({ email: founder.email, firstName: founder.firstName, lastName: founder.lastName, password });
  await founder.sees('Create');
  await founder.click('button', 'Create account');
  await founder.sees('Create your organization');
  await founder.fill({ name: 'Northwind' });
  await founder.click('button', 'Create organization');
  await founder.isIn(url, 'Northwind');
  await founder.addProject('Website relaunch');
  const northwind = await founder.page.locator('input[name=organization]').first().inputValue();
  await founder.sees('Northwind Projects');
  // Janua has received her IP address from nginx.
  const [user] = (await server.users.list({ email: founder.email })).users;
  const { sessions } = await server.users.sessions(user.id);
  assert.deepEqual(new Set(sessions.map(({ ipAddress }) => ipAddress)), new Set([OFFICES.northwind]));

  // She invites a colleague, who arrives in another browser.
  const clicksToInvitation = await founder.countClicks(async () => {
    await founder.click('button', 'Organization: Northwind');
    await founder.click('menuitem', 'Invite members');
    await founder.fill({ email: colleague.email });
  });
  assert.equal(clicksToInvitation, 2);
  await founder.page.locator('select[name=role]').selectOption({ label: 'Contributor' });
  await founder.sees('Invite');
  await founder.click('button', 'Send invitation');
  await founder.sees('invitations');
  await colleague.arrive(url, 'Northwind');
  await colleague.addProject('<b>Mobile</b> app');
  await colleague.sees('Northwind Projects');
  assert.equal(await colleague.statusOf(`${url}/billing`), 403);
  await colleague.sees('No access');

  // She promotes him on the hosted page, which leads back to the page that she has left.
  await founder.page.reload();
  await founder.click('link', 'Edit');
  await founder.sees('Carlos Vega');
  await founder.page.locator('select[name=role]').selectOption('admin');
  await founder.click('button', 'Save');
  await founder.page.waitForURL(/done=/);
  await sleep(CHECK_INTERVAL);
  await colleague.page.goto(url);
  await colleague.click('link', 'Billing');
  await colleague.sees('Northwind Billing');
  await founder.click('link', /^Back to/);
  await founder.page.waitForURL(`${url}/projects`);

  // She demotes him on the application's own page.
  await founder.click('link', 'Members');
  const row = founder.item(colleague.email);
  await row.getByLabel('Role').selectOption({ label: 'Manager' });
  await founder.click('button', 'Save', row);
  await founder.page.getByText('Role saved.').waitFor();
  await Promise.all([sleep(CHECK_INTERVAL), founder.sees('Northwind Members')]);
  assert.equal(await colleague.statusOf(`${url}/billing`), 403);
  await colleague.click('link', 'Back to start');
  await colleague.click('button', 'Finish', colleague.item('Website relaunch'));
  await colleague.item('Finished').waitFor();

  // She removes him. The webhook then removes him from his project.
  await founder.click('button', 'Remove', row);
  await founder.page.getByText('Member removed.').waitFor();
  await sleep(CHECK_INTERVAL);
  await colleague.page.goto(`${url}/projects`);
  await colleague.sees('Create your organization');
  await until(async () => {
    await founder.page.goto(url);
    return founder.item('Mobile').getByText('No lead').isVisible();
  });

  // She creates a second company, which has its own projects, and switches back.
  await founder.click('button', 'Organization: Northwind');
  await founder.click('menuitem', 'Create organization');
  await founder.createOrganization(url, 'Southwind');
  await founder.sees('Southwind Projects');
  // A tab that still shows the first company adds nothing to the second.
  const submit = (organization) => fetch('/projects', { method: 'POST', body: new URLSearchParams({ organization, name: 'Late' }) }).then(({ status }) => status);
  assert.equal(await founder.page.evaluate(submit, northwind), 409);
  assert.equal(await founder.item('Website relaunch').count(), 0);
  await founder.click('button', 'Organization: Southwind');
  await founder.click('menuitemradio', 'Northwind');
  await founder.isIn(url, 'Northwind');
  await founder.sees('Website relaunch');
}

async function inviteFromMembersPage(context, url) {
  const owner = await Person.create(context, 'Ada Moreau', 'acme');
  const accountant = await Person.create(context, 'Bea Lund', 'acme');
  const { email, firstName, lastName } = owner;
  const { id } = await server.users.create({ email, firstName, lastName, password, emailVerified: true });
  const acme = await server.organizations.create({ name: 'Acme', ownerId: id });
  await owner.signIn(`${url}/members`, password);
  await owner.sees('Acme Members');
  await owner.fill({ email: accountant.email });
  await owner.page.getByLabel('Role').first().selectOption({ label: 'Accountant' });
  await owner.click('button', /^Invite$/);
  await accountant.arrive(url, 'Acme');
  assert.equal(await accountant.statusOf(`${url}/billing`), 200);
  await accountant.click('link', 'Members');
  await accountant.sees('Acme Members');

  // The company's directory deactivates the owner. The webhook then removes her from her project.
  await owner.page.goto(`${url}/projects`);
  await owner.addProject('Annual audit');
  const { token } = await server.organizations.scimTokens.create(acme.id);
  const deactivation = await fetch(`${baseUrl}/scim/v2/Users/${id}`, {
    method: 'PATCH',
    headers: { Authorization: `Bearer ${token}`, 'Content-Type': 'application/scim+json' },
    body: JSON.stringify({ Operations: [{ op: 'replace', path: 'active', value: false }] }),
  });
  assert.equal(deactivation.status, 200);
  await until(async () => {
    await accountant.page.goto(`${url}/projects`);
    return accountant.item('Annual audit').getByText('No lead').isVisible();
  });
}

/** The backend invites an admin to the billing page of an application. */
async function arriveAt(context, url, name, company) {
  const admin = await Person.create(context, name, company);
  const { id } = await server.organizations.create({ name: company });
  await server.organizations.invites.create(id, { email: admin.email, role: 'admin', redirectUrl: `${url}/billing` });
  await admin.arrive(url, company);
  await admin.sees('Billing');
  return { admin, organizationId: id };
}

async function arriveAndRemove(context, url) {
  const { admin, organizationId } = await arriveAt(context, url, 'Pablo Ruiz', 'Fabrikam');
  const [user] = (await server.users.list({ email: admin.email })).users;
  await server.organizations.members.remove(organizationId, user.id);
  await sleep(CHECK_INTERVAL);
  await admin.page.goto(`${url}/billing`);
  await admin.sees('Create your organization');
}

test('the application of a business', { concurrency: 2 }, async (context) => {
  context.after(() => browser.close());
  // The tenant has three applications, so each invitation must select the right one.
  const [{ url }, react, fastapi] = await Promise.all([
    deployment.startTrellis(context),
    deployment.startApplication(context, 'react'),
    deployment.startApplication(context, 'fastapi with frequent checks'),
  ]);

  await Promise.all([
    context.test('a founder invites, promotes, demotes and removes', (context) => runCompany(context, url)),
    context.test('an owner invites from the members page', (context) => inviteFromMembersPage(context, url)),
    context.test('React: a colleague arrives', (context) => arriveAt(context, react.url, 'Rita Sousa', 'Contoso')),
    context.test('FastAPI: a colleague arrives, and is removed', (context) => arriveAndRemove(context, fastapi.url)),
    context.test('the sample user of a development server signs in', signInToDevServer),
    context.test('the webhook rejects an event without a signature', async () => {
      const forged = { method: 'POST', headers: { 'Content-Type': 'application/json' }, body: '{}' };
      assert.equal((await fetch(`${url}/webhooks`, forged)).status, 400);
    }),
  ]);
});
