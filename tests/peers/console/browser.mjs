/** An administrator in Chromium. */

import assert from 'node:assert/strict';
import { execSync } from 'node:child_process';

import axe from 'axe-core';
import { chromium } from 'playwright-core';

import { until } from './server.mjs';

export const DESKTOP = { width: 1280, height: 800 };
export const PHONE = { width: 390, height: 844 };

export function launch() {
  return chromium.launch({ executablePath: execSync('command -v chromium-headless-shell || command -v chromium').toString().trim() });
}

export class Visitor {
  /** Errors in the browser's log. */
  errors = [];
  /** Requests to the API, without those that poll. */
  requests = [];
  /** Questions that the console has asked, and the answer to the next ones. */
  questions = [];
  agrees = true;
  #open = new Set();

  /** Opens a browser profile with a virtual authenticator. */
  static async create(browser, node, options) {
    const visitor = new Visitor();
    const permissions = ['clipboard-read', 'clipboard-write'];
    const context = await browser.newContext({ viewport: DESKTOP, reducedMotion: 'reduce', permissions, ...options });
    context.setDefaultTimeout(90_000);
    const page = await context.newPage();
    const devtools = await context.newCDPSession(page);
    await devtools.send('WebAuthn.enable');
    await devtools.send('WebAuthn.addVirtualAuthenticator', {
      options: {
        protocol: 'ctap2',
        transport: 'internal',
        hasResidentKey: true,
        hasUserVerification: true,
        isUserVerified: true,
      },
    });
    page.on(
      'console',
      (message) => message.type() === 'error' && visitor.errors.push(`${message.text()} ${message.location().url}`),
    );
    page.on('dialog', (question) => {
      visitor.questions.push(question.message() || question.type());
      return visitor.agrees ? question.accept() : question.dismiss();
    });
    page.on('pageerror', (error) => visitor.errors.push(error.stack));
    page.on('request', (request) => {
      if (request.resourceType() !== 'fetch' || request.headers()['x-janua-poll']) return;
      visitor.requests.push(request);
      visitor.#open.add(request);
    });
    page.on('requestfinished', (request) => visitor.#open.delete(request));
    page.on('requestfailed', (request) => visitor.#open.delete(request));
    page.on('domcontentloaded', () => visitor.#open.clear());
    return Object.assign(visitor, { context, page, devtools, node });
  }

  /** Creates an administrator, and signs in through the setup link. */
  static async signIn(
    browser,
    node,
    { name = 'Olivia Park', email = 'olivia@example.com', grants = [{ role: 'operator' }] } = {},
    options,
  ) {
    const { link } = await node.api('POST /admin/administrators', { name, email, grants });
    const visitor = await Visitor.create(browser, node, options);
    await visitor.page.goto(link.url);
    await visitor.page.getByRole('button', { name: 'passkey' }).click();
    await visitor.page.locator('.shell').waitFor();
    await visitor.settle();
    return visitor;
  }

  /** Changes the address, as a link does. */
  async go(route) {
    await this.page.evaluate(
      (hash) =>
        new Promise((resolve) => {
          addEventListener('hashchange', () => setTimeout(resolve), { once: true });
          if (location.hash === hash) resolve();
          location.hash = hash;
        }),
      `#/${route}`,
    );
  }

  /** Opens a page, and waits for its data. */
  async open(route) {
    await this.go(route);
    await this.settle();
  }

  async reload() {
    await this.page.reload();
    await this.page.locator('.shell').waitFor();
    await this.settle();
  }

  async settle() {
    await until(
      'the page has loaded',
      async () => (await this.page.locator('.pending').count()) === 0 && this.#open.size === 0,
    );
  }

  button(name, scope = this.page) {
    return scope.getByRole('button', { name, exact: true }).first();
  }

  get dialog() {
    return this.page.getByRole('dialog');
  }

  row(text) {
    return this.page.getByRole('row').filter({ hasText: text }).first();
  }

  card(title) {
    return this.page.locator('section', { has: this.page.getByRole('heading', { name: title, exact: true }) });
  }

  /** Fills fields by their labels. A boolean sets a box or a radio button. */
  async fill(scope, values) {
    for (const [label, value] of Object.entries(values)) {
      const field = scope.getByLabel(label).first();
      if (typeof value === 'boolean') await field.setChecked(value);
      else if (value.option) await field.selectOption({ label: value.option });
      else await field.fill(value);
    }
  }

  /** Runs a step, answers its question with "Cancel", and returns that question. */
  async decline(step) {
    Object.assign(this, { questions: [], agrees: false });
    try {
      await step();
      return await until('the console asks', () => this.questions[0]);
    } finally {
      this.agrees = true;
    }
  }

  /** Waits until the page shows a text. */
  async see(text, options) {
    await this.page.getByText(text).filter({ visible: true }).first().waitFor(options);
  }

  /** Returns the words in tables that continue on another line. A hyphen or a slash ends a word. */
  brokenWords() {
    return this.page.evaluate(() => {
      const broken = [];
      for (const table of document.querySelectorAll('table')) {
        const texts = document.createTreeWalker(table, NodeFilter.SHOW_TEXT);
        while (texts.nextNode()) {
          for (const { 0: word, index } of texts.currentNode.data.matchAll(/[^\s/-]+/g)) {
            const range = new Range();
            range.setStart(texts.currentNode, index);
            range.setEnd(texts.currentNode, index + word.length);
            if (new Set([...range.getClientRects()].map(({ top }) => top)).size > 1) broken.push(word);
          }
        }
      }
      return broken;
    });
  }

  /** Checks accessibility, width and the browser's log. `expected` matches errors that the test has caused. */
  async check(name, expected) {
    if (!(await this.page.evaluate(() => 'axe' in window)))
      await this.devtools.send('Runtime.evaluate', { expression: axe.source });
    const problems = await this.page.evaluate(async () => {
      const { violations } = await axe.run({ iframes: false, preload: false, resultTypes: ['violations'] });
      const isTooWide = document.documentElement.scrollWidth > innerWidth;
      const found = violations.map(({ id, nodes: [first] }) => `${id}: ${first.html} ${first.failureSummary}`);
      return isTooWide ? [...found, 'the page is wider than the window'] : found;
    });
    const errors = this.errors.splice(0).filter((error) => !expected?.test(error));
    assert.ok(problems.length + errors.length === 0, `${name}: ${[...problems, ...errors].join('\n')}`);
  }
}
