import assert from 'node:assert/strict';
import test from 'node:test';

import { JanuaClient } from '@janua/sdk';

import { createTenant } from './support/node.js';
import { startProxy } from './support/proxy.js';

test('an event stream continues after a failure without gap or repeat', async () => {
  const { secretKey } = await createTenant();
  const proxy = await startProxy(() => undefined);
  const janua = new JanuaClient({ baseUrl: proxy.url, apiKey: secretKey });
  const stream = janua.events.stream({ after: 0, types: 'user.created' });
  const received = [];
  for (let number = 0; number < 5; number++) {
    const { id } = await janua.users.create({ email: `user${number}@example.com` });
    const { value } = await stream.next();
    assert.equal(value.data.object.id, id);
    received.push(value.sequence);
    proxy.breakConnections();
  }
  await stream.return();
  const listed = [];
  for await (const event of janua.events.list({ types: 'user.created', limit: 2 })) listed.push(event.sequence);
  assert.deepEqual(received, listed);
  proxy.close();
});

test('an event stream ends with an invalid key or a signal', async () => {
  const { secretKey } = await createTenant();
  const janua = new JanuaClient({ baseUrl: process.env.JANUA_URL, apiKey: `${secretKey}x` });
  await assert.rejects(janua.events.stream().next(), { code: 'invalid_token' });
  const controller = new AbortController();
  const valid = new JanuaClient({ baseUrl: process.env.JANUA_URL, apiKey: secretKey });
  const next = valid.events.stream({}, { signal: controller.signal }).next();
  setTimeout(() => controller.abort(new Error('done')), 200);
  await assert.rejects(next, { message: 'done' });
});

test('an event of which only a part has arrived is requested again', async () => {
  const messages = ['id: 1-7\nretry: 1000\n\nid: 1-8\n', 'id: 1-8\ndata: {"sequence":8}\n\n'];
  const positions = [];
  const janua = new JanuaClient({
    baseUrl: 'http://janua.test',
    fetch: async (url, { headers }) => {
      positions.push(headers.get('Last-Event-ID'));
      return new Response(messages.shift());
    },
  });
  const { value } = await janua.events.stream().next();
  assert.equal(value.sequence, 8);
  assert.deepEqual(positions, [null, '1-7']);
});

test('an event stream reports that its epoch has ended', async () => {
  const { secretKey } = await createTenant();
  const earlier = [new Response('id: 2-1\n\n')];
  const janua = new JanuaClient({
    baseUrl: process.env.JANUA_URL,
    apiKey: secretKey,
    fetch: async (url, request) => earlier.shift() ?? fetch(url, request),
  });
  await assert.rejects(janua.events.stream().next(), { code: 'epoch_changed' });
});
