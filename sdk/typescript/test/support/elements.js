/** A visit that uses the three custom elements of an example, by keyboard. */
import assert from 'node:assert/strict';
import { createHash } from 'node:crypto';
import { readFile } from 'node:fs/promises';
import { join } from 'node:path';

import { baseUrl, password } from './node.js';

const AXE = await readFile('../../target/peers/axe/node_modules/axe-core/axe.min.js', 'utf8');

/** A directory that receives a picture of each checked state. */
const { SCREENSHOTS } = process.env;

const MARKUP = '<img src=x> & Sons';

/** Returns a policy that allows only files of the origin, and the inline code of the page itself. */
function policyOf(name, html) {
  const hashes = (tag) =>
    [...html.matchAll(new RegExp(`<${tag}[^>]*>(.*?)</${tag}>`, 'gs'))]
      .map(([, code]) => `'sha256-${createHash('sha256').update(code).digest('base64')}'`)
      .join(' ');
  return [
    "default-src 'none'; base-uri 'none'; form-action 'none'; img-src 'self'",
    `script-src 'self' ${hashes('script')}; style-src 'self' ${hashes('style')}`,
    `connect-src ${name === 'react' ? baseUrl : "'self'"}`,
    // Next.js loads its own scripts without Trusted Types.
    name === 'nextjs' ? '' : "require-trusted-types-for 'script'; trusted-types 'none'",
  ].join(';');
}

