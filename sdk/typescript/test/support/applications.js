/** Starts the example applications with their real frameworks, which `tests/peers/install` provides. */
import { execFile, spawn } from 'node:child_process';
import { randomBytes } from 'node:crypto';
import { once } from 'node:events';
import { cp, mkdir, mkdtemp, rm, writeFile } from 'node:fs/promises';
import net from 'node:net';
import { join, resolve } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { promisify } from 'node:util';

import * as esbuild from 'esbuild';
import { chromium } from 'playwright-core';

import { baseUrl, createApplication } from './node.js';

export const FRAMEWORKS = resolve('../../target/peers/frameworks');
const PYTHON = resolve('../../target/peers/python/venv/bin/python');
const NEXT = join(FRAMEWORKS, 'node_modules/next/dist/bin/next');
const VITE = join(FRAMEWORKS, 'node_modules/vite/bin/vite.js');
const DJANGO = 'django.core.asgi:get_asgi_application';

/** A further route of Next.js behind the guard for `/billing`. It returns the organization that a page would read. */
const NEXT_ROUTE = `import { auth } from '../../../auth';
  export const GET = async (request) => new Response((await auth.authenticate(request.headers)).claims.org);`;

/** Runs the example for FastAPI with a `check_interval` of five seconds. */
const FREQUENT_CHECKS = `import sys, uvicorn
from fastapi_app import app
app.user_middleware[0].kwargs["check_interval"] = 5
uvicorn.run(app, port=int(sys.argv[1]))`;

export const newSecret = () => randomBytes(32).toString('base64');

/** The examples that run in a copy beside their frameworks. */
const COPIED = ['react', 'nextjs', 'express', 'b2b'];

/** The commands of each example. All listen at the port in `PORT`. */
const EXAMPLES = {
  react: { build: [VITE, 'build'], start: (port) => ['node', VITE, 'preview', '--host', '127.0.0.1', '--port', port] },
  nextjs: { build: [NEXT, 'build'], start: () => ['node', NEXT, 'start', '--hostname', '127.0.0.1'] },
  express: { start: () => ['node', 'server.js'] },
  b2b: { start: () => ['node', 'server.js'] },
  fastapi: { start: (port) => [PYTHON, '-m', 'uvicorn', 'fastapi_app:app', '--port', port] },
  'fastapi with frequent checks': { start: (port) => [PYTHON, '-c', FREQUENT_CHECKS, port] },
  // The queue of Django's development server holds only 10 connections.
  django: { start: (port) => [PYTHON, '-m', 'uvicorn', '--factory', DJANGO, '--port', port] },
  'webhooks.js': { start: () => ['node', resolve('examples/webhooks.js')] },
  'webhooks.py': { start: (port) => [PYTHON, '-m', 'uvicorn', 'webhooks:app', '--port', port] },
};
for (const name of ['express', 'nextjs', 'fastapi', 'django']) {
  const source = `test/support/situations/${COPIED.includes(name) ? name : 'python'}`;
  EXAMPLES[`${name} for situations`] = { ...EXAMPLES[name], source };
}

/**
 * Starts an example for a tenant, as a new application unless `variables` has a key. It ends with the test.
 * Behind a reverse proxy, `proxy` has the public `url`, and the `port` at which the example must listen.
 */
