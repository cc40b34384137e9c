/** A newcomer's way from an empty directory to the first user, without a terminal. */

import assert from 'node:assert/strict';
import test from 'node:test';

import { launch, Visitor } from './browser.mjs';
import { Node, PASSWORD, serve, until } from './server.mjs';

const MAX_STEPS = 12;

async function signUp(page, email) {
  await page.locator('a[href*="/ui/sign-up"]').click();
  await page.locator('[name=email]').fill(email);
  await page.locator('[name=password]').fill(PASSWORD);
  await page.locator('[name=password]').press('Enter');
}

test('a newcomer reaches a working login in at most 12 forms or clicks', async (context) => {
  const node = await Node.start({}, { isShipped: true });
  const browser = await launch();
  context.after(() => browser.close());
  let pasted = '';
  const application = await serve((_, response) =>
    response.setHeader('Content-Type', 'text/html').end(`<body>${pasted}`),
  );
  const visitor = await Visitor.create(browser, node);
  const { page, dialog } = visitor;
  let steps = 0;
  const click = (locator) => (steps++, locator.click());

  const link = await until('the start prints a link', () => node.output.match(/http[^\s"]+\/console\/setup[^\s"]+/)[0]);
  await page.goto(link);
  await page.locator('#name').fill('Olivia Park');
  await page.locator('#email').fill('olivia@example.com');
  await click(page.getByRole('button', { name: 'passkey' }));

  await click(visitor.button('Connect application'));
  await click(visitor.button('HTML'));
  await page.getByLabel('Application URL').fill(`${application}/`);
  await click(visitor.button('Connect'));
  await click(visitor.button('Copy code'));
  await visitor.see('Copied');
  pasted = await page.evaluate(() => navigator.clipboard.readText());
  await click(visitor.button('Done'));

  const user = await browser.newPage();
  await user.goto(application);
  await user.getByRole('link', { name: 'Sign in' }).click();
  await signUp(user, 'ada@example.com');
  await user.getByText('Signed in as ada@example.com').waitFor();

  // The same user signs in to an application with OpenID Connect.
  await click(page.getByRole('link', { name: 'Applications', exact: true }).first());
  await visitor.see(application);
  await click(visitor.button('Connect application'));
  await click(visitor.button('Web application'));
  await dialog.getByLabel('Name', { exact: true }).fill('Wiki');
  await dialog.getByLabel('Redirect URIs').fill(`${application}/callback`);
  await click(visitor.button('Connect'));
  await visitor.see('It is shown only once.');
  const [issuer, clientId, secret] = await dialog.locator('.copy code').allTextContents();
  await click(visitor.button('Done'));
  await page.getByRole('heading', { name: 'Wiki' }).waitFor();

  // The application asks for a verified address, and the outbox stands in for the user's mailbox.
  await click(page.getByRole('link', { name: 'Email', exact: true }));
  const verification = await page
    .getByRole('row', { name: /ada@example.com/ })
    .getByRole('link')
    .getAttribute('href');
  await user.goto(verification);
  await user.locator('main button').first().click();
  await user.locator('main form').waitFor({ state: 'detached' });

  pasted = '';
  const request = { client_id: clientId, redirect_uri: `${application}/callback` };
  await user.goto(
    `${issuer}/oauth/authorize?${new URLSearchParams({ ...request, response_type: 'code', scope: 'openid' })}`,
  );
  await user.waitForURL(`${application}/callback?*`);
  const code = new URL(user.url()).searchParams.get('code');
  const body = new URLSearchParams({ ...request, grant_type: 'authorization_code', code, client_secret: secret });
  const tokens = await (await fetch(`${issuer}/oauth/token`, { method: 'POST', body })).json();
  assert.ok(tokens.id_token, JSON.stringify(tokens));
  assert.ok(steps <= MAX_STEPS, `${steps} steps`);

  await page.getByRole('link', { name: 'Users', exact: true }).click();
  await visitor.see('ada@example.com');
  await visitor.open(`default/applications/${clientId}/grants`);
  await visitor.see('ada@example.com');
  await visitor.check('grants');

  // The one scope of the endpoint shows the whole list.
  const headers = { Authorization: `Bearer ${node.output.match(/jop_\S+/)[0]}`, 'X-Tenant-ID': 'default' };
  const { key } = await node.api(
    'POST /api-keys',
    { name: 'Clients', type: 'secret', scopes: ['clients:read'] },
    headers,
  );
  const listed = await (await node.send(`GET /clients/${clientId}/grants`, undefined, { 'X-API-Key': key })).text();
  assert.match(listed, /ada@example.com/);
});
