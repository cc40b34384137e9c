import { randomUUID } from 'node:crypto';
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';

import { JanuaClient } from '../client.js';
import { JanuaError } from '../errors.js';
import { assertName } from '../permissions.js';
import { type ApplicationOptions, DevServer } from './dev-server.js';
import { AttachedProcess, freePort, isListening } from './processes.js';

/** Options of `startDevServer`. */
export interface StartOptions extends ApplicationOptions {
  /** Shell command that starts the application. It receives `devServer.env`, and must listen at the port in `PORT`. */
  command?: string;
  /** Path of a configuration file with your permissions, roles and settings. */
  configuration?: string;
  /** URL, or path of the application, that replaces the URL of each webhook in `configuration`. */
  webhookUrl?: string;
  /** Further environment variables for Janua, the configuration file and the application. */
  env?: Record<string, string>;
  /** Path of Janua's program; `JANUA_PROGRAM` or `janua` by default. */
  program?: string;
}

/** A development server that belongs to this process. */
export interface StartedDevServer extends DevServer {
  /** Environment variables for the application, and for `connectDevServer` in other processes. */
  readonly env: Record<string, string>;
  /** Stops the application and the development server, and deletes its data. The end of this process does the same. */
  stop(): Promise<void>;
}

/** Settings for a fast start, and for hundreds of logins. */
const FAST_SETTINGS = {
  JANUA_CLUSTER__SHARDS: '1',
  JANUA_PASSWORDS__MEMORY_KIB: '8',
  JANUA_PASSWORDS__ITERATIONS: '1',
};

/**
 * Starts an empty development server at a free port, and registers the application in it.
 * @throws {Error} Janua or the application does not start. The message contains the reason.
 */
export async function startDevServer(options: StartOptions = {}): Promise<StartedDevServer> {
  const { origin: appUrl, port } = new URL(options.appUrl ?? `http://localhost:${await freePort()}`);
  const directory = mkdtempSync(join(tmpdir(), 'janua-dev-server-'));
  const deleteData = () => rmSync(directory, { recursive: true, force: true, maxRetries: 5 });
  process.on('exit', deleteData);
  const janua = spawnJanua(directory, appUrl, options);
  let application: AttachedProcess | undefined;
  const stop = async () => {
    await application?.stop();
    await janua.stop();
    process.off('exit', deleteData);
    deleteData();
  };
  try {
    await janua.waitUntil('Janua', () => /"event":"ready".*\n/.test(janua.output));
    const events = janua.output.trim().split('\n');
    const { publicUrl: baseUrl, operatorToken } = Object.assign({}, ...events.map((line) => JSON.parse(line)));
    // A configuration file may have created its own tenant.
    const { tenants } = await new JanuaClient({ baseUrl }).withToken(operatorToken).admin.tenants.list();
    const tenantId = tenants.find(({ id }) => id !== 'default')?.id ?? 'default';
    const devServer = new DevServer({ ...options, baseUrl, appUrl, operatorToken, tenantId });
    if ('webhookUrl' in options) await redirectWebhooks(devServer, options.webhookUrl);
    const env = {
      // A removal or a new role then applies to the next request of the test.
      JANUA_CHECK_INTERVAL: '0',
      ...options.env,
      PORT: port,
      JANUA_URL: baseUrl,
      JANUA_TENANT_ID: tenantId,
      JANUA_APP_URL: appUrl,
      JANUA_APP_KEY: await registerApplication(devServer, options),
      JANUA_COOKIE_SECRET: randomUUID(),
      JANUA_SECRET_KEY: (await devServer.client.apiKeys.create({ name: 'Tests', type: 'secret', scopes: ['*'] })).key,
      JANUA_OPERATOR_TOKEN: operatorToken,
    };
    if (options.command) {
      application = AttachedProcess.shell(options.command, { ...process.env, ...env });
      await application.waitUntil(`${options.command} at ${appUrl}`, () => isListening(Number(port)));
    }
    return Object.assign(devServer, { env, stop });
  } catch (error) {
    await stop();
    throw error;
  }
}

function spawnJanua(directory: string, appUrl: string, { program, configuration, env }: StartOptions) {
  const args = ['serve', '--dev', '--empty', '--json', '--attached', '--port', '0', '--data-dir', directory];
  if (configuration) args.push('--set', `bootstrap.configuration=${configuration}`);
  // Settings of another node, such as its mail server, must not reach the development server.
  const inherited = Object.entries(process.env).filter(([name]) => !/^JANUA_.*__/.test(name));
  const forConfiguration = { JANUA_APP_URL: appUrl, JANUA_APP_KEY: `jsk_${randomUUID()}` };
  const variables = { ...Object.fromEntries(inherited), ...FAST_SETTINGS, ...env, ...forConfiguration };
  return new AttachedProcess(program || process.env.JANUA_PROGRAM || 'janua', args, variables);
}

/** Points the webhooks of the configuration at a URL. Only their own source can change them, so it is applied again. */
async function redirectWebhooks({ client, appUrl }: DevServer, webhookUrl?: string): Promise<void> {
  assertName(webhookUrl, 'webhookUrl');
  const [first] = (await client.webhooks.list()).webhooks;
  if (!first) throw new Error('webhookUrl needs a webhook in the file of the option configuration');
  const document = await client.tenant.getConfiguration();
  const webhooks = Object.values(document.webhooks as Record<string, { url: string }>);
  for (const webhook of webhooks) webhook.url = new URL(webhookUrl!, appUrl).href;
  const changed = { ...document, source: first.managedBy };
  await client.tenant.applyConfiguration(changed).catch((error: unknown) => {
    if (!(error instanceof JanuaError && error.code === 'stale_revision')) throw error;
    // The file has a revision, and the export does not show it.
    return client.tenant.applyConfiguration({ ...changed, revision: Number.MAX_SAFE_INTEGER });
  });
}

/** Creates the application unless the configuration has it, and returns a key for it. */
async function registerApplication(
  { client, appUrl }: DevServer,
  { basePath = '/auth' }: StartOptions,
): Promise<string> {
  const callbackPath = `${basePath}/callback`;
  for await (const { id, sdk } of client.clients.list()) {
    if (sdk?.origin === appUrl && sdk.callbackPath === callbackPath) {
      return (await client.clients.rotateSecret(id)).secretKey!;
    }
  }
  return (await client.clients.create({ name: 'Test application', sdk: { origin: appUrl, callbackPath } })).secretKey!;
}
