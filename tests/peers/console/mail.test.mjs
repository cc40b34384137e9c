/** Email delivery and texts, by clicking only. */

import assert from 'node:assert/strict';
import test, { after } from 'node:test';

import { launch, Visitor } from './browser.mjs';
import { Node, serve, startMailServer, until } from './server.mjs';

const node = await Node.start();
const browser = await launch();
after(() => browser.close());
const visitor = await Visitor.signIn(browser, node);
const { page, dialog } = visitor;

async function submit(button, values) {
  await visitor.button(button).click();
  await visitor.fill(dialog, values);
  await dialog.locator('footer button').last().click();
}

async function sendTest() {
  await dialog.waitFor({ state: 'detached' });
  await submit('Send test email', {});
  await visitor.see('has accepted the email');
  await visitor.button('Done').click();
}

test('set up SMTP and a webhook, and send a test', async (context) => {
  const { port, events } = await startMailServer(context);

  await page.getByRole('link', { name: 'Set up SMTP' }).click();
  await submit('Set up SMTP', {
    Host: '127.0.0.1',
    Encryption: { option: 'None (25)' },
    Port: String(port),
    'Email sender': 'hi@acme.example',
  });
  await sendTest();
  const { sender, to } = await until('the mail arrives', () => events.find(({ event }) => event === 'mail'));
  assert.deepEqual([sender, to], ['hi@acme.example', ['olivia@example.com']]);
  await visitor.see(`smtp://127.0.0.1:${port}?tls=none`);
  await visitor.button('Change SMTP').click();
  assert.equal(await dialog.getByLabel('Port').inputValue(), String(port));
  await page.keyboard.press('Escape');

  let signature;
  const url = await serve((request, response) => {
    signature = request.headers['webhook-signature'];
    response.end();
  });
  await submit('Set up webhook', { URL: url, 'Signing secret': 'whsec_c2VjcmV0' });
  await sendTest();
  assert.match(signature, /^v1,/);
  await visitor.check('delivery');
});

test('a rejected invitation is listed with its status code', async (context) => {
  const { port } = await startMailServer(context, { refusals: 1, refusal: '550 5.1.1 No such user' });
  const api = (operation, body) => node.api(operation, body, { 'X-Tenant-ID': 'default' });
  const mail = { smtpUrl: `smtp://127.0.0.1:${port}?tls=none`, webhookUrl: null, secret: null };
  await api('PATCH /tenant', { settings: { mail } });
  const { id } = await api('POST /organizations', { name: 'Acme' });
  await api(`POST /organizations/${id}/invites`, { email: 'typo@example.com' });
  await until('the mail has failed', async () => (await api(`GET /organizations/${id}/invites`)).invites[0].deliveryError);
  for (const route of [`organizations/${id}/invitations`, 'email/delivery']) {
    await visitor.open(`default/${route}`);
    await visitor.row('typo@example.com').getByText('550').waitFor();
  }
});

test('add a language, and edit a text with its preview', async () => {
  await page.getByRole('link', { name: 'Texts', exact: true }).click();
  await submit('Add language', { 'Language tag': 'nl', Name: 'Nederlands' });
  await visitor.row('language_name').waitFor();
  await page.getByRole('option', { name: 'Nederlands' }).first().waitFor({ state: 'attached' });
  await visitor.row('sign_in_lead').click();
  await page.locator('textarea').fill('verder naar {brand}');
  await page.frameLocator('iframe').getByText('verder naar Janua').waitFor();
  await visitor.button('Save').click();
  await visitor.see('Saved sign_in_lead');
  assert.match(await (await node.send('GET /ui/sign-in?lang=nl')).text(), /verder naar Janua/);
  await visitor.check('texts');
});

test('edit an email in one form, with a preview of the unsaved texts', async () => {
  const saved = async () => (await node.api('GET /tenant/texts/en', undefined, { 'X-Tenant-ID': 'default' })).texts;
  await page.getByRole('link', { name: 'Email', exact: true }).click();
  await page.getByRole('link', { name: 'Templates' }).click();
  await visitor.row('Reset your password for Janua').click();
  const form = page.locator('.details form');
  await visitor.fill(form, { 'Subject line': 'A new password for {brand}', Button: 'Set it' });
  for (const text of ['A new password for Janua', 'Hello Alice', 'Set it'])
    await page.frameLocator('iframe').getByText(text).filter({ visible: true }).first().waitFor();
  assert.deepEqual(await saved(), {});
  await visitor.button('Save').click();
  await visitor.row('A new password for Janua').getByText('Changed').waitFor();
  await visitor.check('templates');

  await visitor.button('Reset Button').click();
  await visitor.button('Save').click();
  await until('the text is reset', async () => !(await saved())['mail.password_reset.button']);
  assert.deepEqual(await saved(), { 'mail.password_reset.subject': 'A new password for {brand}' });
});
