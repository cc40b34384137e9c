/** The console while nodes fail. */

import assert from 'node:assert/strict';
import test from 'node:test';

import { launch, Visitor } from './browser.mjs';
import { freePort, Node, until } from './server.mjs';

const WITHIN_5_SECONDS = { timeout: 5000 };
const BANNER = 'The cluster has no quorum. Unreachable: node-2 and node-3.';

test('the console shows one lost node, names two, and recovers without a reload', async (context) => {
  const [first, second, third] = await Node.cluster();
  const browser = await launch();
  context.after(() => browser.close());
  const visitor = await Visitor.signIn(browser, first);
  const { page } = visitor;
  await visitor.open('default/cluster');
  await visitor.see('Healthy: tolerates 1 failure');
  await visitor.see('No backups are scheduled');
  await page.locator('li code', { hasText: 'janua cluster secret' }).waitFor();
  await visitor.check('healthy');
  page.on('load', () => assert.fail('the page has reloaded'));

  third.kill();
  await page
    .getByRole('row', { name: /node-3/ })
    .first()
    .getByText('Unreachable')
    .waitFor(WITHIN_5_SECONDS);
  await visitor.see('Degraded: tolerates no failure');
  await visitor.check('degraded');

  second.kill();
  await visitor.see(BANNER, WITHIN_5_SECONDS);
  const guide = new URL(await page.getByRole('link', { name: 'Recovery guide' }).getAttribute('href'), page.url());
  assert.equal(guide.hash, '#recovery-from-a-lost-quorum');
  assert.match(await (await fetch(guide)).text(), /<h2 id="recovery-from-a-lost-quorum">/);
  await visitor.see('janua cluster recover');
  await visitor.see('The data below was loaded');
  assert.equal(await visitor.button('Rebalance').isDisabled(), true);
  await visitor.check('unavailable', /status of 503/);

  const stranger = await Visitor.create(browser, first);
  for (const address of ['/console/', '/console/sign-in']) {
    await stranger.page.goto(first.url + address);
    await stranger.see(BANNER, WITHIN_5_SECONDS);
    await stranger.check(address, /status of (401|503)/);
  }
  await stranger.context.close();

  second.run();
  third.run();
  await visitor.see('Healthy: tolerates 1 failure', { timeout: 60_000 });
  assert.equal(await page.getByText(BANNER).count(), 0);
  assert.equal(await visitor.button('Rebalance').isDisabled(), false);
});

test('the removal of one of two nodes needs a second confirmation', async (context) => {
  const first = await Node.start();
  const joining = { 'cluster.join': first.settings['cluster.listen'], 'http.public_url': first.url };
  await Node.start({ ...joining, 'node.name': 'node-2' });
  const states = async () => (await first.api('GET /admin/cluster')).nodes.map(({ state }) => state).join();
  await until('both nodes are members', async () => (await states()) === 'member,member');
  const browser = await launch();
  context.after(() => browser.close());
  const visitor = await Visitor.signIn(browser, first);
  const { dialog } = visitor;
  await visitor.open('default/cluster');

  await visitor.button('Remove', visitor.row('node-2')).click();
  await visitor.button('Remove', dialog).click();
  await visitor.see('Fewer than two other working nodes would remain.');
  await visitor.check('forced removal', /status of 400/);
  assert.equal(await states(), 'member,member');

  await visitor.fill(dialog, { 'to confirm': 'node-2' });
  await visitor.button('Remove anyway', dialog).click();
  await until('the node has left', async () => (await states()) === 'member');
});

test('the console shows a failed certificate, and renews it', async (context) => {
  const port = await freePort();
  const node = await Node.start({
    'acme.enabled': true,
    'acme.directory': 'https://127.0.0.1:1/directory',
    'http.public_url': 'https://id.example.com',
    'http.admin_listen': `127.0.0.1:${port}`,
    'http.admin_url': `http://localhost:${port}`,
  }, { url: `http://localhost:${port}` });
  const browser = await launch();
  context.after(() => browser.close());
  const visitor = await Visitor.signIn(browser, node);
  await visitor.open('default/cluster');
  await visitor.see('the certificate of id.example.com has failed');
  await visitor.see('no answer from 127.0.0.1');
  await visitor.check('failed certificate');
  await visitor.button('Renew').click();
  await visitor.button('Renew', visitor.dialog).click();
  await visitor.see('Certificate requested.');
});
