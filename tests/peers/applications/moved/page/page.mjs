/** A page with keycloak-js in Chromium: login, roles, refresh, user info and logout. */

import assert from 'node:assert/strict';
import { execSync } from 'node:child_process';
import { once } from 'node:events';
import { readFileSync } from 'node:fs';
import { createServer } from 'node:http';

import { chromium } from 'playwright-core';

const [issuer, username, password] = process.argv.slice(2);
const PAGE = `<script type="module">
  import Keycloak from '/keycloak.js';
  const keycloak = new Keycloak({ oidcProvider: '${issuer}', clientId: 'page' });
  await keycloak.init({ onLoad: 'login-required', checkLoginIframe: false });
  window.keycloak = keycloak;
</script>`;
const server = createServer((request, response) => {
  const isScript = /^\/\w+\.js$/.test(request.url);
  response.setHeader('Content-Type', isScript ? 'text/javascript' : 'text/html');
  response.end(isScript ? readFileSync(new URL(`.${request.url}`, import.meta.resolve('keycloak-js'))) : PAGE);
}).listen(0, '127.0.0.1');
await once(server, 'listening');
const home = `http://localhost:${server.address().port}/`;
execSync(`janua client update page --add-redirect-uri ${home}`);

const browser = await chromium.launch({ executablePath: execSync('command -v chromium').toString().trim() });
try {
  const page = await browser.newPage({ ignoreHTTPSErrors: true });
  await page.goto(home, { waitUntil: 'commit' });
  await page.fill('[name=email]', username);
  await page.fill('[name=password]', password);
  await page.press('[name=password]', 'Enter');
  await page.waitForFunction(() => window.keycloak?.authenticated);
  const seen = await page.evaluate(async () => [
    await keycloak.updateToken(-1),
    keycloak.hasRealmRole('user'),
    keycloak.hasRealmRole('admin'),
    keycloak.hasResourceRole('cashier', 'shop'),
    (await keycloak.loadUserInfo()).preferred_username,
  ]);
  assert.deepEqual(seen, [true, true, false, true, username]);
  await page.evaluate(() => void keycloak.logout());
  await page.waitForSelector('[name=password]');
  console.log('PASS keycloak-js');
} finally {
  await browser.close();
  server.close();
}
