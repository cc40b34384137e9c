import assert from 'node:assert/strict';
import test from 'node:test';
import { startDevServer } from '@janua/sdk/testing';

const devServer = await startDevServer({ command: 'node server.js' });
test('an admin opens the billing page, and a viewer does not', async () => {
  const [admin, viewer] = [await devServer.signIn({ role: 'admin' }), await devServer.signIn({ role: 'viewer' })];
  assert.equal((await admin.fetch('/billing')).status, 200);
  assert.equal((await viewer.fetch('/billing')).status, 403);
});
