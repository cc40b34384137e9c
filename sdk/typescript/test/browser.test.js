import assert from 'node:assert/strict';
import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { mkdtemp, readFile, rm } from 'node:fs/promises';
import http from 'node:http';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import test from 'node:test';

import { baseUrl, createTenant, newEmail, operator, password } from './support/node.js';

test('two tabs refresh an expired session once', async (context) => {
  const { id, publishableKey } = await createTenant({ tokens: { accessTtl: 10 } });
  const results = [];
  const application = http.createServer(async (request, response) => {
    if (request.method === 'POST') {
      for await (const result of request.setEncoding('utf8')) results.push(JSON.parse(result));
      application.emit('result');
      response.end();
    } else if (request.url.startsWith('/sdk/')) {
      response.setHeader('Content-Type', 'text/javascript');
      response.end(await readFile(request.url.replace('/sdk/', 'dist/')));
    } else {
      response.setHeader('Content-Type', 'text/html');
      response.end(page({ baseUrl, apiKey: publishableKey }, { email: newEmail(), password }));
    }
  });
  await once(application.listen(0, '127.0.0.1'), 'listening');
  const origin = `http://127.0.0.1:${application.address().port}`;
  await operator.admin.tenants.update(id, { settings: { allowedOrigins: [origin] } });

  const profile = await mkdtemp(join(tmpdir(), 'janua-browser-'));
  const flags = ['--headless', '--no-sandbox', '--disable-gpu', '--disable-popup-blocking', '--no-first-run'];
  const browser = spawn('chromium', [...flags, '--remote-debugging-port=0', `--user-data-dir=${profile}`, origin], {
    stdio: 'ignore',
  });
  context.after(async () => {
    browser.kill();
    await once(browser, 'exit');
    application.close();
    application.closeAllConnections();
    await rm(profile, { recursive: true, maxRetries: 5 });
  });

  while (results.length < 2) await once(application, 'result');
  assert.deepEqual(
    results.map(({ succeeded }) => succeeded),
    [25, 25],
  );
  assert.equal(results[0].refreshes + results[1].refreshes, 1);
});

/** The first tab signs in and opens the second one. Both send their requests when the access token has expired. */
function page(options, account) {
  return `<!doctype html><script type="module">
    import { JanuaClient } from '/sdk/index.js';
    let refreshes = 0;
    const janua = new JanuaClient({
      ...${JSON.stringify(options)},
      fetch: async (url, init) => {
        if (url.endsWith('/auth/refresh')) {
          refreshes += 1;
          // Meanwhile, the other tab finds that the token has expired.
          await new Promise((resolve) => setTimeout(resolve, 1000));
        }
        return fetch(url, init);
      },
    });
    const otherTab = new BroadcastChannel('tabs');
    const message = () => new Promise((resolve) => (otherTab.onmessage = resolve));
    if (location.hash) {
      otherTab.postMessage('ready');
      await message();
    } else {
      await janua.auth.register(${JSON.stringify(account)});
      const ready = message();
      window.open('/#second');
      await ready;
      const { expiresAt } = await janua.session.get();
      await new Promise((resolve) => setTimeout(resolve, Date.parse(expiresAt) - Date.now() + 1000));
      otherTab.postMessage('start');
    }
    const requests = await Promise.allSettled(Array.from({ length: 25 }, () => janua.users.me.get()));
    const succeeded = requests.filter(({ status }) => status === 'fulfilled').length;
    await fetch('/', { method: 'POST', body: JSON.stringify({ succeeded, refreshes }) });
  </script>`;
}
