/** Nodes under test. `JANUA_PROGRAM` names the program; the default is the debug build. */

import assert from 'node:assert/strict';
import { execFileSync, spawn } from 'node:child_process';
import { randomInt } from 'node:crypto';
import { createSocket } from 'node:dgram';
import { once } from 'node:events';
import { mkdtempSync, rmSync } from 'node:fs';
import { createServer } from 'node:http';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { createInterface } from 'node:readline';
import { setTimeout as sleep } from 'node:timers/promises';

import { ROOT } from './texts.mjs';

export const PROGRAM = process.env.JANUA_PROGRAM ?? join(ROOT, 'target/debug/janua');
export const OPERATOR_TOKEN = 'jop_0123456789abcdef0123456789abcdef';
export const PASSWORD = 'Eight-loud-rivers-93!';

const TEST_SETTINGS = {
  'bootstrap.operator_token': OPERATOR_TOKEN,
  'cluster.secret': 'the-secret-of-a-cluster-under-test',
  'cluster.shards': 4,
  'passwords.memory_kib': 64,
  'passwords.iterations': 1,
  'limits.authentication': 0,
  'limits.api': 0,
  'limits.webhook_delivery': 0,
  'outbound.allow_private_addresses': true,
};

/** Returns the first truthy result of `check`. An exception counts as "not yet". */
export async function until(what, check) {
  const deadline = Date.now() + 60_000;
  let failure;
  while (Date.now() < deadline) {
    const result = await (async () => check())().catch((error) => void (failure = error));
    if (result) return result;
    await sleep(50);
  }
  throw new Error(`Timed out until ${what}`, { cause: failure });
}

/** Starts an HTTP server that does not keep the test running. Returns its address. */
export async function serve(handler) {
  const server = createServer(handler).listen(0, '127.0.0.1').unref();
  await once(server, 'listening');
  return `http://localhost:${server.address().port}`;
}

/** Starts an SMTP server for one test. `events` receives its attempts and mails. */
export async function startMailServer(context, options) {
  const setup = JSON.stringify({ port: 0, certificate: '', login: null, refusals: 0, ...options });
  const peer = join(ROOT, 'target/peers/smtp');
  const server = spawn(join(peer, 'venv/bin/python'), [join(peer, 'server.py'), setup]);
  context.after(() => server.kill('SIGKILL'));
  const events = [];
  createInterface(server.stdout).on('line', (line) => events.push(JSON.parse(line)));
  const { port } = await until('the mail server listens', () => events[0]);
  return { port, events };
}

/**
 * Returns a free port that stays free until this process ends, also across a restart of its node.
 *
 * Linux assigns none of these ports by itself, and the Rust tests take lower ones. The UDP port of the same number stays
 * bound as a lock, because another script, or this one, could otherwise choose it before the node listens.
 */
export async function freePort() {
  const port = randomInt(61_000, 65_536);
  const lock = createSocket('udp4').bind(port, '127.0.0.1').unref();
  const probe = createServer();
  try {
    await once(lock, 'listening');
    await once(probe.listen(port, '127.0.0.1'), 'listening');
  } catch {
    lock.close();
    return freePort();
  }
  await once(probe.close(), 'close');
  return port;
}

/** Starts `janua serve --dev` on a free port. Returns its line `ready`. */
export async function startDevServer() {
  const directory = mkdtempSync(join(tmpdir(), 'janua-dev-server-'));
  const options = { cwd: directory, env: {}, stdio: ['ignore', 'pipe', 'inherit'] };
  const devServer = spawn(PROGRAM, ['serve', '--dev', '--json', '--port', '0'], options);
  process.on('exit', () => {
    devServer.kill('SIGKILL');
    rmSync(directory, { recursive: true, maxRetries: 5 });
  });
  let output = '';
  devServer.stdout.on('data', (text) => (output += text)).unref();
  devServer.unref();
  return until('the development server is ready', () => JSON.parse(output.split('\n').find((line) => line.includes('"ready"'))));
}

