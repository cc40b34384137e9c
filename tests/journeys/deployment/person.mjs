/**
 * The people of a journey, in one Chromium.
 * `SCREENSHOTS` names a directory that receives two pictures of each step: of a desktop, and of a phone.
 */
import assert from 'node:assert/strict';
import { join } from 'node:path';

import { password } from '../../../sdk/typescript/test/support/node.js';
import * as deployment from './index.mjs';

const { SCREENSHOTS } = process.env;
const SCREENS = { phone: { width: 375, height: 700 }, desktop: { width: 1100, height: 620 } };

/** The IP address of each company's office. Colleagues share it, and so its rate limits. */
export const OFFICES = { northwind: '127.0.2.1', acme: '127.0.2.2', contoso: '127.0.2.3', fabrikam: '127.0.2.4' };

export const browser = await deployment.launchBrowser();
let pictures = 0;

/** A person with a browser profile of their own. */
export class Person {
  clicks = 0;

  static async create(context, name, domain) {
    const page = await deployment.newPage(context, browser, OFFICES[domain.toLowerCase()]);
    return Person.at(page, name, `${name.replace(' ', '.')}@${domain}.example`.toLowerCase());
  }

  static async at(page, name, email) {
    await page.setViewportSize(SCREENS.desktop);
    await page.emulateMedia({ reducedMotion: 'reduce' });
    const [firstName, lastName] = name.split(' ');
    return Object.assign(new Person(), { page, firstName, lastName, email });
  }

  async click(role, name, within = this.page) {
    this.clicks += 1;
    await within.getByRole(role, { name }).first().click();
  }

  async countClicks(steps) {
    const before = this.clicks;
    await steps();
    return this.clicks - before;
  }

  async fill(fields) {
    for (const [name, value] of Object.entries(fields)) await this.page.locator(`:is(input, textarea)[name=${name}]`).fill(value);
  }

  async statusOf(url) {
    return (await this.page.goto(url)).status();
  }

  item(text) {
    return this.page.getByRole('listitem').filter({ hasText: text });
  }

  /** Waits for a heading, and checks that its page fits each screen. */
  async sees(heading) {
    await this.page.getByRole('heading', { name: heading }).first().waitFor();
    await this.#checkScreens(heading);
  }

  /** Waits for a visible text, and checks that its page fits each screen. */
  async reads(text) {
    await this.page.getByText(text).filter({ visible: true }).first().waitFor();
    await this.#checkScreens(text);
  }

  async #checkScreens(title) {
    const { page } = this;
    await page.waitForLoadState();
    for (const element of await page.locator('janua-user-button').all()) await element.getByRole('button').waitFor();
    const file = `${String(++pictures).padStart(2, '0')}-${this.firstName}-${title}`.replace(/\W+/g, '-');
    for (const [screen, size] of Object.entries(SCREENS)) {
      await page.setViewportSize(size);
      assert.ok((await page.evaluate(() => document.documentElement.scrollWidth)) <= size.width, `${file} is too wide`);
      if (SCREENSHOTS) await page.screenshot({ path: join(SCREENSHOTS, `${file}-${screen}.png`), fullPage: true });
    }
  }

  /** Waits until an application shows this person as signed in to an organization. */
  async isIn(url, organization) {
    for (const name of [`Organization: ${organization}`, `Account: ${this.firstName} ${this.lastName}`]) {
      await this.page.getByRole('button', { name }).waitFor();
    }
    const { origin, search } = new URL(this.page.url());
    assert.deepEqual([origin, search], [url, '']);
  }

  async signIn(guardedUrl, password) {
    await this.page.goto(guardedUrl);
    await this.fill({ email: this.email });
    await this.click('button', /^Continue$/);
    await this.page.getByLabel('Password', { exact: true }).fill(password);
    await this.click('button', /^Sign in$/);
  }

  async openMail(path) {
    await this.page.goto(await deployment.waitForLink(this.email, path));
  }

  /** Registers by an invitation. Accepting it is the only click until the application. */
  async arrive(url, organization) {
    await this.openMail('/invitation');
    await this.fill({ firstName: this.firstName, lastName: this.lastName, password });
    await this.sees(organization);
    await this.click('button', 'Create account');
    await this.isIn(url, organization);
    assert.equal(this.clicks, 1);
  }

  /** Creates an organization on the hosted page, and returns to the application. */
  async createOrganization(url, name) {
    await this.fill({ name });
    await this.sees('Organizations');
    await this.click('button', 'Create organization');
    await this.sees(name);
    await this.click('button', /^Back to/);
    await this.isIn(url, name);
  }

  async addProject(name) {
    await this.fill({ name });
    await this.click('button', 'Add project');
    await this.item(name).waitFor();
  }
}
