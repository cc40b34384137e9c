/** A product's stylesheet on the hosted pages: the names that it may rely on, its limits, and the guide's examples. */

import assert from 'node:assert/strict';
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import test, { after } from 'node:test';

import { DESKTOP, launch, PHONE, Visitor } from './browser.mjs';
import { documentedNames, LOOKS, serveStylesheet } from './looks.mjs';
import { Node, PASSWORD, until } from './server.mjs';
import { ROOT } from './texts.mjs';

const COLOUR = 'rgb(1, 2, 3)';

/** For each custom property: a value, and a style of the sign-in page that then has it. Never remove a row. */
const PROPERTIES = {
  '--janua-font': ['fantasy', 'button', 'fontFamily'],
  '--janua-accent': [COLOUR, 'button:not([class])', 'backgroundColor'],
  '--janua-on-accent': [COLOUR, 'button:not([class])', 'color'],
  '--janua-link': [COLOUR, '.panel a', 'color'],
  '--janua-page': [COLOUR, 'body', 'backgroundColor'],
  '--janua-background': [COLOUR, '.panel', 'backgroundColor'],
  '--janua-text': [COLOUR, 'h1', 'color'],
  '--janua-muted': [COLOUR, '.lead', 'color'],
  '--janua-border': [COLOUR, '.panel', 'borderTopColor'],
  '--janua-radius': ['3px', 'button', 'borderTopLeftRadius'],
  '--janua-spacing': ['3px', '.field', 'marginBottom'],
};

/** The stable classes, by a page that has them. Never remove one. */
const CLASSES = {
  'sign-in': ['.centered', '.panel', '.brand', '.lead', '.field', '.plain', '.ghost', '.or', '.links'],
  'sign-in?login_hint=ada@example.com': ['.identity'],
  'reset?token=rst_1_x': ['.problem', '.button'],
  account: ['.account', '.sidebar', '.content', '.card'],
};

const node = await Node.start();
const browser = await launch();
after(() => browser.close());
const api = (operation, body) => node.api(operation, body, { 'X-Tenant-ID': 'default' });
const github = { enabled: true, clientId: 'acme', clientSecret: 'the-client-secret' };
await api('PATCH /tenant', { settings: { oauth: { github }, branding: { primaryColor: '#0b6e4f' } } });
await api('POST /users', { email: 'ada@example.com', password: PASSWORD, emailVerified: true });

const visitor = await Visitor.create(browser, node);
const { page } = visitor;
const open = (path) => page.goto(`${node.url}/ui/${path}`);
await open('sign-in?login_hint=ada@example.com');
await page.locator('#password').fill(PASSWORD);
await visitor.button('Sign in').click();
await page.waitForURL('**/ui/account');

async function useStylesheet(css, requested) {
  await api('PATCH /tenant', { settings: { branding: { stylesheetUrl: await serveStylesheet(css, requested) } } });
}

test('each documented property styles the pages, and the elements read it too', async () => {
  assert.deepEqual(documentedNames('--'), Object.keys(PROPERTIES));
  const elements = readFileSync(join(ROOT, 'node/src/web/elements.js'), 'utf8');
  await open('sign-in');
  for (const [name, [value, selector, style]] of Object.entries(PROPERTIES)) {
    const found = await page.locator(selector).first().evaluate(
      (element, [name, value, style]) => {
        document.documentElement.style.setProperty(name, value);
        const found = getComputedStyle(element)[style];
        document.documentElement.style.removeProperty(name);
        return found;
      },
      [name, value, style],
    );
    assert.equal(found, value, name);
    // The elements have no page of their own.
    assert.ok(name === '--janua-page' || elements.includes(`var(${name},`), name);
  }
});

test('each documented class is on its page', async () => {
  assert.deepEqual(documentedNames('.').sort(), Object.values(CLASSES).flat().sort());
  for (const [path, selectors] of Object.entries(CLASSES)) {
    await open(path);
    for (const selector of selectors) assert.ok(await page.locator(selector).count(), selector);
  }
});

test('a stylesheet loads styles, fonts and images only from its origin, and never in the console', async () => {
  const loading = (origin, name) => `
    @font-face { font-family: ${name}; src: url(${origin}/font) }
    .${name} { font-family: ${name}; background: url(${origin}/image) }`;
  const [own, foreign] = [[], []];
  const { origin } = new URL(await serveStylesheet('', foreign));
  await useStylesheet(`@import "/more"; @import "${origin}/more"; ${loading('', 'lead')} ${loading(origin, 'brand')}`, own);
  await open('sign-in');
  await until('the own files are requested', () => ['/more', '/font', '/image'].every((path) => own.includes(path)));
  await until('the others are blocked', () => ['/more', '/font', '/image'].every((path) => visitor.errors.join().includes(origin + path)));
  assert.deepEqual(foreign, []);
  await page.goto('about:blank');
  visitor.errors.length = own.length = 0;

  const administrator = await Visitor.signIn(browser, node);
  await administrator.open('default/branding');
  await administrator.page.frameLocator('iframe').getByText('Sign in').first().waitFor();
  assert.match(await administrator.page.getByLabel('Stylesheet URL').inputValue(), /look\.css$/);
  assert.match(await administrator.page.getByRole('link', { name: 'Open sign-in page' }).getAttribute('href'), /\/ui\/sign-in/);
  await administrator.check('the branding');
  assert.deepEqual(own, []);
  await administrator.context.close();
});

test('the three looks of the guide are short and accessible', async () => {
  assert.equal(Object.keys(LOOKS).length, 3);
  for (const [name, css] of Object.entries(LOOKS)) {
    assert.ok(css.trim().split('\n').length <= 40, name);
    await useStylesheet(css);
    for (const path of ['sign-in', 'sign-in?login_hint=ada@example.com', 'account']) {
      await open(path);
      for (const [colorScheme, viewport] of [['light', DESKTOP], ['dark', PHONE]]) {
        await page.emulateMedia({ colorScheme });
        await page.setViewportSize(viewport);
        await visitor.check(`${name}: ${path}, ${colorScheme}`);
      }
    }
  }
});