export class Node {
  output = '';
  #log = '';
  #process;

  /** Starts a node on an empty directory. With `isShipped`, only its addresses differ from the defaults. */
  static async start(settings = {}, { isShipped = false, env = {}, url } = {}) {
    const node = new Node();
    node.env = env;
    const port = await freePort();
    node.url = url ?? `http://localhost:${port}`;
    node.directory = mkdtempSync(join(tmpdir(), 'janua-console-'));
    node.settings = {
      'http.listen': `127.0.0.1:${port}`,
      'http.public_url': node.url,
      'cluster.listen': `127.0.0.1:${await freePort()}`,
      ...(isShipped ? {} : TEST_SETTINGS),
      ...settings,
    };
    if (!node.settings['cluster.join'] && new URL(node.settings['http.public_url']).hostname !== 'localhost') {
      execFileSync(PROGRAM, ['cluster', 'init'], { cwd: node.directory, env: {} });
    }
    process.on('exit', () => {
      node.#process.kill('SIGKILL');
      rmSync(node.directory, { recursive: true, maxRetries: 5 });
    });
    node.run();
    await node.ready();
    return node;
  }

  /** Starts three nodes, and waits until they tolerate a failure. */
  static async cluster(settings = {}) {
    const first = await Node.start(settings);
    const joining = { ...settings, 'cluster.join': first.settings['cluster.listen'], 'http.public_url': first.settings['http.public_url'] };
    const second = await Node.start({ ...joining, 'node.name': 'node-2' });
    const third = await Node.start({ ...joining, 'node.name': 'node-3' });
    await until('the cluster is healthy', async () => {
      const { health, toleratedFailures } = await first.api('GET /admin/cluster');
      return health === 'healthy' && toleratedFailures === 1;
    });
    return [first, second, third];
  }

  run() {
    const flags = Object.entries(this.settings).flatMap(([key, value]) => ['--set', `${key}=${value}`]);
    const env = { PATH: process.env.PATH, ...this.env };
    this.#process = spawn(PROGRAM, ['serve', ...flags], { cwd: this.directory, env });
    this.#process.stdout.on('data', (text) => (this.output += text)).unref();
    this.#process.stderr.on('data', (text) => (this.#log += text)).unref();
    this.#process.unref();
  }

  async ready() {
    await until('the node is ready', async () => (await fetch(`${this.url}/health/ready`)).ok).catch((error) =>
      assert.fail(`${error.message}:\n${this.#log}`),
    );
  }

  kill() {
    this.#process.kill('SIGKILL');
  }

  /** Sends a request such as `GET /users`, without a credential unless `headers` has one. */
  send(operation, body, headers) {
    const [method, path] = operation.split(' ');
    const type = typeof body === 'string' ? 'application/x-ndjson' : 'application/json';
    return fetch(this.url + path, {
      method,
      headers: { ...(body && { 'Content-Type': type }), ...headers },
      body: typeof body === 'string' ? body : JSON.stringify(body),
    });
  }

  /** Sends a request as the operator, and returns `data`. */
  async api(operation, body, headers) {
    const response = await this.send(operation, body, { Authorization: `Bearer ${OPERATOR_TOKEN}`, ...headers });
    const text = await response.text();
    assert.ok(response.ok, `${operation}: ${text}`);
    return JSON.parse(text).data;
  }

  /** Creates a tenant. Its `api` acts as the operator, and its `send` without a credential. */
  async createTenant(slug, name, settings) {
    const { id } = await this.api('POST /admin/tenants', { id: `ten_${slug}`, slug, name, settings });
    const inTenant = (call) => (operation, body, headers) =>
      call.call(this, operation, body, { 'X-Tenant-ID': id, ...headers });
    return { id, api: inTenant(this.api), send: inTenant(this.send) };
  }
}
