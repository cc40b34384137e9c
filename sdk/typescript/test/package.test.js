import assert from 'node:assert/strict';
import { execFileSync } from 'node:child_process';
import { mkdtemp, readFile, rm, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import test from 'node:test';
import { gzipSync } from 'node:zlib';

import { build } from 'esbuild';

const MAX_SIZE = 15_000;

test('the compressed bundle has less than 15 KB', async () => {
  const { outputFiles } = await build({
    entryPoints: ['dist/index.js'],
    bundle: true,
    minify: true,
    format: 'esm',
    platform: 'neutral',
    write: false,
  });
  const size = gzipSync(outputFiles[0].contents).length;
  console.log(`The compressed bundle has ${size} bytes`);
  assert.ok(size < MAX_SIZE);
  assert.equal(JSON.parse(await readFile('package.json', 'utf8')).dependencies, undefined);
});

test('the packed package installs offline and works with import, require and TypeScript', async () => {
  const directory = await mkdtemp(join(tmpdir(), 'janua-package-'));
  const run = (command, ...args) => execFileSync(command, args, { cwd: directory, encoding: 'utf8' });
  const packed = execFileSync('npm', ['pack', '--ignore-scripts', '--json', '--pack-destination', directory], {
    encoding: 'utf8',
  });
  const [{ filename, files }] = JSON.parse(packed);
  assert.ok(['README.md', 'LICENSE'].every((name) => files.some(({ path }) => path === name)));

  // Both tools report problems with a status other than 0.
  execFileSync('node_modules/.bin/publint', [join(directory, filename), '--strict']);
  execFileSync('node_modules/.bin/attw', [join(directory, filename), '--profile', 'esm-only']);

  await writeFile(join(directory, 'package.json'), '{ "private": true }');
  run('npm', 'install', '--offline', '--no-audit', '--no-fund', filename);
  const print = "console.log(typeof new JanuaClient({ baseUrl: 'http://localhost:3000' }).auth.login)";
  assert.equal(
    run('node', '--input-type=module', '-e', `import { JanuaClient } from '@janua/sdk'; ${print}`),
    'function\n',
  );
  assert.equal(
    run('node', '--input-type=commonjs', '-e', `const { JanuaClient } = require('@janua/sdk'); ${print}`),
    'function\n',
  );
  // `require` fails for a module that awaits at its top level.
  run(
    'node',
    '--input-type=commonjs',
    '-e',
    "for (const it of ['server', 'express', 'testing']) require(`@janua/sdk/${it}`)",
  );

  await writeFile(
    join(directory, 'types.mts'),
    `import { type Organization, JanuaClient, JanuaError } from '@janua/sdk';
    const janua = new JanuaClient({ baseUrl: 'http://localhost:3000' });
    export const organization: Promise<Organization> = janua.organizations.get('org_1');
    export const isTaken = (error: JanuaError) => error.code === 'email_already_exists';
    for await (const user of janua.users.list({ status: 'active' })) user.email?.trim();
    // @ts-expect-error A login requires a password.
    janua.auth.login({ email: 'user@example.com' });
    // @ts-expect-error The operation does not exist.
    janua.request('GET /nothing', {});`,
  );
  const options = ['--ignoreConfig', '--strict', '--noEmit', '--target', 'es2022', '--module', 'nodenext'];
  execFileSync('node_modules/.bin/tsc', [...options, join(directory, 'types.mts')], { stdio: 'inherit' });
  await rm(directory, { recursive: true });
});
