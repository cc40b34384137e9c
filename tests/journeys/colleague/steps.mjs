/** The steps of the journey, in Chromium and under production's conditions. */
import assert from 'node:assert/strict';
import test from 'node:test';

import { until } from '../../../sdk/typescript/test/support/applications.js';
import { password, server } from '../../../sdk/typescript/test/support/node.js';
import * as deployment from '../deployment/index.mjs';
import { browser, OFFICES, Person } from '../deployment/person.mjs';
import { publishRecord } from '../enterprise_customer/company.mjs';

const PROJECT = '<b>Mobile</b> app';

function copy({ page }, label) {
  return page.locator(`dt:text-is("${label}") + dd code`).innerText();
}

async function openOrganization(owner, url, tab) {
  await owner.page.goto(`${url}/projects`);
  await owner.click('button', 'Organization: Northwind');
  await owner.click('menuitem', 'Manage organization');
  await owner.click('link', tab);
}

async function openDomain(owner, url) {
  const { email, firstName, lastName } = owner;
  const { id } = await server.users.create({ email, firstName, lastName, password, emailVerified: true });
  await server.organizations.create({ name: 'Northwind', ownerId: id, features: ['domains'] });
  await owner.signIn(`${url}/projects`, password);
  await owner.isIn(url, 'Northwind');
  await openOrganization(owner, url, 'Settings');
  await owner.sees('Domains');
  await owner.click('link', 'Manage domains');
  await owner.fill({ domain: 'northwind.example' });
  await owner.click('button', 'Add domain');
  await owner.reads('Create this TXT record');
  await publishRecord(await copy(owner, 'Record name'), await copy(owner, 'Record value'));
  await owner.click('button', 'Verify domain');
  await owner.click('button', 'Let colleagues join');
  await owner.reads('Anyone with a verified email address');
}

async function join(colleague, url) {
  const { email, firstName, lastName } = colleague;
  await colleague.page.goto(url);
  await colleague.click('link', 'Get started');
  await colleague.fill({ email, firstName, lastName, password });
  await colleague.click('button', 'Create account');
  await colleague.sees('Create your organization');
  assert.equal(await colleague.page.getByText(/Northwind/).count(), 0, 'his address is not verified yet');
  await colleague.openMail('/verify');
  await colleague.click('button', 'Confirm');
  await colleague.sees('Your email address is confirmed');
  await colleague.page.getByText('Continue to').click();
  await colleague.sees('Join an organization');
  await colleague.click('button', 'Join Northwind');
  await colleague.isIn(url, 'Northwind');
}

async function readActions(owner, url, { email }) {
  await openOrganization(owner, url, 'Audit log');
  await owner.fill({ person: email });
  await owner.click('button', 'Filter');
  await owner.page.waitForURL(/person=/);
  await owner.sees('Audit log');
  return owner.page.getByRole('row').filter({ hasText: `created the project ${PROJECT}` }).innerText();
}

test('a colleague joins by the domain of his company', async (context) => {
  context.after(() => browser.close());
  const { url } = await deployment.startTrellis(context);
  const owner = await Person.create(context, 'Frida Holm', 'northwind');
  const colleague = await Person.create(context, 'Carlos Vega', 'northwind');

  await openDomain(owner, url);
  await join(colleague, url);
  await colleague.addProject(PROJECT);
  const row = await readActions(owner, url, colleague);
  assert.ok(row.includes(`Carlos Vega (${colleague.email}) created`) && row.includes(OFFICES.northwind), row);

  await owner.page.goto(`${url}/members`);
  await owner.click('button', 'Remove', owner.item(colleague.email));
  await owner.page.getByText('Member removed.').waitFor();
  await until(async () => {
    await colleague.page.goto(`${url}/projects`);
    return colleague.page.getByRole('heading', { name: 'Create your organization' }).isVisible();
  });
  assert.equal(await colleague.page.getByRole('button', { name: 'Join' }).count(), 0);
  assert.match(await readActions(owner, url, colleague), /^Carlos Vega/, 'the log keeps the name of a former member');
});
