import assert from 'node:assert/strict';
import { readFile } from 'node:fs/promises';
import test from 'node:test';

import { JanuaClient } from '@janua/sdk';

import { baseUrl, createTenant, newEmail, server, signUp } from './support/node.js';

/** Creates an organization with one member, in a tenant of its own. */
async function createMember(fields) {
  const backEnd = new JanuaClient({ baseUrl, apiKey: (await createTenant()).secretKey });
  const { id: orgId } = await backEnd.organizations.create({ name: 'Acme', ...fields });
  const { id: userId } = await backEnd.users.create({ email: newEmail() });
  await backEnd.organizations.members.add(orgId, { userId, role: 'member' });
  return { backEnd, orgId, userId };
}

test('a server finds an organization by its external id and by a member', async () => {
  const { backEnd, orgId, userId } = await createMember({ externalId: 'crm-1', metadata: { tier: 2 }, maxMembers: 1 });
  await backEnd.organizations.create({ name: 'Other' });
  const found = async (query) =>
    (await backEnd.organizations.list(query)).organizations.map(({ id, metadata }) => [id, metadata]);
  assert.deepEqual(await found({ externalId: 'crm-1' }), [[orgId, { tier: 2 }]]);
  assert.deepEqual(await found({ userId }), [[orgId, { tier: 2 }]]);
  assert.equal((await backEnd.organizations.members.get(orgId, userId)).role, 'member');

  const second = await backEnd.users.create({ email: newEmail() });
  await assert.rejects(backEnd.organizations.members.add(orgId, { userId: second.id }), {
    code: 'member_limit_reached',
  });
});

test('a permission is granted for one resource and to a role, and deleted', async () => {
  const { backEnd, orgId, userId } = await createMember();
  const { resources } = backEnd.organizations.members;
  const permissions = ['files:edit'];
  const check = async () => {
    const context = { organizationId: orgId, resourceId: 'a/b' };
    return (await backEnd.users.checkPermissions(userId, { permissions, context })).results[0];
  };
  await backEnd.permissions.create({ id: 'files:edit', name: 'Edit files', roles: ['admin'] });
  await backEnd.tenantRoles.create({ key: 'filer', name: 'Filer' });
  await backEnd.tenantRoles.update('filer', { permissions });
  assert.deepEqual((await backEnd.tenantRoles.list()).roles[0].permissions, permissions);
  await backEnd.tenantRoles.delete('filer');
  await resources.set(orgId, userId, 'a/b', { permissions });
  assert.equal((await check()).source, 'resource');
  assert.deepEqual((await resources.list(orgId, userId)).resources, [{ resourceId: 'a/b', permissions }]);
  await resources.remove(orgId, userId, 'a/b');
  assert.equal((await check()).granted, false);
  await backEnd.permissions.update('files:edit', { roles: ['member'] });
  assert.equal((await check()).granted, true);
  await backEnd.permissions.delete('files:edit');
  assert.equal((await check()).reason, 'unknown_permission');
});

test('a SAML connection has the values for its identity provider, and reports its certificates', async () => {
  const { id: tenantId, secretKey } = await createTenant();
  const { auth, organizations } = new JanuaClient({ baseUrl, apiKey: secretKey });
  const { id: orgId } = await organizations.create({ name: 'Acme' });
  const { id, acsUrl } = await organizations.connections.create(orgId, { type: 'saml', enabled: false });
  assert.ok((await auth.sso.samlMetadata(tenantId, id)).includes(`Location="${acsUrl}"`));

  const metadataXml = await readFile('../../tests/sdk/idp-metadata.xml', 'utf8');
  const changes = { metadataXml, attributeMapping: { firstName: 'given' }, enabled: true };
  const connection = await organizations.connections.update(orgId, id, changes);
  assert.equal(connection.idpEntityId, 'https://idp.example/saml');
  assert.deepEqual(connection.attributeMapping, { firstName: 'given' });
  assert.match(connection.certificates[0].expiresAt, /^2025-01-01/);
  assert.equal(connection.warnings[0].code, 'certificate_expired');
  await assert.rejects(organizations.connections.update(orgId, id, { clientId: 'oidc' }), { code: 'validation_error' });
});

test('the groups decide the role of a provisioned member once the organization maps one', async () => {
  const { backEnd, orgId, userId } = await createMember();
  const { domains, members, roleMapping } = backEnd.organizations;
  assert.deepEqual(await roleMapping.get(orgId), { defaultRole: 'member', groups: {} });
  const mapping = { defaultRole: 'viewer', groups: { 'IT admins': 'admin' } };
  assert.deepEqual(await roleMapping.set(orgId, mapping), mapping);

  await domains.add(orgId, { domain: 'acme.example', verified: true });
  const ann = await backEnd.scim.users.create({ userName: 'ann@acme.example' }, { organizationId: orgId });
  const { role, roleSource } = await members.get(orgId, ann.id);
  assert.deepEqual([role, roleSource], ['viewer', 'groups']);
  await assert.rejects(members.updateRole(orgId, ann.id, { role: 'admin' }), { code: 'managed_by_directory' });
  assert.equal((await members.updateRole(orgId, userId, { role: 'admin' })).roleSource, 'manual');
});

test('a user lists invitations, and only a server resets the second factor', async () => {
  const { janua, user } = await signUp();
  assert.deepEqual((await janua.users.me.invitations({ limit: 1 })).invites, []);
  await assert.rejects(janua.users.resetMfa(user.id), { status: 403 });
  assert.equal((await server.users.resetMfa(user.id)).mfaEnabled, false);
});
