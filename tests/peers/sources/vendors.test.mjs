// The import against the vendors' own packages. `tests/long/migrations` installs them, and starts a node.

import assert from 'node:assert/strict';
import { execFile } from 'node:child_process';
import { readFileSync } from 'node:fs';
import { createServer } from 'node:http';
import { text } from 'node:stream/consumers';
import test from 'node:test';
import { promisify } from 'node:util';

import { createClerkClient } from '@clerk/backend';
import { createEmulator } from '@workos/emulate';
import { ManagementClient } from 'auth0';

import { KEY, startStandIn } from './stand-in.mjs';

const { JANUA_URL } = process.env;
const PASSWORD = 'lantern-ada-4242';

const janua = (line, variables) =>
  promisify(execFile)('janua', line.split(' '), { env: { ...process.env, JANUA_SOURCE_KEY: KEY, ...variables } });

async function standIn(context, name) {
  const { server, origin } = await startStandIn(JSON.parse(readFileSync(`${name}.json`)));
  context.after(() => server.close());
  return origin;
}

/** Serves a function from a request and its body to a Response. */
async function serve(context, handle) {
  const server = createServer(async (request, response) => {
    const reply = await handle(request, await text(request));
    response.writeHead(reply.status, { 'content-type': 'application/json' }).end(await reply.text());
  });
  await new Promise((resolve) => server.listen(0, '127.0.0.1', resolve));
  context.after(() => server.close());
  return `http://127.0.0.1:${server.address().port}`;
}

/** The lines of an export, without the ids that Janua has chosen. */
async function exported(tenant) {
  const { stdout } = await janua(`users export --organizations --tenant ${tenant}`);
  return stdout.replace(/"id":"(usr|org)_\w+",?/g, '').replace(/,}/g, '}').trim().split('\n').sort().map(JSON.parse);
}

test('the SDK of Clerk reads the stand-in', async (context) => {
  const clerk = createClerkClient({ apiUrl: await standIn(context, 'clerk'), secretKey: KEY });
  const users = await clerk.users.getUserList({ offset: 6 });
  assert.deepEqual([users.totalCount, users.data[1].banned], [8, true]);
  assert.equal(users.data[1].primaryEmailAddress.verification.status, 'verified');
  const [acme] = (await clerk.organizations.getOrganizationList()).data;
  assert.deepEqual([acme.createdBy, acme.maxAllowedMemberships], ['user_ada', 3]);
  const [ada] = (await clerk.organizations.getInstanceOrganizationMembershipList({})).data;
  assert.deepEqual([ada.role, ada.publicUserData.userId, ada.organization.id], ['org:admin', 'user_ada', 'org_acme']);
  assert.equal((await clerk.organizationRoles.getOrganizationRoleList()).data[1].permissions[0].key, 'projects:view');
  assert.equal((await clerk.organizationPermissions.getOrganizationPermissionList()).totalCount, 5);
  const [connection] = (await clerk.enterpriseConnections.getEnterpriseConnectionList()).data;
  assert.deepEqual([connection.active, connection.organizationId], [true, 'org_globex']);
});

test('the SDK of Auth0 pages through the stand-in', async (context) => {
  const origin = await standIn(context, 'auth0');
  const redirected = (url, options) => fetch(url.replace('https://tenant.example', origin), options);
  const { roles, organizations } = new ManagementClient({ domain: 'tenant.example', token: KEY, fetch: redirected });
  for (const [pages, expected] of [
    [await roles.list({ per_page: 2 }), 3],
    [await roles.permissions.list('rol_1', { per_page: 2 }), 3],
    [await organizations.list(), 3],
    [await organizations.members.list('org_acme', { fields: 'user_id,roles' }), 3],
    [await organizations.enabledConnections.list('org_globex'), 1],
    [await organizations.discoveryDomains.list('org_globex'), 2],
  ]) {
    const entries = [];
    for await (const entry of pages) entries.push(entry);
    assert.equal(entries.length, expected);
  }
});

