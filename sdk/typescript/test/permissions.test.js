import assert from 'node:assert/strict';
import test from 'node:test';

import { JanuaClient, memoryStorage } from '@janua/sdk';

import { baseUrl, createTenant, signUp } from './support/node.js';

test('has reads the token, and requests a check if the token does not contain the answer', async () => {
  const tenant = await createTenant();
  const server = new JanuaClient({ baseUrl, apiKey: tenant.secretKey });
  let checks = 0;
  const countingFetch = (url, init) => ((checks += url.endsWith('/check')), fetch(url, init));
  const { janua, user } = await signUp({ apiKey: tenant.publishableKey, fetch: countingFetch });
  const own = await janua.organizations.create({ name: 'Own' });
  const other = await server.organizations.create({ name: 'Other' });
  await server.organizations.members.add(other.id, { userId: user.id, role: 'viewer' });
  assert.equal(await janua.has('billing:write'), false, 'no organization is selected');
  assert.equal(await janua.has('billing:write', { organizationId: own.id }), true);

  await janua.organizations.switch(other.id);
  await server.organizations.members.resources.set(other.id, user.id, 'invoice-1', { permissions: ['billing:write'] });
  checks = 0;
  assert.deepEqual([await janua.has('content:read'), await janua.has('billing:write'), checks], [true, false, 0]);
  assert.equal(await janua.has('billing:write', { resourceId: 'invoice-1' }), true);

  const ids = Array.from({ length: 110 }, (_, index) => `${'long_name_'.repeat(3)}${index}:read`);
  await Promise.all(ids.map((id) => server.permissions.create({ id, name: 'Read' })));
  await janua.organizations.switch(own.id);
  checks = 0;
  assert.deepEqual([await janua.has(ids[0]), await janua.has('nothing:read'), checks], [true, false, 2]);
  await server.users.revokeSessions(user.id);
  assert.equal(await janua.has(ids[0]), false);
  assert.equal(await new JanuaClient({ baseUrl, storage: memoryStorage() }).has(ids[0]), false);
});

test('has verifies a token from withToken', async () => {
  const { janua } = await signUp();
  const [header, , signature] = (await janua.session.accessToken()).split('.');
  const claims = Buffer.from(JSON.stringify({ permissions: ['*'] })).toString('base64url');
  await assert.rejects(janua.withToken(`${header}.${claims}.${signature}`).has('billing:read'), {
    code: 'invalid_token',
  });
});
