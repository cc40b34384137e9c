/** Checks of the console's files that need no browser. */

import assert from 'node:assert/strict';
import { spawnSync } from 'node:child_process';
import { createHash } from 'node:crypto';
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import test from 'node:test';

import { ASSETS, englishTexts, files, read, ROOT } from './texts.mjs';

const MAX_LINES = 600;
const HERE = new URL('.', import.meta.url).pathname;

function run(tool, ...flags) {
  const { status, stdout, stderr } = spawnSync(join(HERE, 'node_modules/.bin', tool), flags, {
    cwd: HERE,
    encoding: 'utf8',
  });
  assert.equal(status, 0, stdout + stderr);
}

test('the scripts are formatted', () =>
  run('prettier', '--check', join(ASSETS, '**/*.js'), join(ASSETS, '../documentation/*.js'), `!${join(ASSETS, 'vendor')}/**`));

test('no module is too long', () => {
  const own = files().filter((path) => !/^(vendor|locales)\//.test(path));
  assert.deepEqual(
    own.filter((path) => read(path).split('\n').length > MAX_LINES),
    [],
  );
});

test('the vendored files are those of their packages', () => {
  const vendored = files().filter((path) => /^vendor\/.+\//.test(path));
  const sums = vendored.map((path) => {
    const name = path.replace('vendor/', '');
    assert.equal(read(path), readFileSync(join(HERE, 'node_modules', name), 'utf8'), name);
    return `${createHash('sha256').update(read(path)).digest('hex')}  ${name}`;
  });
  assert.deepEqual(read('vendor/SHA256SUMS').trim().split('\n').sort(), sums.sort());
});

test('each text has a Spanish one with the same placeholders, and none is unused', async () => {
  const { default: spanish } = await import(`data:text/javascript,${encodeURIComponent(read('locales/es.js'))}`);
  assert.deepEqual(Object.keys(spanish).sort(), englishTexts().sort());
  const placeholders = (text) => text.match(/{\w+}/g)?.sort();
  for (const [english, text] of Object.entries(spanish))
    assert.deepEqual(placeholders(text), placeholders(english), english);
});

test('each type of event has a sentence, and a heading in the filter', () => {
  const rows = readFileSync(join(ROOT, 'docs/behaviour/event-types.md'), 'utf8').matchAll(
    /^\| (?:`[\w.]+`, )?`([\w.]+)` \|/gm,
  );
  const types = [...rows].map(([, type]) => type);
  assert.ok(types.includes('user.login'));
  assert.deepEqual(
    types.filter((type) => !read('pages/audit/events.js').includes(`'${type}'`)),
    [],
  );
  assert.deepEqual(
    types.filter((type) => !read('pages/audit/log.js').includes(`  ${type.split('.')[0]}: `)),
    [],
  );
});

test('the console prints the webhook route of the example for Next.js', () => {
  const route = readFileSync(join(ROOT, 'sdk/typescript/examples/nextjs/app/webhooks/route.ts'), 'utf8');
  assert.ok(read('pages/applications/frameworks.js').includes(route.trim()));
});

test('the guide has the configuration that the console prints for each proxy', async () => {
  const source = encodeURIComponent(read('pages/applications/proxies.js'));
  const { PROXIES, STANDARD_HEADERS: headers } = await import(`data:text/javascript,${source}`);
  const guide = readFileSync(join(ROOT, 'docs/guides/forward-auth.md'), 'utf8');
  const origin = new URL('https://wiki.example.com');
  const check = new URL('http://127.0.0.1:3000/tenants/default/forward-auth/wiki');
  for (const { label, configure } of PROXIES)
    assert.ok(guide.includes(configure({ name: 'wiki', origin, check, headers })), label);
});