test('a product leaves the emulator of WorkOS, with the hook of the guide', async (context) => {
  const emails = Array.from({ length: 120 }, (_, number) => `user-${number}@acme.example`);
  const [ada, bo, cy] = emails;
  const memberships = emails.map((email) => ({ email, role: 'billing_manager', status: email === cy ? 'inactive' : 'active' }));
  const seed = {
    users: [...emails, 'flo@globex.example'].map((email) => ({ email, password: PASSWORD, email_verified: true, totp: email === bo })),
    permissions: [{ slug: 'reports.view', name: 'View reports' }],
    roles: [{ slug: 'billing_manager', name: 'Billing manager', permissions: ['reports.view'] }],
    organizations: [{ name: 'Acme', memberships }, { name: 'Globex', memberships: [{ email: 'flo@globex.example', role: 'billing_manager' }] }],
    connections: [{ name: 'Okta', organization: 'Globex', domains: ['globex.example'] }],
  };
  const workos = await createEmulator({ port: 0, seed });
  context.after(() => workos.close());
  const hook = await serve(context, async ({ headers }, body) =>
    (await import('./hook.mjs')).verifyPassword(new Request(JANUA_URL, { method: 'POST', headers, body })),
  );
  const { secret } = JSON.parse((await janua(`hook set password ${hook} --json`)).stdout);
  Object.assign(process.env, { WORKOS_URL: workos.url, WORKOS_API_KEY: workos.apiKey, WORKOS_CLIENT_ID: 'client_1', PASSWORD_HOOK_SECRET: secret });
  context.after(() => janua('hook delete password'));
  const move = async (...flags) => {
    const line = [`users import --from workos --api ${workos.url} --json`, ...flags].join(' ');
    return JSON.parse((await janua(line, { JANUA_SOURCE_KEY: workos.apiKey })).stdout);
  };
  const login = async (email, password = PASSWORD) => {
    const headers = { 'content-type': 'application/json' };
    const response = await fetch(`${JANUA_URL}/auth/login`, { method: 'POST', headers, body: JSON.stringify({ email, password }) });
    return response.ok;
  };

  workos.addErrorHook({ method: 'GET', path: '/organizations', status: 429, count: 1 });
  workos.addErrorHook({ method: 'GET', path: '/connections', status: 500, count: 2 });
  const first = await move();
  assert.deepEqual([first.types.user.created, first.suspended], [121, 1]);
  const lines = await exported('default');
  assert.equal(lines.filter((line) => line.memberships?.[0]?.roles[0] === 'billing_manager').length, 120);
  assert.deepEqual([await login(ada, 'wrong-lantern'), await login(ada), await login(bo), await login('flo@globex.example')], [false, true, false, false]);

  const { formerId } = lines.find((line) => line.email === ada);
  await fetch(`${workos.url}/user_management/users/${formerId}`, { method: 'DELETE', headers: { authorization: `Bearer ${workos.apiKey}` } });
  assert.deepEqual([(await move('--overwrite')).updated, await login(ada)], [1, false]);
});

test('an import that is killed after any line gives the same result when it is repeated', async (context) => {
  const command = `users import --from clerk --api ${await standIn(context, 'clerk')} --json --tenant`;
  let [running, count] = [];
  const proxy = await serve(context, async ({ method, url, headers: { 'content-length': _, ...headers } }, body) => {
    const isImport = url.startsWith('/tenant/import');
    const start = isImport ? body.split('\n').slice(0, count).join('\n') : body;
    const response = await fetch(JANUA_URL + url, { method, headers, body: method === 'GET' ? undefined : start });
    if (isImport) running.child.kill('SIGKILL');
    return response;
  });
  await janua('tenant create whole');
  const { total } = JSON.parse((await janua(`${command} whole`)).stdout);
  for (count = 0; count <= total; count++) {
    await janua(`tenant create cut-${count}`);
    await assert.rejects((running = janua(`${command} cut-${count}`, { JANUA_URL: proxy })), { signal: 'SIGKILL' });
    assert.equal(JSON.parse((await janua(`${command} cut-${count}`)).stdout).unchanged, count);
    assert.deepEqual(await exported(`cut-${count}`), await exported('whole'));
  }
});
