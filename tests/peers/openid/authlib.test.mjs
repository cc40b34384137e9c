/** The browser for `authlib_client.py`. */

import assert from 'node:assert/strict';
import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { createInterface } from 'node:readline';
import test from 'node:test';

import { Browser, REDIRECT_URI, startJanua } from './support.mjs';

test('Authlib validates the metadata, signs in, refreshes and revokes', async () => {
  const janua = await startJanua();
  const { id, secret } = await janua.createClient();
  const options = { stdio: ['pipe', 'pipe', 'inherit'], env: { AUTHLIB_INSECURE_TRANSPORT: '1' } };
  const python = spawn('venv/bin/python', ['authlib_client.py', janua.issuer, id, secret, REDIRECT_URI], options);
  const exit = once(python, 'exit');
  for await (const address of createInterface(python.stdout)) {
    python.stdin.end(`${(await new Browser(janua.issuer).approve(address)).url}\n`);
  }
  assert.deepEqual(await exit, [0, null]);
});
