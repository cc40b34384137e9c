/** A tenant with something on every page, and the list of these pages. */

import { execFile } from 'node:child_process';
import { readFileSync } from 'node:fs';
import { promisify } from 'node:util';

import { OPERATOR_TOKEN, PASSWORD, PROGRAM, serve, until } from './server.mjs';
import { ROOT } from './texts.mjs';

export const IDP_METADATA = readFileSync(`${ROOT}tests/sdk/idp-metadata.xml`, 'utf8');

const NAMES = `Noah Berg,Mei Tanaka,Lucas Ferreira,Amara Okafor,Jonas Weber,Priya Nair,Elena Rossi,Omar Haddad,
Sofía Márquez,Liam Walsh,Hana Novak,Grace Hopper`.split(/,\n?/);
const DOMAINS = ['globex.example', 'initech.example', 'example.com'];
const AGENT = 'Mozilla/5.0 (Macintosh; Intel Mac OS X 14_5) AppleWebKit/605.1.15 Version/17.5 Safari/605.1.15';

/** Returns a picture of the development server's sample data. */
export const picture = (name) => readFileSync(`${ROOT}node/src/bin/janua/commands/serve/dev_server/pictures/${name}.png`);

/** Fills a new tenant. `mark` changes each text that a stranger can choose. */
export async function seed(node, slug, mark = (text) => text) {
  const tenant = await node.createTenant(slug, mark('Acme'), {
    redirectUrls: ['https://app.acme.example/callback'],
    allowedOrigins: ['https://app.acme.example'],
    mail: { brand: mark('Acme') },
    passwords: { minLength: 10 },
    accessKeys: { enabled: true },
    oauth: { github: { enabled: true, clientId: 'acme', clientSecret: 'secret-of-the-test' } },
  });
  const { api } = tenant;
  const receiver = await serve((request, response) =>
    response.writeHead(request.url === '/crm' ? 503 : 200).end(mark('ok')),
  );
  const webhook = await api('POST /webhooks', {
    url: `${receiver}/billing`,
    events: ['user.*', 'organization.*'],
    description: mark('Billing'),
  });
  await api('PUT /hooks/login', { url: `${receiver}/login`, enabled: false });
  await api('POST /webhooks', { url: `${receiver}/crm`, events: ['user.created'], description: mark('CRM') });
  await api('POST /api-keys', {
    name: mark('Backend'),
    type: 'secret',
    scopes: ['users:read', 'users:write', 'audit:read'],
  });
  await api('POST /resource-servers', {
    name: mark('Orders'),
    identifier: 'https://api.acme.example',
    scopes: [{ name: 'orders:read', description: mark('Read your orders') }],
  });
  const issuer = await api('POST /trusted-issuers', { issuer: receiver });
  const client = await api('POST /clients', {
    exchanges: [{ from: 'https://api.acme.example', to: 'https://api.acme.example', scopes: ['orders:read'] }],
    federation: [{ issuerId: issuer.id, subject: mark('system:serviceaccount:shop:wiki') }],
    claims: [{ name: 'role', value: "'admins' in user.groups ? 'Admin' : 'Viewer'" }],
    name: mark('Wiki'),
    forwardAuth: { origin: 'https://wiki.acme.example' },
    access: { allow: null },
    redirectUris: ['https://wiki.acme.example/callback'],
  });
  await api('POST /clients', { name: mark('Nightly export'), grantTypes: ['client_credentials'] });
  const shop = await api('POST /clients', {
    name: mark('Shop'),
    sdk: { origin: 'https://shop.acme.example' },
    access: { mfa: 'required' },
  });
  const saml = { entityId: 'https://hr.acme.example/sp', acsUrls: ['https://hr.acme.example/acs'] };
  const payroll = await api('POST /clients', { name: mark('Payroll'), saml, access: { allow: null } });

  const users = await seedUsers(tenant, mark);
  const group = await seedGroup(tenant, users, mark);
  const organization = await seedOrganization(tenant, users, mark);
  const connection = await seedSaml(tenant, organization, mark);
  const user = users.at(-1);
  for (let attempt = 0; attempt < 5; attempt++) {
    await tenant.send('POST /auth/login', { email: user.email, password: 'wrong' }, { 'User-Agent': mark(AGENT) });
  }
  const delivery = await until(
    'a delivery',
    async () => (await api(`GET /webhooks/${webhook.id}/deliveries`)).deliveries[0],
  );
  const [event] = (await api('POST /audit/events', {})).events;
  const mail = await until('a mail', async () => (await node.api('GET /admin/outbox')).mails[0]);
  return { tenant, user, group, organization, connection, client, shop, payroll, webhook, delivery, event, mail };
}

async function seedUsers({ api, send }, mark) {
  const users = [];
  for (const [index, name] of NAMES.entries()) {
    const [firstName, lastName] = name.split(' ');
    const email = `${firstName.toLowerCase().normalize('NFD').replace(/\W/g, '')}@${DOMAINS[index % DOMAINS.length]}`;
    const profile = {
      email,
      password: PASSWORD,
      firstName: mark(firstName),
      lastName,
      metadata: { plan: mark('team') },
    };
    const headers = { 'User-Agent': index % 2 ? mark('Acme/2.1') : AGENT };
    const { user } = (await (await send('POST /auth/register', profile, headers)).json()).data;
    if (index % 5 !== 3) await api(`PATCH /users/${user.id}`, { emailVerified: true });
    await send('POST /auth/login', { email, password: PASSWORD }, { 'User-Agent': AGENT });
    if (['Noah', 'Mei', 'Amara', 'Priya', 'Omar'].includes(firstName)) {
      await api(`PUT /users/${user.id}/avatar`, { image: picture(firstName.toLowerCase()).toString('base64') });
    }
    users.push(user);
  }
  await api(`POST /users/${users[6].id}/suspend`);
  return users;
}

