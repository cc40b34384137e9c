/** The server and the browser of one screenshot. Each screenshot has its own server, so none depends on another. */

import { DESKTOP, Visitor } from './browser.mjs';
import { Node, startDevServer } from './server.mjs';

const PROFILE = { deviceScaleFactor: 1.5, locale: 'en-US', timezoneId: 'UTC' };
/** The content is about as wide as the text of a guide, and no dialog scrolls. */
const TALL = { width: 1100, height: 1800 };
/** All dialogs get the same width, so that a guide shows them at the same scale. */
const DIALOG_WIDTH = 800;
const MARGIN = 20;

/** The font of the system differs between machines. */
const STYLE = `
  body { font-family: "Liberation Sans", sans-serif !important; }
  dialog::backdrop { background: #e9ebf0 !important; }
  dialog.card { box-shadow: 0 1px 4px #0002 !important; }`;

export class Scene {
  /** The URL of Janua in the picture. It replaces the URL with the random port. */
  publicUrl = 'http://localhost:3000';
  nodes = [];

  constructor(browser) {
    this.browser = browser;
  }

  get page() {
    return this.visitor.page;
  }

  get dialog() {
    return this.visitor.dialog;
  }

  /** Starts a node or a cluster of three, and signs in as an operator. */
  async start({ isCluster = false, settings } = {}) {
    this.nodes = isCluster ? await Node.cluster(settings) : [await Node.start(settings)];
    [this.node] = this.nodes;
    this.url = this.node.url;
    this.visitor = await Visitor.signIn(this.browser, this.node, undefined, { ...PROFILE, viewport: TALL });
  }

  /** Starts a development server, and opens its printed link. */
  async startDevServer() {
    const { consoleUrl } = await startDevServer();
    this.url = new URL(consoleUrl).origin;
    await this.visit(consoleUrl, DESKTOP);
    await this.page.locator('.shell').waitFor();
  }

  /** Opens a URL in a new browser profile. */
  async visit(url, viewport) {
    await this.visitor?.context.close();
    this.visitor = await Visitor.create(this.browser, this.node, { ...PROFILE, viewport });
    await this.page.goto(url);
  }

  async close() {
    await this.visitor?.context.close();
    for (const node of this.nodes) node.kill();
  }

  /** Sends a request as the operator, in the tenant `default`. */
  api(operation, body) {
    return this.node.api(operation, body, { 'X-Tenant-ID': 'default' });
  }

  /** Opens a page of the tenant `default`, and clicks the buttons. */
  async open(route, ...buttons) {
    await this.visitor.open(`default/${route}`);
    for (const button of buttons) await this.click(button);
  }

  async click(button, scope) {
    await this.visitor.button(button, scope).click();
    await this.visitor.settle();
  }

  /** Fills fields by their labels: those of the open dialog, or else those of the page. */
  async fill(values) {
    await this.visitor.fill((await this.dialog.count()) ? this.dialog : this.page, values);
  }

  /** Takes a picture of the whole window. */
  async shootWindow(viewport = DESKTOP) {
    await this.page.setViewportSize(viewport);
    await this.#prepare();
    return this.page.screenshot();
  }

  /** Takes a picture of the open dialog, down to the element `last`. */
  async shootDialog(last = this.dialog) {
    await this.#prepare();
    const [{ x, y, width }, end] = [await this.dialog.boundingBox(), await last.boundingBox()];
    const left = x + (width - DIALOG_WIDTH) / 2;
    return this.#crop(left, y - MARGIN, DIALOG_WIDTH, end.y + end.height + MARGIN);
  }

  /** Takes a picture of the page without the navigation, from its title down to the element `last`. */
  async shootPage(last = this.page.locator('main .card').last()) {
    await this.#prepare();
    const [{ x, y, width }, end] = [await this.page.locator('main').boundingBox(), await last.boundingBox()];
    return this.#crop(x, y, width, end.y + end.height + MARGIN * 0.75);
  }

  /** Takes a picture of one card of the page. */
  async shootCard(title) {
    await this.#prepare();
    const { x, y, width, height } = await this.visitor.card(title).boundingBox();
    const gap = MARGIN * 0.75;
    return this.#crop(x - gap, y - gap, width + 2 * gap, y + height + gap);
  }

  #crop(x, y, width, bottom) {
    return this.page.screenshot({ clip: { x, y, width, height: bottom - y } });
  }

  /** Removes the focus, the pointer, secrets and random ports. */
  async #prepare() {
    await this.visitor.settle();
    await this.page.mouse.move(0, 0);
    const replacements = [
      [this.url, this.publicUrl],
      [new URL(this.url).host, new URL(this.publicUrl).host],
      ...this.nodes.map(({ settings }, index) => [settings['http.listen'], `10.0.0.${index + 1}:3000`]),
    ];
    await this.page.evaluate(
      ({ style, replacements }) => {
        const sheet = new CSSStyleSheet();
        sheet.replaceSync(style);
        document.adoptedStyleSheets = [sheet];
        for (const { contentDocument } of document.querySelectorAll('iframe')) {
          contentDocument.body.style.fontFamily = getComputedStyle(document.body).fontFamily;
        }
        document.activeElement.blur();

        function mask(text) {
          for (const [actual, shown] of replacements) text = text.replaceAll(actual, shown);
          return text.replace(/(\bj[a-z]{2}_(?:\d+_)?|whsec_|COOKIE_SECRET=)[\w+/=-]{16,}/g, '$1…');
        }
        const texts = document.createTreeWalker(document.body, NodeFilter.SHOW_TEXT);
        while (texts.nextNode()) texts.currentNode.data = mask(texts.currentNode.data);
        for (const field of document.querySelectorAll('input:not([type=file]), textarea')) {
          field.value = mask(field.value);
          field.spellcheck = false;
        }
      },
      { style: STYLE, replacements },
    );
  }
}
