import assert from 'node:assert/strict';
import test from 'node:test';

import { JanuaClient, memoryStorage } from '@janua/sdk';
import { createChallenge, solveChallenge, verifySolution } from 'altcha-lib';
import { deriveKey } from 'altcha-lib/algorithms/pbkdf2';

import { baseUrl, createTenant, newEmail, password } from './support/node.js';

const { id: tenantId } = await createTenant({ botProtection: 'always' });

test('the client solves a challenge by itself', async () => {
  const janua = new JanuaClient({ baseUrl, tenantId, storage: memoryStorage(), maxRetries: 0 });
  assert.ok((await janua.auth.register({ email: newEmail(), password })).session);
});

test('the server accepts a solution of the ALTCHA library once', async () => {
  const send = (headers) =>
    fetch(`${baseUrl}/auth/password/forgot`, {
      method: 'POST',
      headers: { 'Content-Type': 'application/json', 'X-Tenant-ID': tenantId, ...headers },
      body: JSON.stringify({ email: newEmail() }),
    });
  const { challenge } = (await (await send()).json()).error;
  const solution = await solveChallenge({ challenge, deriveKey });
  const proof = { 'X-Janua-Proof': btoa(JSON.stringify({ challenge, solution })) };
  assert.deepEqual([(await send(proof)).status, (await send(proof)).status], [200, 428]);
});

test('the ALTCHA library accepts the solutions of the client, which gives up after two', async () => {
  const options = { deriveKey, hmacSignatureSecret: 'secret' };
  const challenge = await createChallenge({ ...options, algorithm: 'PBKDF2/SHA-256', cost: 10, counter: 300 });
  const results = [];
  const fetch = async (_, { headers }) => {
    const proof = headers.get('X-Janua-Proof');
    if (proof) results.push((await verifySolution({ ...options, ...JSON.parse(atob(proof)) })).verified);
    return Response.json({ error: { code: 'challenge_required', challenge } }, { status: 428 });
  };
  const janua = new JanuaClient({ baseUrl, fetch });
  await assert.rejects(janua.auth.register({ email: newEmail(), password }), { code: 'challenge_required' });
  assert.deepEqual(results, [true, true]);
});
