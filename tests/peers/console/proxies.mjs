/** Forward authentication behind real proxies, with the configuration that the console prints. See `tests/long/proxies`. */

import assert from 'node:assert/strict';
import { spawn } from 'node:child_process';
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { text } from 'node:stream/consumers';
import test from 'node:test';

import { launch, Visitor } from './browser.mjs';
import { freePort, Node, PASSWORD, serve, until } from './server.mjs';

const publicUrl = `http://localhost:${await freePort()}`;
const nodes = await Node.cluster({ 'http.public_url': publicUrl, 'http.trusted_proxies': '127.0.0.1/32' });
const { directory } = nodes[0];
const api = (operation, body) => nodes[0].api(operation, body, { 'X-Tenant-ID': 'default' });

function save(name, content) {
  writeFileSync(join(directory, name), content);
  return join(directory, name);
}

function start(program, ...flags) {
  const running = spawn(program, flags, { env: { PATH: process.env.PATH, HOME: directory }, stdio: 'ignore' });
  running.unref();
  process.on('exit', () => running.kill());
}

/** Starts each proxy with the printed text. They add only what an installation already has. */
const PROXIES = {
  Caddy: (code, port) => start('caddy', 'run', '--config', save(`Caddyfile.${port}`, `{\nadmin off\n}\n${code}`)),
  Traefik: (code, port) =>
    start('traefik', `--entrypoints.web.address=:${port}`, `--providers.file.filename=${save('traefik.yml', code)}`),
  nginx(code) {
    const paths = ['client_body', 'proxy', 'fastcgi', 'uwsgi', 'scgi'].map((name) => `${name}_temp_path ${name};`);
    const main = `daemon off; master_process off; pid nginx.pid; events {} http { access_log off; ${paths.join('')} ${code} }`;
    start('nginx', '-p', directory, '-e', 'stderr', '-c', save('nginx.conf', main));
  },
};

// The load balancer of the public URL.
const upstreams = nodes.map((node) => node.settings['http.listen']).join(' ');
PROXIES.Caddy(`${publicUrl} {\nreverse_proxy ${upstreams} {\nlb_policy round_robin\nlb_try_duration 5s\n}\n}`, 0);
await until('the load balancer is ready', async () => (await fetch(`${publicUrl}/health/ready`)).ok);

/** The last request that the application has received for each URI. */
const received = new Map();
const application = await serve(async (request, response) => {
  received.set(request.url, { ...request.headers, body: await text(request) });
  const images = Array.from({ length: request.url === '/gallery' ? 150 : 0 }, (_, n) => `<img src="/image/${n}">`);
  response.setHeader('Content-Type', 'text/html');
  response.end(`<link rel="icon" href="data:,"><h1>Wiki</h1>${images.join('')}
    <form method="post" action="/save"><input name="text" value="draft"><button>Save</button></form>`);
});

/** Creates the client in the console, and returns it with the printed configuration. */
async function connect(administrator, proxy, origin) {
  const { page, dialog } = administrator;
  await administrator.open('default/applications');
  await administrator.button('Connect application').click();
  await administrator.button('Reverse proxy').click();
  await administrator.fill(dialog, { Name: proxy, 'Application URL': origin, 'Only selected people': true });
  await administrator.button('Connect', dialog).click();
  await administrator.fill(page, { 'Further headers': `X-Role: '${proxy}' in user.groups ? 'editor' : 'reader'` });
  await administrator.button('Save').click();
  await page.getByRole('combobox', { name: 'Proxy' }).selectOption({ label: proxy });
  const begin = { Caddy: 'forward_auth', Traefik: 'routers', nginx: 'listen' }[proxy];
  const code = await page.locator('pre', { hasText: new RegExp(`${begin}.*X-Role`, 's') }).textContent();
  await administrator.check(proxy);
  return { code, client: (await api(`GET /clients?search=${proxy}`)).clients[0] };
}