async function seedGroup({ api }, users, mark) {
  const group = await api('POST /groups', { name: mark('Engineering'), description: mark('All engineers') });
  for (const user of users.slice(0, 2)) await api(`PUT /groups/${group.id}/members/${user.id}`);
  return group;
}

async function seedOrganization({ api }, users, mark) {
  await api('POST /organizations', { name: mark('Initech'), slug: 'initech', ownerId: users[1].id });
  const organization = await api('POST /organizations', { name: mark('Globex'), slug: 'globex', ownerId: users[0].id });
  const path = `/organizations/${organization.id}`;
  await api(`POST ${path}/access-keys`, { name: mark('Deployment'), role: 'member' });
  const billing = {
    name: mark('Billing'),
    description: mark('Pays the invoices'),
    permissions: ['billing:read', 'billing:write'],
  };
  await api('POST /tenant/roles', { key: 'analyst', name: mark('Analyst'), permissions: ['analytics:read'] });
  const role = await api('POST /roles', billing, { 'X-Organization-ID': organization.id });
  for (const [index, member] of [
    [3, 'admin'],
    [9, role.id],
    [11, 'member'],
  ]) {
    await api(`POST ${path}/members`, { userId: users[index].id, role: member });
  }
  await api(`POST ${path}/invites`, { email: 'kai@globex.example', role: 'member', message: mark('Welcome') });
  await api(`POST ${path}/domains`, { domain: 'globex.example', verified: true });
  await api(`POST ${path}/domains`, { domain: 'eu.globex.example' });
  await api(`POST ${path}/connections`, { type: 'oidc', enabled: false });
  await api(`POST ${path}/scim/token`, {});
  const sales = { displayName: mark('Sales'), externalId: mark('sales-7') };
  await api('POST /scim/v2/Groups', sales, { 'X-Organization-ID': organization.id });
  return organization;
}

/** Creates a SAML connection with an expired certificate and a rejected response. */
async function seedSaml({ id, api }, organization, mark) {
  const body = { type: 'saml', metadataXml: IDP_METADATA, attributeMapping: { groups: mark('teams') } };
  const connection = await api(`POST /organizations/${organization.id}/connections`, body);
  const login = new URL(`/auth/sso/${connection.id}`, connection.acsUrl);
  login.search = new URLSearchParams({ tenant_id: id, redirect_uri: 'https://app.acme.example/callback' });
  const { headers } = await fetch(login, { redirect: 'manual' });
  const RelayState = new URL(headers.get('Location')).searchParams.get('RelayState');
  const response = new URLSearchParams({ RelayState, SAMLResponse: btoa('<html/>') });
  await fetch(connection.acsUrl, { method: 'POST', body: response, redirect: 'manual' });
  return connection;
}

export function createBackup(node) {
  const env = { JANUA_URL: node.url, JANUA_OPERATOR_TOKEN: OPERATOR_TOKEN };
  return promisify(execFile)(PROGRAM, ['backup', 'first.backup'], { cwd: node.directory, env });
}

/** The pages that need no id. */
export const LISTS = [
  'overview',
  'users',
  'groups',
  'organizations',
  'audit',
  'applications',
  'applications?view=apis',
  'applications?view=issuers',
  'permissions',
  'roles',
  'ldap',
  'api-keys',
  'webhooks',
];
export const OPERATOR_PAGES = ['tenants', 'cluster', 'backups', 'email/outbox', 'audit/console'];

/** Returns the addresses of the pages of a tenant, with every tab. */
export function tenantPages({ user, group, organization, connection, client, shop, payroll, webhook, delivery, event }) {
  const tabs = (page, ...names) => names.map((name) => `${page}/${name}`);
  return [
    ...LISTS.map((page) => (page === 'audit' ? `audit?row=${event.id}` : page)),
    `users/${user.id}`,
    `users/${user.id}/access-keys`,
    `groups?user=${user.id}`,
    ...tabs(`groups/${group.id}`, 'members', 'member-of', 'settings'),
    ...tabs(
      `organizations/${organization.id}`,
      'members',
      'invitations',
      'roles',
      'role-mapping',
      `single-sign-on?row=${connection.id}`,
      'directory',
      'access-keys',
      'settings',
    ),
    ...tabs(`applications/${client.id}`, 'proxy', 'credentials', 'access', 'claims', 'delegation', 'settings', 'grants'),
    ...tabs(`applications/${shop.id}`, 'setup', 'settings'),
    ...tabs(`applications/${payroll.id}`, 'setup', 'attributes', 'settings'),
    ...tabs(`webhooks/${webhook.id}`, `deliveries?row=${delivery.id}`, 'settings'),
    ...tabs('sign-in', 'methods', 'providers', 'registration', 'security', 'tokens'),
    ...tabs('administrators', 'team', 'account'),
    'applications?view=saml',
    'applications?view=settings',
    'branding',
    'configuration',
    'texts?search=sign_in_t&row=sign_in_title',
    ...tabs('email', 'delivery', 'templates?row=verification'),
  ];
}

export function allPages(data) {
  return [...tenantPages(data), 'hooks', ...OPERATOR_PAGES.map((page) => (page === 'email/outbox' ? `${page}?row=${data.mail.id}` : page))];
}
