import assert from 'node:assert/strict';
import { mkdir, readFile, writeFile } from 'node:fs/promises';
import test from 'node:test';

import { createAuth } from '@janua/sdk/server';

import { behindGuard, statusOfGuard } from './support/guards.js';
import { baseUrl, createTenant, newEmail } from './support/node.js';

const appUrl = 'https://app.example.com';
const tenant = await createTenant({ accessKeys: { enabled: true } });
const settings = { baseUrl, apiKey: tenant.secretKey, tenantId: tenant.id, appUrl, cookieSecret: 'x'.repeat(32) };

test('the middleware accepts an access key as a bearer token', async (context) => {
  const counted = context.mock.fn(fetch);
  const auth = createAuth({ ...settings, fetch: counted });
  const { organizations, accessKeys } = auth.client;
  const { id } = await organizations.create({ name: 'Acme', settings: { allowedIpRanges: ['192.0.2.0/24'] } });
  const { id: keyId, key } = await accessKeys.organizations.create(id, { name: 'CI', role: 'viewer' });
  const send = (key, permissions = [], clientAddress = '::ffff:192.0.2.1') =>
    auth.middleware(
      behindGuard(permissions, (visitor) => Response.json(visitor.accessKey)),
      () => ({ clientAddress }),
    )(new Request(appUrl, { headers: { Authorization: `Bearer ${key}`, Accept: 'text/html' } }));

  const accepted = await send(key, ['content:read']);
  assert.equal(accepted.headers.get('Cache-Control'), 'private, no-store');
  assert.equal((await accepted.json()).organizationId, id);
  assert.equal((await send(key, ['content:read', 'content:write'])).status, 403);
  assert.equal((await send(key)).status, 403);
  assert.equal((await send(key, ['content:read'], '198.51.100.1')).status, 401);
  await accessKeys.organizations.revoke(id, keyId);
  assert.equal((await send(key)).status, 401);

  counted.mock.resetCalls();
  assert.equal((await send(key.slice(0, -1) + (key.endsWith('0') ? '1' : '0'))).status, 401);
  assert.equal(counted.mock.callCount(), 0);
});

test('only a personal key without an organization passes a guard without a permission, and only with consent', async () => {
  const { users, organizations, accessKeys } = createAuth(settings).client;
  const user = await users.create({ email: newEmail(), emailVerified: true });
  const personal = await accessKeys.users.create(user.id, { name: 'Script' });
  const { id } = await organizations.create({ name: 'Initech', ownerId: user.id });
  const limited = await accessKeys.users.create(user.id, {
    name: 'CI',
    organizationId: id,
    permissions: ['content:read'],
  });
  const ofOrganization = await accessKeys.organizations.create(id, { name: 'CI', role: 'viewer' });
  const statusOf = async ({ key }, allowAccessKeys, ...permissions) => {
    const request = new Request(appUrl, { headers: { Authorization: `Bearer ${key}` } });
    const visitor = await createAuth({ ...settings, allowAccessKeys }).authenticate(request);
    return statusOfGuard(visitor, ...permissions);
  };
  assert.equal(await statusOf(personal, true), 200);
  assert.equal(await statusOf(personal, false), 403);
  assert.equal(await statusOf(personal, true, 'content:read'), 403);
  for (const options of [{ group: 'staff' }, { feature: 'app:reports' }]) {
    assert.equal(await statusOf(personal, true, options), 403);
  }
  for (const key of [limited, ofOrganization]) assert.equal(await statusOf(key, true), 403);
});

test('the first example of the guide works', async () => {
  process.env.JANUA_SECRET_KEY = tenant.secretKey;
  const [, code] = (await readFile('../../docs/guides/access-keys.md', 'utf8')).match(/```js\n(.*?)```/s);
  await mkdir('test/tmp', { recursive: true });
  await writeFile('test/tmp/access-keys.js', `${code}\nexport { janua };`);
  const { janua, listArticles } = await import('./tmp/access-keys.js');
  const { id } = await janua.organizations.create({ name: 'Globex' });
  const { key } = await janua.accessKeys.organizations.create(id, { name: 'CI', role: 'viewer' });
  assert.equal((await listArticles(new Request(appUrl))).status, 401);
  const response = await listArticles(new Request(appUrl, { headers: { Authorization: `Bearer ${key}` } }), '::1');
  assert.equal((await response.json()).organization, id);
});
