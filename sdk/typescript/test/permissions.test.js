import assert from 'node:assert/strict';
import test from 'node:test';

import { JanuaClient, memoryStorage } from '@janua/sdk';

import { baseUrl, createTenant, signUp } from './support/node.js';

test('loadPermissions reads the token, and sends a request if the token does not contain the answer', async () => {
  const tenant = await createTenant();
  const server = new JanuaClient({ baseUrl, apiKey: tenant.secretKey });
  let checks = 0;
  const countingFetch = (url, init) => ((checks += url.endsWith('/permissions/list')), fetch(url, init));
  const { janua, user } = await signUp({ apiKey: tenant.publishableKey, fetch: countingFetch });
  const has = async (permission, query) => (await janua.loadPermissions(query)).has(permission);
  const own = await janua.organizations.create({ name: 'Own' });
  const other = await server.organizations.create({ name: 'Other' });
  await server.organizations.members.add(other.id, { userId: user.id, role: 'viewer' });
  assert.equal(await has('billing:write'), false, 'no organization is selected');
  assert.equal(await has('billing:write', { organizationId: own.id }), true);

  await janua.organizations.switch(other.id);
  await server.organizations.members.resources.set(other.id, user.id, 'invoice-1', { permissions: ['billing:write'] });
  checks = 0;
  assert.deepEqual([await has('content:read'), await has('billing:write'), checks], [true, false, 0]);
  assert.deepEqual([janua.has('content:read'), janua.has('billing:write')], [true, false]);
  const resourceIds = [...Array.from({ length: 200 }, (_, index) => `other-${index}`), 'constructor', 'invoice-1'];
  const granted = await janua.loadPermissions({ resourceIds });
  assert.deepEqual([resourceIds.filter((id) => granted.has('billing:write', id)), checks], [['invoice-1'], 2]);
  assert.deepEqual([granted.has('content:read', 'invoice-1'), granted.has('billing:write')], [true, false]);
  for (const id of ['invoice-2', undefined]) assert.throws(() => granted.has('content:read', id), TypeError);

  const ids = Array.from({ length: 110 }, (_, index) => `${'long_name_'.repeat(3)}${index}:read`);
  await Promise.all(ids.map((id) => server.permissions.create({ id, name: 'Read' })));
  await janua.organizations.switch(own.id);
  checks = 0;
  assert.deepEqual([await has(ids[0]), await has('nothing:read'), checks], [true, false, 2]);
  assert.throws(() => janua.has(ids[0]), /loadPermissions/);
  await server.users.revokeSessions(user.id);
  assert.equal(await has(ids[0]), false);
  assert.equal(new JanuaClient({ baseUrl, storage: memoryStorage() }).has(ids[0]), false);
});

test('loadPermissions verifies a token from withToken', async () => {
  const { janua } = await signUp();
  const [header, , signature] = (await janua.session.accessToken()).split('.');
  const claims = Buffer.from(JSON.stringify({ permissions: ['*'] })).toString('base64url');
  const forged = janua.withToken(`${header}.${claims}.${signature}`);
  await assert.rejects(forged.loadPermissions(), { code: 'invalid_token' });
  assert.throws(() => forged.has('billing:read'), /loadPermissions/);
});

test('an undefined or empty permission, token or organization is an error', async () => {
  const janua = new JanuaClient({ baseUrl, storage: memoryStorage() });
  for (const value of [undefined, null, '']) {
    assert.throws(() => janua.has(value), TypeError);
    assert.throws(() => janua.withToken(value), { code: 'invalid_token' });
    assert.throws(() => janua.loadPermissions({ organizationId: value }), TypeError);
    await assert.rejects(janua.request('GET /roles', {}, { organizationId: value }), TypeError);
  }
  assert.throws(() => janua.has('billing:read', { resourceId: 'a' }), /loadPermissions/);
  assert.throws(() => janua.loadPermissions('billing:read'), TypeError);
});
