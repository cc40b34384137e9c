/** Takes the screenshots that `shots.mjs` lists. `tests/long/screenshots` runs this script, and describes its arguments. */

import { execFileSync } from 'node:child_process';
import { mkdirSync, readdirSync, readFileSync, statSync, writeFileSync } from 'node:fs';
import { join, resolve } from 'node:path';
import { parseArgs } from 'node:util';

import { ROOT } from './texts.mjs';

const DOCS = join(ROOT, 'docs');
const IMAGES = join(DOCS, 'images');
const MAX_BYTES = 3_000_000;

const { values: options, positionals: names } = parseArgs({
  options: { program: { type: 'string' }, output: { type: 'string' }, pages: { type: 'string' }, help: { type: 'boolean' } },
  allowPositionals: true,
});
// `server.mjs` reads the variable when it loads, so the imports follow.
if (options.program) process.env.JANUA_PROGRAM = resolve(options.program);
const { DESKTOP, launch, PHONE, Visitor } = await import('./browser.mjs');
const { Scene } = await import('./scene.mjs');
const { allPages, createBackup, seed } = await import('./seed.mjs');
const { Node } = await import('./server.mjs');
const { SHOTS } = await import('./shots.mjs');

function fail(message) {
  console.error(message);
  process.exitCode = 1;
}

async function renew(browser, name) {
  const scene = new Scene(browser);
  try {
    const picture = await SHOTS[name](scene);
    // A palette needs a third of the bytes.
    const small = execFileSync('pngquant', ['--nofs', '--strip', '--speed', '1', '-'], { input: picture });
    const directory = options.output ?? IMAGES;
    mkdirSync(directory, { recursive: true });
    writeFileSync(join(directory, `${name}.png`), small);
    console.log(`${name}.png: ${Math.round(small.length / 1000)} kB`);
  } catch (error) {
    fail(`${name}.png: ${error.stack}`);
  } finally {
    await scene.close();
  }
}

/** Checks the total size, and that each picture has a shot and a page that shows it. */
function checkImages() {
  const files = readdirSync(IMAGES).filter((file) => file.endsWith('.png'));
  const pages = ['../README.md', ...readdirSync(DOCS, { recursive: true })].filter((file) => file.endsWith('.md'));
  const text = pages.map((page) => readFileSync(join(DOCS, page), 'utf8')).join();
  for (const file of files) {
    if (!SHOTS[file.replace('.png', '')]) fail(`${file} has no entry in shots.mjs`);
    if (!text.includes(`images/${file}`)) fail(`No page shows ${file}`);
  }
  const bytes = files.reduce((sum, file) => sum + statSync(join(IMAGES, file)).size, 0);
  console.log(`${files.length} screenshots have ${(bytes / 1e6).toFixed(2)} MB`);
  if (bytes > MAX_BYTES) fail(`The limit is ${MAX_BYTES / 1e6} MB`);
}

async function saveAllPages(browser, directory) {
  mkdirSync(directory, { recursive: true });
  const [node] = await Node.cluster({ 'cluster.shards': 16 });
  const data = await seed(node, 'acme');
  await createBackup(node);
  const visitor = await Visitor.signIn(browser, node);
  for (const name of allPages(data)) {
    for (const colorScheme of ['light', 'dark']) {
      for (const viewport of [DESKTOP, PHONE]) {
        const file = `${name.replace(/_\w+/g, '').replace(/\W/g, '-')}-${colorScheme}-${viewport.width}.png`;
        await visitor.page.emulateMedia({ colorScheme });
        await visitor.page.setViewportSize(viewport);
        await visitor.open(`${data.tenant.id}/${name}`);
        await visitor.page.screenshot({ path: join(directory, file), fullPage: true });
      }
    }
  }
}

const unknown = names.find((name) => !Object.hasOwn(SHOTS, name));
if (options.help || unknown) {
  if (unknown) fail(`Unknown screenshot: ${unknown}`);
  console.log('Usage: tests/long/screenshots [--program PATH] [--pages DIRECTORY | [--output DIRECTORY] NAME...]');
  console.log(`Names: ${Object.keys(SHOTS).join(' ')}`);
} else {
  // Each node adds a listener that removes its directory.
  process.setMaxListeners(0);
  const browser = await launch();
  if (options.pages) {
    await saveAllPages(browser, options.pages);
  } else {
    for (const name of names.length > 0 ? names : Object.keys(SHOTS)) await renew(browser, name);
    checkImages();
  }
  await browser.close();
}
