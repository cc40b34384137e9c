/** The browser entry and the React hooks in Chromium. */
import assert from 'node:assert/strict';
import { once } from 'node:events';
import http from 'node:http';
import { join } from 'node:path';
import test from 'node:test';

import { JanuaClient, memoryStorage } from '@janua/sdk';
import { build } from 'esbuild';

import { launchBrowser, FRAMEWORKS, newPage, signUpOn, until } from '../support/applications.js';
import { baseUrl, createTenant, newEmail, operator, password } from '../support/node.js';

const SCRIPT = `
  import { JanuaClient } from '@janua/sdk';
  import { JanuaProvider, useOrganization, usePermission, useSession, useUser } from '@janua/sdk/react';
  import { StrictMode } from 'react';
  import { createRoot } from 'react-dom/client';

  window.janua = new JanuaClient({ ...OPTIONS, watchSession: true });
  window.renders = [];
  function Hooks() {
    const [{ user }, { claims, error }, { organization, roles, setActive }] = [useUser(), useSession(), useOrganization()];
    const canPay = usePermission('billing:write');
    window.setActive = setActive;
    renders.push({ sub: claims.sub, user: user?.id, organization: organization?.name, roles, canPay, error: error?.code });
  }
  if (location.pathname === '/react') {
    const application = <JanuaProvider client={janua} redirectUri="/react" navigate={(path) => (window.opened = path)}><Hooks /></JanuaProvider>;
    createRoot(document.body).render(<StrictMode>{application}</StrictMode>);
  }`;

