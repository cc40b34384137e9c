import { JanuaClient } from '@janua/sdk';

const server = new JanuaClient({ baseUrl: process.env.JANUA_URL, apiKey: process.env.JANUA_SECRET_KEY });

export async function definePermissions() {
  await server.permissions.create({ id: 'projects:read', name: 'Read projects', roles: ['viewer'] });
  await server.permissions.create({ id: 'projects:delete', name: 'Delete projects', roles: ['admin'] });
}

export async function createCompany(janua, name) {
  const organization = await janua.organizations.create({ name });
  await janua.organizations.switch(organization.id);
  return organization;
}

export function invite(janua, organizationId, email) {
  return janua.organizations.invites.create(organizationId, { email, role: 'member' });
}

export async function projectActions(janua) {
  const permissions = await janua.loadPermissions();
  return { canRead: permissions.has('projects:read'), canDelete: permissions.has('projects:delete') };
}

export async function makeProjectManager(organizationId, userId) {
  const definition = { name: 'Project manager', permissions: ['projects:delete'] };
  const role = await server.roles.create(definition, { organizationId });
  await server.roles.addMember(role.id, { userId }, { organizationId });
}

export async function offerSingleSignOn(organizationId) {
  const { url } = await server.organizations.setupLinks.create(organizationId);
  return url;
}

export function mapGroups(organizationId) {
  const groups = { Engineering: 'member', 'IT admins': 'admin' };
  return server.organizations.roleMapping.set(organizationId, { defaultRole: 'viewer', groups });
}
