/** A user uploads a photo and a logo on the hosted pages. The application and the console show them. */

import assert from 'node:assert/strict';
import { spawn } from 'node:child_process';
import { cpSync, mkdirSync, symlinkSync } from 'node:fs';
import { join } from 'node:path';
import test, { after } from 'node:test';

import { launch, PHONE, Visitor } from './browser.mjs';
import { freePort, Node, PASSWORD, until } from './server.mjs';
import { ROOT } from './texts.mjs';

const LOCATION = 'GPS 52.3676 N 4.9041 E';

const node = await Node.start();
const browser = await launch();
after(() => browser.close());
const api = (operation, body) => node.api(operation, body, { 'X-Tenant-ID': 'default' });

/** Starts the example for Express, and returns its origin. */
async function startApplication() {
  const port = await freePort();
  const origin = `http://localhost:${port}`;
  const { secretKey } = await api('POST /clients', { name: 'Shop', sdk: { origin } });
  const cwd = join(node.directory, 'example');
  cpSync(join(ROOT, 'sdk/typescript/examples/express'), cwd, { recursive: true });
  mkdirSync(join(cwd, 'node_modules/@janua'), { recursive: true });
  symlinkSync(join(ROOT, 'sdk/typescript'), join(cwd, 'node_modules/@janua/sdk'));
  symlinkSync(join(ROOT, 'target/peers/frameworks/node_modules'), join(node.directory, 'node_modules'));
  const variables = { JANUA_URL: node.url, JANUA_APP_KEY: secretKey, JANUA_APP_URL: origin };
  const env = { ...variables, JANUA_COOKIE_SECRET: 'c'.repeat(43), PATH: process.env.PATH, PORT: port };
  const example = spawn('node', ['server.js'], { cwd, env, stdio: 'inherit' });
  after(() => example.kill());
  await until('the example runs', () => fetch(origin));
  return origin;
}

/** Returns a JPEG as a phone stores it: on its side, with a location. Upright, its top is red and its bottom blue. */
async function takePhoto(page) {
  const text = await page.evaluate(() => {
    const canvas = Object.assign(document.createElement('canvas'), { width: 4000, height: 3000 });
    const pixels = new ImageData(4000, 3000);
    const words = new Uint32Array(pixels.data.buffer);
    const noise = (mask) => (Math.random() * 2 ** 24) & mask;
    // Grain makes the file large. Patches survive the shrinking, as the details of a real photo do.
    const patches = Array.from({ length: 63 * 47 }, () => noise(0x404040));
    for (let at = 0; at < words.length; at++) {
      const [x, y] = [at % 4000, Math.floor(at / 4000)];
      words[at] = (x < 2000 ? 0xff00_0080 : 0xff80_0000) | patches[(y >> 6) * 63 + (x >> 6)] | noise(0x3f3f3f);
    }
    canvas.getContext('2d').putImageData(pixels, 0, 0);
    return canvas.toDataURL('image/jpeg', 0.97).split(',')[1];
  });
  const jpeg = Buffer.from(text, 'base64');
  const orientation = Buffer.from('4d4d002a00000008' + '0001' + '011200030000000100060000' + '00000000', 'hex');
  const exif = Buffer.concat([Buffer.from('Exif\0\0'), orientation, Buffer.from(LOCATION)]);
  return Buffer.concat([Buffer.from([0xff, 0xd8, 0xff, 0xe1, 0, exif.length + 2]), exif, jpeg.subarray(2)]);
}

async function upload(page, buffer) {
  const click = page.getByRole('button', { name: 'Upload image' }).click();
  const [chooser] = await Promise.all([page.waitForEvent('filechooser'), click]);
  await chooser.setFiles({ name: 'photo.jpg', mimeType: 'image/jpeg', buffer });
}

const isLoaded = (image) => until('the image is loaded', () => image.first().evaluate((one) => one.naturalWidth > 0));

test('a photo becomes an upright avatar without its location', async () => {
  await api('PATCH /tenant', { settings: { branding: { primaryColor: '#0b6e4f' } } });
  const ada = await api('POST /users', { email: 'ada@example.com', password: PASSWORD, emailVerified: true });
  const { id } = await api('POST /organizations', { name: 'Noord B.V.', ownerId: ada.id });
  const origin = await startApplication();
  const visitor = await Visitor.create(browser, node, { viewport: PHONE, colorScheme: 'dark' });
  const { page } = visitor;
  const photo = await takePhoto(page);
  assert.ok(photo.length > 8_000_000, `${photo.length}`);

  await page.goto(`${node.url}/ui/sign-in`);
  await page.locator('[name=email]').fill(ada.email);
  await page.locator('[name=password]').fill(PASSWORD);
  await page.locator('[name=password]').press('Enter');
  await page.waitForURL('**/ui/account*');
  await page.goto(`${node.url}/ui/profile`);
  await upload(page, Buffer.from('<html>'));
  await visitor.see('cannot be read as an image');
  await visitor.check('a file that is no image');
  await upload(page, photo);
  const avatar = page.locator('.picture img');
  await isLoaded(avatar);
  const corners = await avatar.evaluate((image) => {
    const pen = new OffscreenCanvas(2, 2).getContext('2d');
    pen.drawImage(image, 0, 0, 2, 2);
    const { data } = pen.getImageData(0, 0, 2, 2);
    return [0, 4, 8, 12].map((at) => (data[at] > data[at + 2] ? 'red' : 'blue'));
  });
  assert.deepEqual(corners, ['red', 'red', 'blue', 'blue']);
  await page.locator('.links summary').click();
  await visitor.check('the profile with the menu of languages');
  const url = (await api(`GET /users/${ada.id}`)).avatar;
  const stored = Buffer.from(await (await fetch(url)).arrayBuffer());
  assert.ok(stored.length > 16_384, `${stored.length} bytes would fit into any field of a form`);
  assert.ok(!stored.includes(LOCATION) && !/exif/i.test(stored.toString('latin1')));

  await page.goto(`${node.url}/ui/organization/settings?organization=${id}`);
  await upload(page, photo);
  await isLoaded(page.locator('.picture img'));
  await visitor.check('the settings with a logo');

  await page.goto(origin);
  const signIn = page.getByRole('button', { name: 'Sign in' });
  assert.equal(await signIn.evaluate((button) => getComputedStyle(button).backgroundColor), 'rgb(11, 110, 79)');
  await signIn.click();
  await page.getByRole('button', { name: 'Continue as' }).click();
  await isLoaded(page.locator('janua-user-button button img'));
  await isLoaded(page.locator('janua-organization-switcher button img'));
  assert.equal((await page.evaluate(async () => (await fetch('/me')).json())).avatar, url);

  const administrator = await Visitor.signIn(browser, node);
  for (const route of ['users', `users/${ada.id}`, 'organizations', `organizations/${id}`]) {
    await administrator.open(`default/${route}`);
    await isLoaded(administrator.page.locator('main .avatar img'));
  }

  // The picture of another server is not loaded, even if its path is that of an upload.
  await api(`PUT /organizations/${id}`, { logo: `https://tracker.example${new URL(url).pathname}` });
  await api(`DELETE /users/${ada.id}/avatar`);
  const { user, organization } = await page.evaluate(async () => (await fetch('/auth/session')).json());
  assert.equal(user.avatar, undefined, 'the elements do not wait for the next check');
  assert.deepEqual(Object.keys(organization), ['id', 'name', 'slug']);
});
