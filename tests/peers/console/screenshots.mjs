/**
 * Takes the screenshots in `docs/images`. With a directory as its argument, it saves every page there instead: light
 * and dark, at 1280 and 390 px.
 */

import { execFileSync } from 'node:child_process';
import { join } from 'node:path';

import { DESKTOP, launch, PHONE, Visitor } from './browser.mjs';
import { allPages, createBackup, seed } from './seed.mjs';
import { Node } from './server.mjs';
import { ROOT } from './texts.mjs';

const [node] = await Node.cluster({ 'cluster.shards': 16 });
const browser = await launch();
const data = await seed(node, 'acme');
await createBackup(node);
const visitor = await Visitor.signIn(browser, node);
// The font of the system differs between machines.
await visitor.page.evaluate(() => (document.body.style.fontFamily = '"Liberation Sans", Arial, sans-serif'));

async function save(path, name, { colorScheme = 'light', viewport = DESKTOP, fullPage = false } = {}) {
  await visitor.page.emulateMedia({ colorScheme });
  await visitor.page.setViewportSize(viewport);
  await visitor.open(`${data.tenant.id}/${name}`);
  await visitor.page.screenshot({ path, fullPage });
}

const directory = process.argv[2];
if (directory) {
  for (const name of allPages(data)) {
    for (const colorScheme of ['light', 'dark']) {
      for (const viewport of [DESKTOP, PHONE]) {
        const file = `${name.replace(/_\w+/g, '').replace(/\W/g, '-')}-${colorScheme}-${viewport.width}.png`;
        await save(join(directory, file), name, { colorScheme, viewport, fullPage: true });
      }
    }
  }
} else {
  const image = (name) => join(ROOT, `docs/images/console-${name}.png`);
  await save(image('overview'), 'overview');
  await save(image('users'), 'users');
  await save(image('user'), `users/${data.user.id}`);
  await save(image('cluster'), 'cluster', { colorScheme: 'dark' });
  const signIn = join(ROOT, 'docs/images/sign-in.png');
  const page = await browser.newPage({ viewport: { width: 1120, height: 700 } });
  await page.goto(`${node.url}/ui/sign-in?tenant=${data.tenant.id}`);
  await page.evaluate(() => (document.body.style.fontFamily = '"Liberation Sans", Arial, sans-serif'));
  await page.screenshot({ path: signIn });
  // 256 colours need a third of the bytes.
  const images = ['overview', 'users', 'user', 'cluster'].map(image);
  execFileSync('pngquant', ['--force', '--nofs', '--ext', '.png', signIn, ...images]);
}
await browser.close();
