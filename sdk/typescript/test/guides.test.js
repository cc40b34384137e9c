import assert from 'node:assert/strict';
import { execFileSync } from 'node:child_process';
import { once } from 'node:events';
import { readdir, readFile } from 'node:fs/promises';
import { createServer } from 'node:http';
import { join } from 'node:path';
import test from 'node:test';

import { JanuaClient } from '@janua/sdk';

import { baseUrl, createTenant, signUp } from './support/node.js';

const GUIDES = '../../docs/guides';

/** The guides with the files of their applications. */
const LOGINS = {
  react: ['examples/react'],
  nextjs: ['examples/nextjs'],
  express: ['examples/express'],
  fastapi: ['../python/examples/fastapi_app.py'],
  django: ['../python/examples/mysite/settings.py', '../python/examples/mysite/urls.py'],
};

/** Returns the blocks of code of a guide. The last link to an example before a block names its file. */
async function blocksOf(guide) {
  const text = await readFile(`${GUIDES}/${guide}.md`, 'utf8');
  return [...text.matchAll(/^```(js|tsx?|css|python|yaml|sh)\n(.*?)^```$/gms)].map(({ 1: language, 2: code, index }) => {
    const link = [...text.slice(0, index).matchAll(/]\((\.\.\/\.\.\/sdk\/\w+\/examples\/[^)]+)\)/g)].at(-1);
    return { language, code, file: link && join(GUIDES, link[1]) };
  });
}

test('the code of the guides is that of the examples', async () => {
  for (const guide of [...Object.keys(LOGINS), 'protect-an-api', 'staff-area', 'organizations', 'seats-and-plans', 'webhooks', 'hooks', 'testing']) {
    const blocks = (await blocksOf(guide)).filter(({ language }) => !['sh', 'yaml'].includes(language));
    assert.ok(blocks.length > 0);
    for (const { code, file } of blocks) assert.ok((await readFile(file, 'utf8')).includes(code), `${guide}: ${code}`);
  }
});

test('the guide of the B2B application shows its server and its configuration completely', async () => {
  const blocks = await blocksOf('b2b-application');
  for (const name of ['server.js', 'janua.yaml']) {
    const shown = blocks.filter(({ language }) => name.endsWith(language)).map(({ code }) => code);
    assert.equal(shown.join('\n'), await readFile(`examples/b2b/${name}`, 'utf8'));
  }
});

test('a staff page, an API route and a paid feature have at most three lines each', async () => {
  const server = await readFile('examples/b2b/server.js', 'utf8');
  for (const path of ['/staff', '/api/projects', '/reports']) {
    assert.match(server, new RegExp(`^app.get\\('${path}', requireAuth\\(.*\n.*\n}\\);$`, 'm'));
  }
});

test('the test of a guarded route has at most ten lines', async () => {
  const files = (await blocksOf('testing')).filter(({ code }) => code.includes('/billing')).map(({ file }) => file);
  assert.equal(files.length, 3);
  for (const file of files) assert.ok((await readFile(file, 'utf8')).trim().split('\n').length <= 10, file);
});

test('each application has at most 15 lines about login, and its guide shows all', async () => {
  for (const [guide, paths] of Object.entries(LOGINS)) {
    const within = async (path) => (await readdir(path, { recursive: true })).map((name) => join(path, name));
    const files = (await Promise.all(paths.map((path) => (path.endsWith('.py') ? [path] : within(path))))).flat();
    const texts = await Promise.all(
      files.filter((file) => /(?<!\.test)\.(js|tsx?|py)$/.test(file)).map((file) => readFile(file, 'utf8')),
    );
    const lines = texts
      .flatMap((text) => text.split('\n'))
      .filter((line) => /janua|auth|sign|user|visitor/i.test(line) && !/webhook|JanuaError|SignatureError/i.test(line));
    console.log(`${guide} has ${lines.length} lines about login`);
    assert.ok(lines.length <= 15);
    const shown = (await blocksOf(guide)).map(({ code }) => code).join('');
    assert.deepEqual(
      lines.filter((line) => !shown.includes(line)),
      [],
    );
  }
});

test('one command of each guide creates its application', async () => {
  const program = process.env.JANUA_PROGRAM ?? '../../target/debug/janua';
  for (const guide of Object.keys(LOGINS)) {
    const tenant = await createTenant();
    const [{ code }] = await blocksOf(guide);
    const command = `${code.trim().replace(/^janua/, '"$0"')} --tenant ${tenant.id}`;
    assert.match(execFileSync('sh', ['-c', command, program], { encoding: 'utf8' }), /secret key +jsk_/);
    const { clients } = await new JanuaClient({ baseUrl, apiKey: tenant.secretKey }).clients.list();
    assert.deepEqual(clients[0].sdk, { origin: 'http://localhost:4100', callbackPath: '/auth/callback' });
  }
});