test('forward authentication', async (t) => {
  const browser = await launch();
  t.after(() => browser.close());
  const administrator = await Visitor.signIn(browser, nodes[0]);
  const visits = [];

  for (const [proxy, run] of Object.entries(PROXIES)) {
    // Another site than `localhost`, as in production.
    const port = await freePort();
    const origin = `http://127.0.0.1:${port}`;
    const { code, client } = await connect(administrator, proxy, origin);
    const email = `${proxy.toLowerCase()}@example.com`;
    const user = await api('POST /users', { email, emailVerified: true, password: PASSWORD });
    const group = await api('POST /groups', { name: proxy });
    const membership = `/groups/${group.id}/members/${user.id}`;
    await api(`PUT ${membership}`);
    await api(`PATCH /clients/${client.id}`, { access: { allow: { groupIds: [group.id] } } });
    run(code.replace(':8080', `:${new URL(application).port}`), port);
    await until(`${proxy} is ready`, async () => (await fetch(origin)).status === 401);

    const context = await browser.newContext();
    context.setDefaultTimeout(90_000);
    const [page, tab] = [await context.newPage(), await context.newPage()];
    const visit = async (uri) => (await page.goto(origin + uri)).status();
    const send = (uri, options) => page.evaluate(async (all) => (await fetch(...all)).status, [uri, options]);
    async function signIn(page, uri) {
      await page.fill('[name=email]', email);
      await page.fill('[name=password]', PASSWORD);
      await page.press('[name=password]', 'Enter');
      await page.waitForURL(origin + uri);
    }
    received.clear();

    await t.test(`${proxy}: each of two tabs returns to its page after the login`, async () => {
      await visit('/a?tenant=x&b=%2F');
      await tab.goto(`${origin}/b`);
      assert.equal(received.size, 0);
      await signIn(page, '/a?tenant=x&b=%2F');
      await signIn(tab, '/b');
      const names = ['remote-user', 'remote-email', 'remote-groups', 'x-role'];
      assert.equal(names.map((name) => received.get('/b')[name]).join(), [user.id, email, proxy, 'editor'].join());
    });

    await t.test(`${proxy}: two tabs that open at the same moment both arrive`, async () => {
      await context.clearCookies({ domain: '127.0.0.1' });
      await Promise.all([visit('/c'), tab.goto(`${origin}/d`)]);
      assert.ok(received.has('/c') && received.has('/d'));
    });

    await t.test(`${proxy}: a form post and 150 images pass`, async () => {
      await visit('/gallery');
      assert.equal([...received.keys()].filter((uri) => uri.startsWith('/image/')).length, 150);
      await Promise.all([page.waitForURL(`${origin}/save`), page.click('button')]);
      assert.equal(received.get('/save').body, 'text=draft');
    });

    await t.test(`${proxy}: a WebSocket passes with the identity`, async () => {
      await page.evaluate((url) => void new WebSocket(url), `${origin.replace('http', 'ws')}/socket`);
      await until('the application has the upgrade', () => received.has('/socket'));
      const { upgrade, 'remote-user': id } = received.get('/socket');
      assert.deepEqual([upgrade, id], ['websocket', user.id]);
    });

    await t.test(`${proxy}: no forged identity header arrives`, async () => {
      for (const name of ['Remote-User', 'Remote-Name', 'X-Role'])
        assert.equal(await send('/forged', { headers: { [name]: 'forged' } }), proxy === 'nginx' ? 500 : 400);
      const headers = { 'X-Tenant-ID': 'other' };
      assert.equal(await send('/honest', { headers }), 200);
      assert.ok(!received.get('/honest')['remote-name']);
      // nginx drops such a header itself.
      assert.equal(await send('/merged', { headers: { Remote_User: 'forged' } }), proxy === 'nginx' ? 200 : 400);
      for (const method of ['GET', 'POST', 'OPTIONS'])
        assert.equal(await send('/anonymous', { method, headers, credentials: 'omit' }), 401);
      assert.doesNotMatch(JSON.stringify([...received]), /forged|anonymous|\.janua/);
    });

    await t.test(`${proxy}: Connection removes no identity header`, async () => {
      const response = await context.request.get(`${origin}/hop`, { headers: { Connection: 'Remote-User' } });
      assert.ok(response.status() === 400 || received.get('/hop')['remote-user']);
    });

    await t.test(`${proxy}: a removed group applies to the next request`, async () => {
      await api(`DELETE ${membership}`);
      assert.equal(await visit('/removed'), 403);
      await page.reload();
      await page.getByText('Use another account').first().waitFor();
      assert.ok(!received.has('/removed'));
      await api(`PUT ${membership}`);
      await visit('/returned');
      assert.ok(received.has('/returned'));
    });

    await t.test(`${proxy}: a logout ends the cookie and the session`, async () => {
      const cookies = await context.cookies(origin);
      await visit('/.janua/logout');
      await page.click('[name=decision][value=allow]');
      await until('the session has ended', async () => (await api(`GET /users/${user.id}`)).sessionCount === 0);
      await context.addCookies(cookies);
      const [posted] = await Promise.all([tab.waitForResponse(`${origin}/save`), tab.click('button')]);
      assert.equal(posted.status(), 401);
      await visit('/again');
      await signIn(page, '/again');
    });
    visits.push(visit);
  }
  await administrator.context.close();
  const statuses = async (uri) => (await Promise.all(visits.map((visit) => visit(uri)))).join();

  await t.test('logins survive the stop of each node', async () => {
    for (const node of nodes) {
      node.kill();
      await until('all proxies admit', async () => (await statuses('/failover')) === '200,200,200');
      assert.ok(received.delete('/failover'));
      node.run();
      await node.ready();
    }
  });

  await t.test('nothing passes without a quorum', async () => {
    nodes.slice(1).forEach((node) => node.kill());
    await until('the lease has ended', async () => (await statuses('/lease')) === '503,503,500');
    assert.equal(await statuses('/closed'), '503,503,500');
    assert.ok(!received.has('/closed'));
  });
});
