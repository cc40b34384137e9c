/** An application with keycloak-js, after the two commands of the guide "Move from Keycloak". */

import assert from 'node:assert/strict';
import { execFileSync } from 'node:child_process';
import { pbkdf2Sync } from 'node:crypto';
import { readFileSync, writeFileSync } from 'node:fs';
import { createServer } from 'node:http';
import test, { after } from 'node:test';

import { chromium } from 'playwright-core';

import { freePort, Node, OPERATOR_TOKEN, PASSWORD, PROGRAM } from '../console/server.mjs';

const NEW_PASSWORD = 'Another-quiet-lantern-71';

const node = await Node.start({ 'limits.authentication': '10/minute', 'limits.api': '1000/hour' });
const port = await freePort();
const application = `http://localhost:${port}`;

const script = (onLoad) => `<script type="module">
  import Keycloak from '/lib/keycloak.js';
  const keycloak = new Keycloak({ url: '${node.url}', realm: 'works', clientId: 'page' });
  keycloak.onActionUpdate = (status, action) => (window.action = [status, action]);
  await keycloak.init({ onLoad: '${onLoad}' });
  window.keycloak = keycloak;
</script>`;
const server = createServer(({ url }, response) => {
  const file = /^\/lib\/([\w-]+\.js)$/.exec(url)?.[1];
  response.setHeader('Content-Type', file ? 'text/javascript' : 'text/html');
  if (file) response.end(readFileSync(new URL(file, import.meta.resolve('keycloak-js'))));
  else response.end(script(url.startsWith('/public') ? 'check-sso' : 'login-required'));
}).listen(port, '127.0.0.1');

const salt = Buffer.alloc(16, 7);
const hash = pbkdf2Sync(PASSWORD, salt, 27_500, 32, 'sha256');
const password = {
  type: 'password',
  secretData: JSON.stringify({ value: hash.toString('base64'), salt: salt.toString('base64') }),
  credentialData: JSON.stringify({ hashIterations: 27_500, algorithm: 'pbkdf2-sha256' }),
};
const realm = {
  realm: 'works',
  users: [{ id: 'a1', username: 'ada', email: 'ada@example.com', emailVerified: true, enabled: true, credentials: [password] }],
  clients: [{ clientId: 'page', publicClient: true, rootUrl: application, redirectUris: ['/*'], webOrigins: ['+'] }],
};
writeFileSync(`${node.directory}/realm.json`, JSON.stringify(realm));
const env = { JANUA_URL: node.url, JANUA_OPERATOR_TOKEN: OPERATOR_TOKEN };
const janua = (line) => execFileSync(PROGRAM, line.split(' '), { cwd: node.directory, env, stdio: 'pipe' });
janua(`users import --from keycloak realm.json --configuration realm.yaml --issuer ${node.url}/realms/works --keep-wildcards`);
janua('apply -f realm.yaml');

const executablePath = execFileSync('sh', ['-c', 'command -v chromium-headless-shell || command -v chromium']).toString().trim();
const browser = await chromium.launch({ executablePath });
after(() => browser.close().finally(() => server.close()));
const page = await browser.newPage();
page.setDefaultTimeout(90_000);

/** Waits until the page has initialized keycloak-js. Returns its path and the name of its user. */
async function arrival() {
  await page.waitForFunction(() => window.keycloak);
  return page.evaluate(() => [location.pathname + location.search, keycloak.tokenParsed?.preferred_username ?? null]);
}

async function open(path) {
  await page.goto(application + path, { waitUntil: 'commit' });
}

/** Runs a call of keycloak-js that leaves the page. */
async function leaveBy(call) {
  await page.evaluate(`{ const { keycloak } = window; delete window.keycloak; void ${call}; }`);
}

async function signIn(password) {
  await page.fill('[name=email]', 'ada');
  await page.fill('[name=password]', password);
  await page.press('[name=password]', 'Enter');
}

test('check-sso leaves a visitor on a public page', async () => {
  await open('/public/prices?plan=2');
  assert.deepEqual(await arrival(), ['/public/prices?plan=2', null]);
});

test('a deep link returns to its page after the login, and after a reload', async () => {
  await open('/orders/7?tab=items');
  await signIn(PASSWORD);
  assert.deepEqual(await arrival(), ['/orders/7?tab=items', 'ada']);
  await leaveBy('location.reload()');
  assert.deepEqual(await arrival(), ['/orders/7?tab=items', 'ada']);
  assert.equal(await page.evaluate(() => keycloak.updateToken(-1)), true);
});

test('check-sso finds the session', async () => {
  await open('/public/news');
  assert.deepEqual(await arrival(), ['/public/news', 'ada']);
});

test('the user sets a new password, and the application learns it', async () => {
  await leaveBy("keycloak.login({ action: 'UPDATE_PASSWORD' })");
  await page.fill('[name=currentPassword]', PASSWORD);
  await page.fill('[name=password]', NEW_PASSWORD);
  await page.press('[name=password]', 'Enter');
  assert.deepEqual(await arrival(), ['/public/news', 'ada']);
  assert.deepEqual(await page.evaluate(() => window.action), ['success', 'UPDATE_PASSWORD']);
});

test('the account page leads back to the application', async () => {
  await leaveBy('keycloak.accountManagement()');
  await page.getByRole('link', { name: 'Back to app' }).click();
  assert.deepEqual(await arrival(), ['/public/news', 'ada']);
});

test('a logout returns to its page, and the new password signs in', async () => {
  await leaveBy('keycloak.logout()');
  assert.deepEqual(await arrival(), ['/public/news', null]);
  await open('/orders/8');
  await signIn(NEW_PASSWORD);
  assert.deepEqual(await arrival(), ['/orders/8', 'ada']);
});