test('the command of the guide about webhooks works', async () => {
  const { code } = (await blocksOf('webhooks')).find((block) => block.code.startsWith('curl'));
  const env = { ...process.env, JANUA_SECRET_KEY: (await createTenant()).secretKey };
  const command = code.replace('http://localhost:3000', baseUrl);
  assert.ok(JSON.parse(execFileSync('sh', ['-c', command], { env, stdio: 'pipe' })).success);
});

test('the steps of the guide about organizations work', async () => {
  const tenant = await createTenant();
  process.env.JANUA_SECRET_KEY = tenant.secretKey;
  const guide = await import('../examples/organizations.js');
  const [owner, member] = [
    await signUp({ apiKey: tenant.publishableKey }),
    await signUp({ apiKey: tenant.publishableKey }),
  ];
  await guide.definePermissions();
  const { id } = await guide.createCompany(owner.janua, 'Acme');
  assert.deepEqual(await guide.projectActions(owner.janua), { canRead: true, canDelete: true });

  await guide.invite(owner.janua, id, member.user.email);
  const outbox = new JanuaClient({ baseUrl, tenantId: tenant.id }).withToken(process.env.JANUA_OPERATOR_TOKEN).admin;
  let link;
  while (!link) {
    const { mails } = await outbox.outbox({ to: member.user.email });
    link = mails.flatMap(({ links }) => links).find((one) => one.includes('/invitation'));
  }
  await member.janua.organizations.invites.accept({ token: new URL(link).searchParams.get('token') });
  await member.janua.organizations.switch(id);
  assert.deepEqual(await guide.projectActions(member.janua), { canRead: true, canDelete: false });

  await guide.makeProjectManager(id, member.user.id);
  await member.janua.organizations.switch(id);
  assert.deepEqual(await guide.projectActions(member.janua), { canRead: true, canDelete: true });
  assert.match(await guide.offerSingleSignOn(id), /\/ui\/setup/);
  assert.equal((await guide.mapGroups(id)).groups['IT admins'], 'admin');
});

test('the steps of the guide about seats and plans work', async () => {
  const [tenant, program] = [await createTenant(), process.env.JANUA_PROGRAM ?? '../../target/debug/janua'];
  let output = '';
  for (const { language, code } of await blocksOf('seats-and-plans')) {
    const command = code
      .replace('janua tenant set default', `"$0" tenant set ${tenant.id}`)
      .replace('janua key create', `"$0" key create --tenant ${tenant.id}`);
    if (language === 'sh') output += execFileSync('sh', ['-c', command, program]);
  }
  [process.env.JANUA_SECRET_KEY] = output.match(/jsk_[\w-]+/);
  const guide = await import('../examples/plans.js');
  const server = new JanuaClient({ baseUrl, apiKey: tenant.secretKey });
  const { janua } = await signUp({ apiKey: tenant.publishableKey });
  const { id } = await janua.organizations.create({ name: 'Acme' });
  await server.organizations.members.add(id, { userId: (await server.users.create({ email: 'b@example.com' })).id });
  assert.match(await guide.invite(janua, id, 'c@example.com'), /2 of 2 seats/);

  await guide.applySubscription(id, 'enterprise', 'trialing');
  assert.equal(await guide.invite(janua, id, 'c@example.com'), 'Invitation created.');
  await janua.organizations.switch(id);
  const [, payload] = (await janua.session.accessToken()).split('.');
  const { subscription, limits } = JSON.parse(Buffer.from(payload, 'base64url'));
  assert.deepEqual([subscription, limits], ['trialing', { projects: 10000 }]);
  const { features } = (await janua.sessions.current()).organization;
  for (const name of ['app:reports', 'sso', 'scim']) assert.ok(features.includes(name), name);
});

test('the hooks of the guide deny a registration and move a user', async (context) => {
  const [tenant, guide] = [await createTenant(), await import('../examples/hooks.js')];
  const formerServer = { logIn: (_, password) => password === 'old' && { id: 7, firstName: 'Ada' } };
  const backend = createServer(async (body, response) => {
    const request = new Request(baseUrl, { method: 'POST', headers: body.headers, body, duplex: 'half' });
    const decide = body.url === '/password' ? guide.verifyPassword : guide.decideRegistration;
    response.end(await (await decide(request, formerServer)).text());
  });
  await once(backend.listen(0, '127.0.0.1'), 'listening');
  context.after(() => backend.close());
  const { hooks } = new JanuaClient({ baseUrl, apiKey: tenant.secretKey });
  for (const point of ['registration', 'password']) {
    const { secret } = await hooks.set(point, { url: `http://127.0.0.1:${backend.address().port}/${point}` });
    process.env[`${point.toUpperCase()}_HOOK_SECRET`] = secret;
  }
  const { auth } = new JanuaClient({ baseUrl, apiKey: tenant.publishableKey });
  const stranger = { email: 'eve@mailinator.com', password: 'Seven-quiet-rivers-82!' };
  await assert.rejects(auth.register(stranger), { code: 'denied_by_hook' });
  assert.equal((await auth.login({ email: 'ada@example.com', password: 'old' })).user.firstName, 'Ada');
});