export async function startExample(context, name, tenant, variables = {}, proxy = undefined) {
  const port = proxy?.port ?? (await freePort());
  const url = proxy?.url ?? `http://localhost:${port}`;
  const env = {
    ...process.env,
    PORT: port,
    JANUA_APP_KEY: variables.JANUA_APP_KEY ?? (await createApplication(tenant, url)).secretKey,
    JANUA_APP_URL: url,
    JANUA_COOKIE_SECRET: newSecret(),
    VITE_JANUA_URL: baseUrl,
    VITE_JANUA_TENANT_ID: tenant.id,
    NEXT_TELEMETRY_DISABLED: '1',
    DJANGO_SETTINGS_MODULE: 'mysite.settings',
    PYTHONPATH: resolve('../python/src'),
    PYTHONUNBUFFERED: '1',
    ...variables,
  };
  const { build, start, source } = EXAMPLES[name];
  const [framework] = name.split(' ');
  const isCopied = COPIED.includes(framework);
  const cwd = isCopied ? await mkdtemp(join(FRAMEWORKS, `${framework}-`)) : (source ?? '../python/examples');
  const children = [];
  context.after(async () => {
    for (const child of children) if (child.kill('SIGKILL')) await once(child, 'exit');
    if (isCopied) await rm(cwd, { recursive: true, maxRetries: 5 });
  });
  if (isCopied) {
    // The copy has the SDK as an installed package, and finds the frameworks in its parent directory.
    await (source ? cp(source, cwd, { recursive: true }) : copyExample(name, cwd));
    for (const part of ['package.json', 'dist']) {
      await cp(part, join(cwd, 'node_modules/@janua/sdk', part), { recursive: true });
    }
  }
  if (build) await promisify(execFile)('node', build, { cwd, env });

  async function startProcess(url, env) {
    // An uncaught error ends a test, but its function continues. Nothing would stop this process, and the
    // runner would hang instead of reporting that error.
    context.signal.throwIfAborted();
    const [program, ...parameters] = start(env.PORT);
    const child = spawn(program, parameters, { cwd, env, stdio: ['ignore', 'pipe', 'pipe'] });
    children.push(child);
    const application = { url, directory: cwd, output: '', startAnother };
    for (const stream of [child.stdout, child.stderr]) stream.on('data', (text) => (application.output += text));
    await until(() => {
      if (child.exitCode !== null) throw new Error(`${name} has ended: ${application.output}`);
      return fetch(`http://localhost:${env.PORT}`).then(
        (response) => response.arrayBuffer(),
        () => false,
      );
    });
    return application;
  }

  /** Starts another process of the same build. */
  async function startAnother(changes) {
    const PORT = await freePort();
    return startProcess(`http://localhost:${PORT}`, { ...env, ...changes, PORT });
  }

  return startProcess(url, env);
}

/** Copies an example. Next.js receives JavaScript, because its type check is slow; `tests/long/guides` runs that check. */
async function copyExample(name, outdir) {
  if (name !== 'nextjs') return cp(`examples/${name}`, outdir, { recursive: true });
  const entryPoints = ['examples/nextjs/*.ts', 'examples/nextjs/app/**/*.ts', 'examples/nextjs/app/**/*.tsx'];
  await esbuild.build({ entryPoints, outdir, jsx: 'preserve' });
  await cp('examples/nextjs/app/globals.css', join(outdir, 'app/globals.css'));
  await mkdir(join(outdir, 'app/billing/organization'));
  await writeFile(join(outdir, 'app/billing/organization/route.js'), NEXT_ROUTE);
}

export async function launchBrowser(args = []) {
  const { stdout } = await promisify(execFile)('sh', [
    '-c',
    'command -v chromium-headless-shell || command -v chromium',
  ]);
  return chromium.launch({ executablePath: stdout.trim(), args });
}

/** Opens a page in a profile of its own. */
export async function newPage(context, browser, options = {}) {
  const profile = await browser.newContext(options);
  context.after(() => profile.close());
  profile.setDefaultTimeout(90_000);
  return profile.newPage();
}

/** Registers on the hosted pages, from the sign-in page. */
export async function signUpOn(page, email, password) {
  await page.locator('a[href^="/ui/sign-up"]').first().click();
  await page.waitForURL(/\/ui\/sign-up/);
  await page.locator('[name=email]').fill(email);
  await page.locator('[name=password]').fill(password);
  await page.locator('[name=password]').press('Enter');
}

/** Waits until a condition is true. */
export async function until(condition, interval = 100) {
  const deadline = Date.now() + 120_000;
  while (!(await condition())) {
    if (Date.now() > deadline) throw new Error(`Still false: ${condition}`);
    await sleep(interval);
  }
}

async function freePort() {
  const server = net.createServer().listen(0);
  await once(server, 'listening');
  const { port } = server.address();
  await once(server.close(), 'close');
  return String(port);
}
