/** A SAML application, by clicking and by the commands of its guide. */

import assert from 'node:assert/strict';
import { execFile } from 'node:child_process';
import { readFileSync } from 'node:fs';
import test, { after, afterEach } from 'node:test';
import { promisify } from 'node:util';

import { launch, Visitor } from './browser.mjs';
import { Node } from './server.mjs';
import { ROOT } from './texts.mjs';

const GUIDE = readFileSync(`${ROOT}docs/guides/saml-applications.md`, 'utf8');
const METADATA = `<EntityDescriptor xmlns="urn:oasis:names:tc:SAML:2.0:metadata" entityID="https://hr.example.com/sp">
  <SPSSODescriptor protocolSupportEnumeration="urn:oasis:names:tc:SAML:2.0:protocol">
    <AssertionConsumerService index="0" Binding="urn:oasis:names:tc:SAML:2.0:bindings:HTTP-POST" Location="https://hr.example.com/acs"/>
  </SPSSODescriptor>
</EntityDescriptor>`;

const node = await Node.start();
const browser = await launch();
after(() => browser.close());
const visitor = await Visitor.signIn(browser, node);
const { page, dialog } = visitor;
const { id, api } = await node.createTenant('acme', 'Acme');
afterEach(() => assert.deepEqual(visitor.errors.splice(0), []));

const follow = (name) => page.locator('.tabs').getByRole('link', { name }).click();
const stored = async () => (await api('GET /clients?search=Payroll')).clients[0];
const certificates = async () => (await api('GET /tenant/saml/certificates')).certificates;
const blocks = (language) => GUIDE.split('```' + language).slice(1).map((block) => block.split('```')[0]);

async function submit(label, values = {}) {
  await visitor.button(label).click();
  await visitor.fill(dialog, values);
  await dialog.locator('footer button').last().click();
  await dialog.waitFor({ state: 'hidden' });
}

test('the values of the identity provider are known before the application exists', async () => {
  await visitor.open(`${id}/applications?view=saml`);
  await submit('Add certificate');
  const shown = () => visitor.card('Identity provider').locator('code').allTextContents();
  const before = await shown();

  await visitor.button('Connect application').click();
  await submit('SAML application', { Name: 'Payroll', 'Metadata of the application': METADATA, 'Every user': true });
  await visitor.see('Start URL');
  const { saml, access } = await stored();
  assert.equal(access.allow, null);
  assert.deepEqual(saml.acsUrls, ['https://hr.example.com/acs']);
  assert.deepEqual(before, [saml.idpMetadataUrl, saml.idpEntityId, saml.idpSsoUrl, saml.idpCertificate]);
  assert.deepEqual(await shown(), before);
});

test('the presets are those of the guide, and the preview shows their assertion', async () => {
  const user = await api('POST /users', { email: 'ada@example.com', emailVerified: true, appMetadata: { immutableId: 'a1' } });
  const group = await api('POST /groups', { name: 'aws-Admin' });
  await api(`PUT /groups/${group.id}/members/${user.id}`);
  const { id: clientId, saml: initial } = await stored();
  await follow('Attributes');
  await page.getByLabel('Check a user').fill('ada');
  const see = (hasText) => visitor.card('Preview').locator('pre', { hasText }).waitFor();
  const presets = {
    OIDs: 'isMemberOf',
    AWS: ':role/Admin,arn:',
    'Google Workspace': 'nameid-format:emailAddress',
    'Microsoft 365': 'IDPEmail',
    Salesforce: 'User.Email',
    Slack: 'nameid-format:persistent',
    GitHub: '"emails"',
    GitLab: '"groups"',
    Atlassian: 'claims/name',
  };
  const settings = ({ nameId, nameIdValue, mfaContext, attributes }) => ({ nameId, nameIdValue, mfaContext, attributes });
  for (const [index, [preset, text]] of Object.entries(presets).entries()) {
    await submit('Use preset', { [preset]: true });
    await see(text);
    const body = JSON.parse(blocks('json')[index]);
    const saml = { ...body.saml, entityId: `urn:example:${index}`, acsUrls: initial.acsUrls };
    const created = await api('POST /clients', { name: preset, saml, access: { allow: null } });
    assert.deepEqual(settings(created.saml), settings((await stored()).saml));
  }
  await submit('Use preset', { Janua: true });
  assert.deepEqual((await api(`GET /clients/${clientId}`)).saml.attributes, initial.attributes);
  await submit('Add attribute', { Name: 'site', 'CEL expression': "'Lisbon'" });
  await see('>Lisbon<');
  await visitor.check('preview');
});

test('the dialog for new metadata lists what Janua does not use', async () => {
  const attribute = '<AttributeConsumingService><RequestedAttribute Name="title" isRequired="true"/></AttributeConsumingService>';
  await follow('Setup');
  await visitor.button('Update from metadata').click();
  await visitor.fill(dialog, { 'Metadata of the application': METADATA.replace('</SPSSO', `${attribute}</SPSSO`) });
  await dialog.locator('footer button').last().click();
  await visitor.see('The required attribute title is not sent; add it to saml.attributes');
  await visitor.check('ignored metadata');
  await dialog.locator('footer button').last().click();
});

test('an application that is entered by hand receives two signing certificates', async () => {
  await visitor.open(`${id}/applications?view=saml`);
  await submit('Add certificate');
  const pems = (await certificates()).map(({ certificate }) => certificate);
  await visitor.button('Connect application').click();
  const values = { Name: 'Chat', 'Entity ID': 'urn:chat', 'ACS URLs': 'https://chat.example/acs' };
  await submit('SAML application', { ...values, 'Only selected people': true });
  await visitor.see('Start URL');
  const [chat] = (await api('GET /clients?search=Chat')).clients;
  assert.deepEqual(chat.access.allow, { groupIds: [], userIds: [], organizationIds: [] });
  await follow('Settings');
  await visitor.fill(visitor.card('SAML'), { 'Signing certificates': pems.join('\n'), 'Require signed': true });
  await visitor.button('Save', visitor.card('SAML')).click();
  await visitor.see('Saved Chat.');
  const [{ saml }] = (await api('GET /clients?search=Chat')).clients;
  assert.deepEqual([saml.entityId, saml.certificates.length, saml.requireSignedRequests], ['urn:chat', 2, true]);
});

test('the second certificate replaces the first', async () => {
  const second = (await certificates()).find(({ active }) => !active);
  await visitor.open(`${id}/applications?view=saml`);
  await submit('Activate');
  await submit('Delete');
  assert.deepEqual(await certificates(), [{ ...second, active: true }]);
});

test('the commands of the guide create an application and change the certificate', async () => {
  const { key } = await api('POST /api-keys', { name: 'Guide', type: 'secret', scopes: ['*'] });
  const env = { PATH: process.env.PATH, JANUA_URL: node.url, JANUA_SECRET_KEY: key, OLD: (await certificates())[0].id };
  for (const command of blocks('sh')) {
    const { stdout } = await promisify(execFile)('sh', ['-c', `${command.trim()} --fail`], { env });
    if (command.includes('certificates"')) env.NEW = JSON.parse(stdout).data.id;
  }
  assert.deepEqual((await certificates()).map((certificate) => certificate.id), [env.NEW]);
});
