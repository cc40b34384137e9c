import assert from 'node:assert/strict';
import test from 'node:test';

import { JanuaClient, memoryStorage } from '@janua/sdk';

import { baseUrl, createTenant } from './support/node.js';

test('a publishable key selects the tenant of the sign-in page', async () => {
  const { id, publishableKey } = await createTenant();
  const [origin, tenants] = ['https://app.example.com', []];
  const assign = (url) => tenants.push(new URL(url).searchParams.get('tenant'));
  Object.assign(globalThis, { location: { origin, href: origin, assign }, localStorage: { setItem() {} } });
  for (const options of [{ apiKey: publishableKey }, { tenantId: id }, {}]) {
    await new JanuaClient({ baseUrl, storage: memoryStorage(), ...options }).signInWithRedirect();
  }
  assert.deepEqual(tenants, [id, id, null]);
});
