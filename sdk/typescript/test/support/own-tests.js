/** Runs the tests that come with an example, in the copy that `startExample` has made. */
import assert from 'node:assert/strict';
import { execFile } from 'node:child_process';
import { cp, readFile, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { promisify } from 'node:util';

/** The example's configuration of Playwright, with the Chromium of the system and time for a busy machine. */
const PLAYWRIGHT = `import { execSync } from 'node:child_process';
  import config from './playwright.config.js';
  const launchOptions = { executablePath: String(execSync('command -v chromium-headless-shell || command -v chromium')).trim() };
  export default { ...config, workers: 1, timeout: 120_000, use: { launchOptions } };`;

export async function runOwnTests(name, { directory: cwd }) {
  const manifest = JSON.parse(await readFile(`examples/${name}/package.json`, 'utf8'));
  if (name === 'nextjs') {
    await cp('examples/nextjs/test', join(cwd, 'test'), { recursive: true });
    // The copy is already built.
    manifest.scripts.build = 'true';
  } else if (name === 'b2b') {
    await writeFile(join(cwd, 'system.config.js'), PLAYWRIGHT);
    manifest.scripts.test += ' --config system.config.js';
  }
  await writeFile(join(cwd, 'package.json'), JSON.stringify(manifest));
  // With NODE_TEST_CONTEXT, a nested `node --test` would run no file.
  const env = { ...process.env, NODE_TEST_CONTEXT: undefined, NEXT_TELEMETRY_DISABLED: '1' };
  const { code, stdout, stderr } = await promisify(execFile)('npm', ['test'], { cwd, env }).catch((error) => error);
  assert.equal(code, undefined, stdout + stderr);
  assert.match(stdout, /pass [1-9]|[1-9] passed/);
}
