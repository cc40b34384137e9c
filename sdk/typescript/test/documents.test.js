import assert from 'node:assert/strict';
import { spawn } from 'node:child_process';
import { createHmac } from 'node:crypto';
import { once } from 'node:events';
import { mkdir, readFile, writeFile } from 'node:fs/promises';
import test from 'node:test';

import { JanuaClient } from '@janua/sdk';

import { Agent } from './support/agent.js';
import { baseUrl, createApplication, createServiceTokens, createTenant, password } from './support/node.js';

const originalFetch = fetch;
const environment = { ...process.env, PORT: '0' };

/** Runs an example unchanged. During the test, all requests go to a tenant of the node, whatever their server is. */
async function run(context, name, code, tenantId) {
  context.mock.method(globalThis, 'fetch', (url, init) => {
    init.headers.set('X-Tenant-ID', tenantId);
    return originalFetch(url.replace(/^https:\/\/[^/]+/, baseUrl), init);
  });
  await mkdir('test/tmp', { recursive: true });
  await writeFile(`test/tmp/${name}.js`, code);
  return import(`./tmp/${name}.js`);
}

test('the example of the API reference works', async (context) => {
  const reference = await readFile('../../tests/contract/reference.md', 'utf8');
  const [, code] = reference.match(/### JavaScript\/TypeScript SDK\s+```javascript\n(.*?)```/s);
  const { id } = await createTenant();
  const { user, session } = await run(context, 'reference', `${code}\nexport { user, session };`, id);
  assert.equal(user.user.email, 'user@example.com');
  assert.equal(session.user.id, user.user.id);
});

test('the examples of the README work', async (context) => {
  const { id, secretKey } = await createTenant();
  const secret = 'whsec_c2VjcmV0IG9mIHRoZSBleGFtcGxl';
  const keys = { JANUA_APP_KEY: secretKey, JANUA_SECRET_KEY: secretKey };
  Object.assign(process.env, { ...keys, WEBHOOK_SECRET: secret, JANUA_COOKIE_SECRET: secret });
  const readme = await readFile('README.md', 'utf8');
  const blocks = [...readme.matchAll(/```js\n(.*?)```/gs)].map(([, code]) => code);
  // One program, so that later examples use the clients of earlier ones.
  const names = 'janua, profile, server, authenticate, receiveWebhook, totalCount, visitor, handler';
  const example = await run(context, 'readme', `${blocks.join('\n')}\nexport { ${names} };`, id);

  assert.equal(example.profile.firstName, 'John');
  assert.equal(example.totalCount, 1);
  assert.equal((await example.handler(new Request('https://app.example.com/'))).status, 401);
  assert.ok((await example.visitor.session.get()).refreshToken);

  const headers = { Authorization: `Bearer ${await example.janua.session.accessToken()}` };
  await assert.rejects(example.authenticate(new Request(baseUrl)), { code: 'invalid_token' });
  assert.equal((await example.authenticate(new Request(baseUrl, { headers }))).sub, example.profile.id);

  const body = JSON.stringify({ type: 'user.created', data: { object: { id: 'usr_1' } } });
  const timestamp = Math.floor(Date.now() / 1000);
  const signature = createHmac('sha256', Buffer.from(secret.slice(6), 'base64')).update(`evt_1.${timestamp}.${body}`);
  const webhook = {
    'webhook-id': 'evt_1',
    'webhook-timestamp': String(timestamp),
    'webhook-signature': `v1,${signature.digest('base64')}`,
  };
  const response = await example.receiveWebhook(new Request(baseUrl, { method: 'POST', headers: webhook, body }));
  assert.equal(response.status, 200);
});

/** Starts an example of an API. The result requests a path, and returns the status with the fields of the body. */
async function startApi(context, name, variables) {
  const env = { ...environment, ...variables };
  const application = spawn('node', [`examples/${name}.js`], { env, stdio: ['ignore', 'pipe', 'inherit'] });
  context.after(() => application.kill());
  const [line] = await once(application.stdout, 'data');
  return async (path, token) => {
    const headers = token && { Authorization: `Bearer ${token}` };
    const response = await fetch(String(line).trim() + path, { headers });
    return { status: response.status, ...JSON.parse((await response.text()) || '{}') };
  };
}

test('the API of the guide protects its routes', async (context) => {
  const [tenant, origin] = [await createTenant(), 'https://app.example.com'];
  const application = await createApplication(tenant, origin);
  const variables = {
    JANUA_APP_KEY: application.secretKey,
    JANUA_APP_URL: origin,
    JANUA_COOKIE_SECRET: 'x'.repeat(32),
  };
  const get = await startApi(context, 'api', { ...variables, JANUA_CHECK_INTERVAL: '0' });
  const server = new JanuaClient({ baseUrl, apiKey: tenant.secretKey });
  const agent = new Agent();
  const token = await agent.accessTokenAt(tenant, application);
  const { user, session } = await server.auth.login({ email: agent.email, password });

  assert.equal((await get('/orders')).status, 401);
  assert.match((await get('/orders', session.accessToken)).error.message, /allowTokensWithoutClient/);
  assert.deepEqual(await get('/orders', token), { status: 200, orders: [], user: user.id });
  assert.equal((await get('/invoices', token)).status, 403);
  const { id } = await server.organizations.create({ name: 'Acme', ownerId: user.id });
  assert.deepEqual(await get('/invoices', token), { status: 200, invoices: [], organization: id });
});

test('the API for tokens of the OpenID provider requires its scope', async (context) => {
  const tenant = await createTenant();
  const [reader, writer] = await createServiceTokens(tenant, 'https://api.example.com', [
    'orders:read',
    'orders:write',
  ]);
  const { issuer } = await (await fetch(`${baseUrl}/tenants/${tenant.id}/.well-known/openid-configuration`)).json();
  const get = await startApi(context, 'oauth-api', { JANUA_ISSUER: issuer });
  const statuses = [undefined, writer, reader].map(async (token) => (await get('/orders', token)).status);
  assert.deepEqual(await Promise.all(statuses), [401, 403, 200]);
});