test('in a browser', { concurrency: 3 }, async (context) => {
  const tenant = await createTenant({ redirectUrls: ['http://localhost/auth/callback', 'http://localhost/react'] });
  const options = { baseUrl, apiKey: tenant.publishableKey, tenantId: tenant.id };
  const { outputFiles } = await build({
    stdin: { contents: SCRIPT, loader: 'jsx', resolveDir: '.' },
    define: { OPTIONS: JSON.stringify(options), 'process.env.NODE_ENV': '"development"' },
    nodePaths: [join(FRAMEWORKS, 'node_modules')],
    jsx: 'automatic',
    bundle: true,
    write: false,
  });
  const application = http.createServer((request, response) => {
    const isScript = request.url === '/script.js';
    response.setHeader('Content-Type', isScript ? 'text/javascript' : 'text/html');
    response.end(isScript ? outputFiles[0].text : '<!doctype html><body><script src="/script.js"></script>');
  });
  await once(application.listen(0), 'listening');
  const url = `http://localhost:${application.address().port}`;
  const webauthn = { rpId: 'localhost', origins: [url] };
  await operator.admin.tenants.update(tenant.id, { settings: { allowedOrigins: [url], webauthn } });
  const browser = await launchBrowser();
  context.after(() => browser.close().then(() => application.close()));

  const tests = [];
  const inPage = (name, path, run) => {
    const opened = async (context) => {
      const page = await newPage(context, browser);
      await page.goto(url + path);
      await run(page, { email: newEmail(), password });
    };
    tests.push(context.test(name, opened));
  };
  const register = (page, account) => page.evaluate((account) => janua.auth.register(account), account);
  const callback = (page, address) =>
    page.evaluate((address) => janua.handleCallback(address).catch((error) => error.code), address);

  inPage('a login returns only to the browser that has started it', '/orders?page=2', async (page, { email }) => {
    assert.equal(await callback(page), undefined);
    await page.evaluate(() => void janua.signInWithRedirect());
    await page.waitForURL(/code_challenge_method=S256/);
    await signUpOn(page, email, password);
    await page.waitForURL(`${url}/auth/callback?*`);
    const returned = page.url();
    assert.equal(await callback(page, returned.replace('state=', 'state=x')), 'invalid_state');
    const [login] = await page.evaluate(() => Promise.all([janua.handleCallback(), janua.handleCallback()]));
    assert.deepEqual([login.user.email, login.returnTo, page.url()], [email, '/orders?page=2', `${url}/auth/callback`]);
    assert.equal(await callback(page, returned), 'invalid_state');
    assert.deepEqual(await page.evaluate(() => Object.keys(localStorage)), ['janua.session']);
  });

  inPage('the provider completes a login, and never leaves the origin', '/react', async (page, { email }) => {
    await page.evaluate(() => void janua.signInWithRedirect({ redirectUri: '/react', returnTo: '/.//evil.example' }));
    await signUpOn(page, email, password);
    await page.waitForURL(`${url}/react`);
    await page.waitForFunction(() => renders.at(-1).user);
    assert.equal(await page.evaluate(() => opened), '/');
  });

  inPage('the provider discards a code without state, and starts a login', '/', async (page) => {
    await page.goto(`${url}/react?code=unasked`, { waitUntil: 'commit' });
    await page.waitForURL(/\/ui\/sign-in.*state=/);
  });

  inPage('the provider starts one login for janua_organization, and removes it', '/', async (page, account) => {
    await register(page, account);
    const create = (name) => page.evaluate((name) => janua.organizations.create({ name }), name);
    const [, { id }] = [await create('Acme'), await create('Globex')];
    await page.goto(`${url}/react?code=own&janua_organization=${id}#top`, { waitUntil: 'commit' });
    await page.locator('[name=email]').fill(account.email);
    await page.locator('[name=password]').fill(password);
    await page.keyboard.press('Enter');
    await page.waitForFunction(() => window.renders?.at(-1)?.organization === 'Globex');
    const result = await page.evaluate(() => [opened, ...Object.keys(localStorage)]);
    assert.deepEqual(result, ['/react?code=own#top', 'janua.session']);
  });

  inPage('a passkey is registered, signs in and steps up with one call each', '/', async (page, account) => {
    const devtools = await page.context().newCDPSession(page);
    await devtools.send('WebAuthn.enable');
    const device = { protocol: 'ctap2', transport: 'internal', hasResidentKey: true, hasUserVerification: true };
    await devtools.send('WebAuthn.addVirtualAuthenticator', { options: { ...device, isUserVerified: true } });
    await register(page, account);
    const result = await page.evaluate(async (email) => {
      await janua.registerPasskey({ name: 'Laptop' });
      for (const options of [undefined, { email }]) {
        await janua.auth.logout();
        await janua.signInWithPasskey(options);
      }
      await janua.stepUpWithPasskey();
      return (await janua.passkeys.list()).passkeys.map(({ name }) => name);
    }, account.email);
    assert.deepEqual(result, ['Laptop']);
  });

  inPage('seven tabs share one stream, and all receive a login and its revocation', '/', async (page, account) => {
    const tabs = [page, ...(await Promise.all(Array.from({ length: 6 }, () => page.context().newPage())))];
    let streams = 0;
    page.context().on('response', (response) => (streams += response.url().endsWith('/stream')));
    for (const tab of tabs) {
      await tab.goto(url);
      await tab.evaluate(() => void janua.session.onChange((session) => renders.push(Boolean(session))));
    }
    await register(page, account);
    await until(() => streams === 1);
    for (const tab of tabs) await tab.waitForFunction(() => renders.length, null, { polling: 100 });
    // Another tab takes over the stream.
    await page.evaluate(() => janua.users.me.get());
    await tabs.shift().close();
    const device = new JanuaClient({ ...options, storage: memoryStorage() });
    await device.auth.login(account);
    await device.sessions.revokeOthers();
    for (const tab of tabs) {
      await tab.waitForFunction(() => renders.length > 1, null, { polling: 100 });
      assert.deepEqual(await tab.evaluate(() => renders), [true, false]);
    }
    assert.ok(streams <= 2);
  });

  inPage('damaged data in localStorage means signed out', '/', async (page, account) => {
    await register(page, account);
    for (const damaged of ['{"accessTo', '', '7', '[]', '{"accessToken":7}', '{"accessToken":"a\\nb"}']) {
      const result = await page.evaluate(
        async ([damaged, account]) => {
          localStorage.setItem('janua.session', damaged);
          return [await janua.session.accessToken(), (await janua.auth.login(account)).user.email];
        },
        [damaged, account],
      );
      assert.deepEqual(result, [undefined, account.email]);
    }
  });

  inPage('a page reads the time of the server', '/', async (page) => {
    await page.clock.setSystemTime(Date.now() - 3_600_000);
    assert.ok(Math.abs((await page.evaluate(() => janua.serverTime())) - Date.now()) < 60_000);
  });

  inPage('the hooks follow the user and the organization', '/react', async (page, account) => {
    const last = (expected) =>
      page.waitForFunction(
        (expected) => Object.entries(expected).every(([name, value]) => String(renders.at(-1)[name]) === String(value)),
        expected,
      );
    await last({ user: undefined, canPay: false });
    const { user } = await register(page, account);
    await last({ user: user.id, organization: undefined, canPay: false });
    await page.evaluate(async () => setActive((await janua.organizations.create({ name: 'Acme' })).id));
    await last({ organization: 'Acme', roles: ['owner'], canPay: true });
    const other = await register(page, { email: newEmail(), password });
    await last({ user: other.user.id, organization: undefined, canPay: false });
    const renders = await page.evaluate(() => renders);
    assert.ok(
      renders.every((one) => !one.user || one.user === one.sub),
      'no render has the previous user',
    );
    assert.ok(renders.every((one) => one.sub === user.id || !(one.canPay || one.organization)));
  });

  await Promise.all(tests);
});
