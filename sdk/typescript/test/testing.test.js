import assert from 'node:assert/strict';
import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { mkdtemp, readdir, rm, writeFile } from 'node:fs/promises';
import { createServer } from 'node:http';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { text } from 'node:stream/consumers';
import test, { after } from 'node:test';

import { verifyWebhook } from '@janua/sdk';
import { createAuth } from '@janua/sdk/server';
import { connectDevServer, startDevServer } from '@janua/sdk/testing';

import { until } from './support/applications.js';
import { baseUrl } from './support/node.js';

const directory = await mkdtemp(join(tmpdir(), 'janua-testing-'));
const configuration = join(directory, 'janua.yaml');
await writeFile(
  configuration,
  `tenant: shop
clients:
  shop: {name: Shop, secretKey: {env: JANUA_APP_KEY}, sdk: {origin: {env: JANUA_APP_URL}, callbackPath: /id/callback}}`,
);
const application = { appUrl: 'https://shop.example', basePath: '/id', fetch: (request) => handler(request) };
const devServer = await startDevServer({ ...application, configuration });
after(() => Promise.all([devServer.stop(), rm(directory, { recursive: true })]));
Object.assign(process.env, devServer.env);
const handler = createAuth({ basePath: '/id' }).middleware((_, visitor) => Response.json(visitor.claims ?? {}));

const claimsOf = async (user) => (await user.fetch('/')).json();

test('the cookies belong to a new user in the configured application', async () => {
  const owner = await devServer.signIn({ role: 'owner' });
  const claims = await (await handler(new Request(devServer.appUrl, { headers: owner.headers }))).json();
  assert.deepEqual([claims.sub, claims.org, claims.client_id], [owner.id, owner.organizationId, 'shop']);
  assert.equal((await claimsOf(await devServer.signIn())).org, undefined);
  await assert.rejects(owner.fetch('https://other.example/'), TypeError);
  await owner.fetch('/id/logout', { method: 'POST' });
  assert.deepEqual(await claimsOf(owner), {});
});

test('a member of two organizations signs in to the named one', async () => {
  const user = await devServer.createUser({ role: 'admin' });
  const { id } = await devServer.client.organizations.create({ name: 'Other', ownerId: user.id });
  assert.equal((await claimsOf(await devServer.signInAs({ ...user, organizationId: id }))).org, id);
});

test('a removal applies to the next request', async () => {
  const admin = await devServer.signIn({ role: 'admin' });
  assert.equal((await claimsOf(admin)).org, admin.organizationId);
  await devServer.client.organizations.members.remove(admin.organizationId, admin.id);
  assert.equal((await claimsOf(admin)).org, undefined);
});

test("the file's webhook goes to the URL of the test, with the file's secret", async (context) => {
  const receiver = createServer().listen(0, '127.0.0.1');
  context.after(() => receiver.close());
  await once(receiver, 'listening');
  const [file, secret] = [join(directory, 'webhook.yaml'), `whsec_${btoa(crypto.randomUUID())}`];
  const webhook = `{url: "http://localhost:4000/webhooks", events: [user.created], secret: "${secret}"}`;
  await writeFile(file, `source: shop\nrevision: 3\nwebhooks:\n  shop: ${webhook}`);
  const webhookUrl = `http://127.0.0.1:${receiver.address().port}/events`;
  const own = await startDevServer({ configuration: file, webhookUrl });
  context.after(() => own.stop());

  const [[request, response], user] = await Promise.all([once(receiver, 'request'), own.createUser()]);
  const event = await verifyWebhook(await text(request), request.headers, secret);
  response.end();
  assert.deepEqual([request.url, event.data.object.id], ['/events', user.id]);
  await assert.rejects(startDevServer({ webhookUrl }), /needs a webhook/);
});

test('the rate limit of logins does not stop the helpers', async () => {
  const { organizationId } = await devServer.createUser({ role: 'owner' });
  for (let count = 0; count < 25; count++) {
    const user = await devServer.signIn({ organizationId });
    assert.equal((await claimsOf(user)).sub, user.id);
  }
});

test('the newest mail is that of its recipient', async () => {
  const invite = async (name, email) => {
    const { id } = await devServer.client.organizations.create({ name });
    await devServer.client.organizations.invites.create(id, { email, role: 'member' });
    await devServer.newestMail(email, { containing: name });
  };
  await invite('First', 'ada@example.com');
  await invite('Second', 'ada@example.com');
  await invite('Third', 'bob@example.com');
  assert.match((await devServer.newestMail('Ada@example.com')).text, /Second/);
  assert.match((await devServer.newestMail('ada@example.com', { containing: 'First' })).text, /First/);
  await assert.rejects(devServer.newestMail('eve@example.com', { timeout: 0 }), /no such email/);
});

test('the helpers use a running development server, and no other server', async () => {
  await writeFile(
    join(directory, 'dev-server.json'),
    JSON.stringify({ operatorToken: devServer.env.JANUA_OPERATOR_TOKEN }),
  );
  const user = await (await connectDevServer({ ...application, dataDir: directory })).signIn();
  assert.equal((await claimsOf(user)).sub, user.id);
  await assert.rejects(connectDevServer({ baseUrl }), /is not a development server/);
  const misdirected = await connectDevServer({ fetch: () => Response.redirect(`${baseUrl}/ui/sign-in`) });
  await assert.rejects(misdirected.signIn(), /must lead to the development server/);
});

test('a failure names its reason', async () => {
  await assert.rejects(devServer.signIn({ role: 'nope' }), /; role /);
  await assert.rejects(startDevServer({ program: 'janua-missing' }), /janua-missing ENOENT/);
  await assert.rejects(startDevServer({ configuration: 'missing.yaml' }), /missing\.yaml/);
  await assert.rejects(startDevServer({ command: 'echo No database >&2' }), /did not start: No database/);
  await assert.rejects(devServer.signInAs({ email: 'eve@example.com', password: 'wrong' }), /stopped at .* Sign in/);
});

for (const ending of ['', "process.kill(process.pid, 'SIGKILL')"]) {
  test(`the development server and the application stop when the tests ${ending ? 'crash' : 'end'}`, async () => {
    const code = `import { startDevServer } from '@janua/sdk/testing';
      const server = await startDevServer({ command: 'node -e "http.createServer((_, it) => it.end()).listen($PORT)"' });
      console.log(server.url, server.appUrl);
      ${ending}`;
    const env = { ...process.env, TMPDIR: await mkdtemp(join(directory, 'tmp-')) };
    const tests = spawn('node', ['--input-type=module', '-e', code], { env, stdio: ['ignore', 'pipe', 'inherit'] });
    const [[urls]] = await Promise.all([once(tests.stdout, 'data'), once(tests, 'exit')]);
    for (const url of String(urls).split(' ')) {
      await until(async () => (await Promise.allSettled([fetch(url)]))[0].status === 'rejected');
    }
    if (!ending) assert.deepEqual(await readdir(env.TMPDIR), []);
  });
}
