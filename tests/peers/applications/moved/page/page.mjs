/** A page with keycloak-js in Chromium: login, roles, refresh, profile, logout and a passkey. */

import assert from 'node:assert/strict';
import { execSync } from 'node:child_process';
import { once } from 'node:events';
import { readFileSync, writeFileSync } from 'node:fs';
import { createServer } from 'node:http';

import { chromium } from 'playwright-core';

const [product, issuer, port, username, password] = process.argv.slice(2);
const [url, realm] = issuer.split('/realms/');
const PAGE = `<script type="module">
  import Keycloak from '/keycloak.js';
  const keycloak = new Keycloak({ url: '${url}', realm: '${realm}', clientId: 'page' });
  await keycloak.init({ onLoad: 'login-required' });
  window.keycloak = keycloak;
</script>`;
const server = createServer((request, response) => {
  const isScript = /^\/\w+\.js$/.test(request.url);
  response.setHeader('Content-Type', isScript ? 'text/javascript' : 'text/html');
  response.end(isScript ? readFileSync(new URL(`.${request.url}`, import.meta.resolve('keycloak-js'))) : PAGE);
}).listen(port, '127.0.0.1');
await once(server, 'listening');
const home = `http://localhost:${port}/`;

/** Adds a virtual authenticator, and returns a function that sends commands to it. */
async function addAuthenticator(page) {
  const session = await page.context().newCDPSession(page);
  const abilities = { hasResidentKey: true, hasUserVerification: true, isUserVerified: true };
  await session.send('WebAuthn.enable');
  const id = await session.send('WebAuthn.addVirtualAuthenticator', {
    options: { protocol: 'ctap2', transport: 'internal', ...abilities },
  });
  return (command, values) => session.send(`WebAuthn.${command}`, { ...id, ...values });
}

async function registerPasskey(page) {
  const authenticator = await addAuthenticator(page);
  page.on('dialog', (label) => label.accept('Laptop'));
  await page.evaluate(() => void keycloak.login({ action: 'webauthn-register-passwordless' }));
  await page.waitForURL(/required-action/);
  await page.click('#registerWebAuthn');
  await page.waitForFunction(() => window.keycloak?.authenticated);
  writeFileSync('passkey.json', JSON.stringify((await authenticator('getCredentials')).credentials[0]));
  await authenticator('removeVirtualAuthenticator');
}

/** The virtual authenticator accepts the browser's offer of a passkey, so nobody enters a name. */
async function signInWithPasskey(page) {
  const authenticator = await addAuthenticator(page);
  await authenticator('addCredential', { credential: JSON.parse(readFileSync('passkey.json')) });
  await page.goto(home, { waitUntil: 'commit' });
  await page.waitForFunction(() => window.keycloak?.authenticated);
  assert.equal(await page.evaluate(() => keycloak.tokenParsed.preferred_username), username);
}

const executablePath = execSync('command -v chromium-headless-shell || command -v chromium').toString().trim();
const browser = await chromium.launch({ executablePath, args: ['--ignore-certificate-errors'] });
try {
  const page = await browser.newPage();
  page.setDefaultTimeout(90_000);
  await page.goto(home, { waitUntil: 'commit' });
  await page.fill('[name=email], [name=username]', username);
  await page.fill('[name=password]', password);
  await page.press('[name=password]', 'Enter');
  await page.waitForFunction(() => window.keycloak?.authenticated);
  const seen = await page.evaluate(async () => [
    await keycloak.updateToken(-1),
    keycloak.hasRealmRole('user'),
    keycloak.hasRealmRole('admin'),
    keycloak.hasResourceRole('cashier', 'shop'),
    (await keycloak.loadUserInfo()).preferred_username,
    (await keycloak.loadUserProfile()).username,
  ]);
  assert.deepEqual(seen, [true, true, false, true, username, username]);
  if (product === 'keycloak') await registerPasskey(page);
  await page.evaluate(() => void keycloak.logout());
  await page.waitForSelector('[name=password]');
  if (product === 'janua') await signInWithPasskey(await browser.newPage());
} finally {
  await browser.close();
  server.close();
}
