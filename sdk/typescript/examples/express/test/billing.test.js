import assert from 'node:assert/strict';
import test from 'node:test';
import { startTrial } from '@janua/sdk/testing';

const trial = await startTrial({ command: 'node server.js' });
test('an admin opens the billing page, and a viewer does not', async () => {
  const [admin, viewer] = [await trial.signIn({ role: 'admin' }), await trial.signIn({ role: 'viewer' })];
  assert.equal((await admin.fetch('/billing')).status, 200);
  assert.equal((await viewer.fetch('/billing')).status, 403);
});