/** Runs the visit in a page. `server` is a client with the tenant's secret key. */
export async function useElements(page, name, url, server) {
  const faults = [];
  page.on('pageerror', (error) => faults.push(error.message));
  await page.exposeFunction('report', (fault) => faults.push(fault));
  await page.addInitScript(() => addEventListener('securitypolicyviolation', (one) => report(one.violatedDirective)));
  await page.route(`${url}/`, async (route) => {
    // A server may close an idle connection at the moment of its next use. A browser then repeats the request too.
    const response = await route.fetch({ maxRetries: 2 });
    const headers = { ...response.headers(), 'content-security-policy': policyOf(name, await response.text()) };
    await route.fulfill({ response, headers });
  });
  // Chromium treats a page from a route as public.
  await page.context().grantPermissions(['local-network-access']);
  await page.emulateMedia({ reducedMotion: 'reduce' });
  await page.setViewportSize({ width: 800, height: 420 });

  const check = async (state) => {
    await page.evaluate(`window.axe ?? (() => { ${AXE} })(); 0`);
    for (const colorScheme of ['dark', 'light']) {
      await page.emulateMedia({ colorScheme });
      const { violations } = await page.evaluate(() => axe.run({ preload: false, resultTypes: ['violations'] }));
      const findings = violations.flatMap(({ id, nodes }) => nodes.map(({ html }) => `${id}: ${html}`));
      assert.deepEqual(findings, [], `${state}, ${colorScheme}`);
      if (SCREENSHOTS) await page.screenshot({ path: join(SCREENSHOTS, `${name}-${state}-${colorScheme}.png`) });
    }
  };
  const button = (name) => page.getByRole('button', { name, exact: true });
  const item = (name) => page.getByRole('menuitem', { name, exact: true });
  /** Presses keys, and checks the label of the element that then has the focus. */
  const press = async (keys, expected) => {
    for (const key of keys.split(' ')) await page.keyboard.press(key);
    if (!expected) return;
    const focused = await page.evaluate(() => {
      const one = document.activeElement.shadowRoot?.activeElement ?? document.activeElement;
      return one.ariaLabel ?? one.lastChild.textContent;
    });
    assert.equal(focused, expected);
  };
  const billing = page.getByRole('link', { name: 'Billing' });
  const email = `ada@${name}.example`;
  const names = { firstName: 'Ada', lastName: 'Lovelace' };
  const user = await server.users.create({ email, emailVerified: true, password, ...names });

  await page.goto(`${url}/`);
  await button('Sign in').waitFor();
  await check('signed-out');
  await press('Tab Tab', 'Sign in');
  await press('Enter');
  await page.locator('[name=email]').fill(email);
  await page.locator('[name=password]').fill(password);
  await press('Enter');

  await button('No organization').waitFor();
  assert.deepEqual([page.url(), await billing.isVisible()], [`${url}/`, false]);
  await button('No organization').focus();
  await press('Enter', 'Create organization');
  await press('Enter');
  await page.locator('[name=name]').fill('Acme');
  await press('Enter');
  await page.waitForURL(/done=created/);
  await page.getByRole('button', { name: /^Back to/ }).click();
  await page.waitForURL(`${url}/`);
  // The new owner has the organization and its permissions at once.
  await button('Organization: Acme').waitFor();
  await billing.waitFor();

  // Two clicks lead to the form, which links back to the page that a router has opened.
  await page.evaluate(() => history.pushState(null, '', '/?tab=team'));
  await button('Organization: Acme').click();
  await item('Manage organization').waitFor();
  await item('Invite members').click();
  await page.locator('#invite:target [name=email]').waitFor();
  await page.locator(`a[href="${url}/?tab=team"]`).first().waitFor();

  for (const name of ['Initech', 'Hooli']) {
    await server.organizations.invites.create((await server.organizations.create({ name })).id, { email });
  }
  for (const name of ['Globex', MARKUP]) {
    const { id } = await server.organizations.create({ name });
    await server.organizations.members.add(id, { userId: user.id, role: 'member' });
  }
  const calls = [];
  page.on('request', (request) => {
    const isCall = request.resourceType() === 'fetch' && request.url().startsWith(baseUrl);
    if (isCall) calls.push(new URL(request.url()).pathname);
  });
  await page.goto(`${url}/`);
  await billing.waitFor();
  // Without a middleware, the browser makes the one call itself. The others serve the colour, the clock and `watchSession`.
  const others = ['/auth/tenant', '/health/live', '/sessions/current/stream'];
  const checks = calls.filter((path) => !others.includes(path));
  assert.deepEqual(checks, name === 'react' ? ['/sessions/current'] : []);
  await press('Tab Tab Tab', 'Organization: Acme');
  await press('ArrowUp', 'Create organization');
  await press('ArrowDown ArrowDown', MARKUP);
  await check('organizations');
  await press('Escape', 'Organization: Acme');
  await press('Space ArrowDown ArrowDown', 'Globex');
  await press('Tab', 'Account: Ada Lovelace');
  assert.equal(await page.getByRole('menu').count(), 0);
  await press('Shift+Tab ArrowDown ArrowDown ArrowDown Enter');
  await button('Organization: Globex').waitFor();
  assert.equal(await billing.isVisible(), false);

  const switcher = page.locator('janua-organization-switcher');
  await switcher.evaluate((one) => one.setAttribute('label-create-organization', '<b>Neues Team'));
  await page.evaluate(() => (document.documentElement.lang = 'de-AT'));
  await button('Organisation: Globex').click();
  // A plain member neither manages nor invites.
  assert.deepEqual(await page.getByRole('menuitem').allTextContents(), ['Einladungen2', '<b>Neues Team']);
  await item('Einladungen 2').click();
  await page.getByRole('list', { name: 'Einladungen' }).getByText('Hooli').waitFor();
  await page.goto(`${url}/`);

  const account = button('Account: Ada Lovelace');
  assert.equal(await account.locator('.initials').getAttribute('data-letters'), 'AL');
  for (const isOpen of [true, false, true]) {
    await account.click();
    assert.equal(await account.getAttribute('aria-expanded'), String(isOpen));
  }
  await check('account');
  await press('Home', 'Manage account');
  assert.match(await item('Manage account').getAttribute('href'), /\/ui\/account\?/);
  await press('ArrowDown Space');
  await button('Sign in').waitFor();
  assert.deepEqual((await server.users.sessions(user.id)).sessions, []);
  assert.deepEqual(faults, []);
}
