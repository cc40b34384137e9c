import assert from 'node:assert/strict';
import test from 'node:test';

import { JanuaClient } from '@janua/sdk';

const { JANUA_URL, JANUA_SECRET_KEY, JANUA_LEADER_PID } = process.env;

test('when a node is killed, each of 1,000 calls succeeds and takes effect once', async () => {
  const janua = new JanuaClient({ baseUrl: JANUA_URL.split(','), apiKey: JANUA_SECRET_KEY });
  const names = Array.from({ length: 1000 }, (_, number) => `key ${number}`);
  const waiting = names.values();
  const client = async () => {
    for (const name of waiting) {
      if (name === 'key 300') process.kill(Number(JANUA_LEADER_PID), 'SIGKILL');
      await janua.apiKeys.create({ name, type: 'publishable' });
    }
  };
  await Promise.all(Array.from({ length: 20 }, client));

  // Two keys can have the same name, so the list would show a repeated effect.
  const created = [];
  for await (const { name } of janua.apiKeys.list({ limit: 100 })) created.push(name);
  assert.deepEqual(created.filter((name) => name.startsWith('key ')).sort(), names.sort());
});
