/** The documentation in a browser: from a node, and as a static site. */

import assert from 'node:assert/strict';
import { execFileSync } from 'node:child_process';
import { readFile } from 'node:fs/promises';
import { extname, join } from 'node:path';
import test, { after } from 'node:test';

import { DESKTOP, launch, PHONE, Visitor } from './browser.mjs';
import { Node, PROGRAM, serve } from './server.mjs';

const [node, browser] = await Promise.all([Node.start(), launch()]);
after(() => browser.close());
const DOCS = `${node.url}/console/docs/`;
const visitor = await Visitor.create(browser, node);
const { page } = visitor;

async function search(question) {
  await page.keyboard.press('/');
  await page.getByRole('combobox').fill(question);
  await page.getByRole('option').first().waitFor();
}

test('the search loads on demand, and works by keyboard', async () => {
  await page.goto(`${node.url}/console/docs`);
  assert.equal(visitor.requests.length, 0);
  await search('How do I require 2FA?');
  assert.match(await page.getByRole('option', { selected: true }).innerText(), /multi-factor/);
  await visitor.check('search');
  await page.keyboard.press('Escape');
  await visitor.dialog.waitFor({ state: 'hidden' });

  await search('POST /auth/login');
  await page.keyboard.press('ArrowDown');
  const second = await page.getByRole('option').nth(1).getAttribute('href');
  await page.keyboard.press('Enter');
  await page.waitForURL(second);
  assert.match(second, /reference\/rest\/auth\.html#/);
});

test('code is highlighted, and a button copies it', async () => {
  await page.goto(`${DOCS}guides/express.html`);
  await page.locator('.language-js .token.keyword').first().waitFor();
  await visitor.button('Copy').click();
  await visitor.see('Copied');
  const code = await page.locator('pre').first().textContent();
  assert.equal(await page.evaluate(() => navigator.clipboard.readText()), code.trimEnd());
});

test('each kind of page is accessible: light and dark, wide and narrow', async () => {
  const looks = [
    ['light', DESKTOP],
    ['dark', PHONE],
    ['dark', DESKTOP],
    ['light', PHONE],
  ];
  const paths = ['index', 'guides/react', 'reference/rest/sessions', 'internals/forwarding', 'production', 'tutorial'];
  for (const [position, path] of paths.entries()) {
    await page.goto(`${DOCS}${path}.html`);
    for (const [colorScheme, size] of position % 2 ? looks.slice(0, 2) : looks.slice(2)) {
      await page.emulateMedia({ colorScheme });
      await page.setViewportSize(size);
      await visitor.check(`${path}, ${colorScheme}, ${size.width}`);
    }
  }
});

test('a phone without JavaScript can navigate', async () => {
  const plain = await browser.newPage({ javaScriptEnabled: false, viewport: PHONE });
  await plain.goto(DOCS);
  await plain.getByRole('button', { name: 'All pages' }).click();
  await plain.getByRole('navigation', { name: 'All pages' }).getByRole('link', { name: 'Tutorial' }).click();
  await plain.getByRole('heading', { name: 'Tutorial' }).waitFor();
});

test('the REST reference and its interactive form link to each other', async () => {
  await page.goto(`${DOCS}reference/rest/index.html`);
  await page.getByRole('link', { name: '/docs', exact: true }).click();
  await page.locator('.opblock-tag').first().waitFor();
  assert.equal(await page.locator('.opblock').count(), 0);
  await page.getByRole('link', { name: 'REST reference' }).click();
  await page.waitForURL(`${DOCS}reference/rest/index.html`);
});

test('the static site works below any path', async () => {
  execFileSync(PROGRAM, ['docs', join(node.directory, 'any/path')]);
  const types = { '.html': 'text/html', '.js': 'text/javascript', '.css': 'text/css', '.svg': 'image/svg+xml' };
  const url = await serve(async (request, response) => {
    const content = await readFile(join(node.directory, request.url)).catch(() => undefined);
    response.writeHead(content ? 200 : 404, { 'Content-Type': types[extname(request.url)] ?? 'text/plain' });
    response.end(content);
  });
  await page.goto(`${url}/any/path/guides/mfa.html`);
  await search('helm');
  await page.keyboard.press('Enter');
  await page.waitForURL(`${url}/any/path/kubernetes.html*`);
  assert.deepEqual(visitor.errors, []);
});
