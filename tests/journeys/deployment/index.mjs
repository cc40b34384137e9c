/** The product, the applications, the browsers and the mailboxes of a script that `Deployment::run` has started. */
import assert from 'node:assert/strict';
import { execFile } from 'node:child_process';
import { createHash, X509Certificate } from 'node:crypto';
import { once } from 'node:events';
import { readFile, writeFile } from 'node:fs/promises';
import http from 'node:http';
import net from 'node:net';
import { join } from 'node:path';
import { pipeline } from 'node:stream';
import { promisify } from 'node:util';

import * as applications from '../../../sdk/typescript/test/support/applications.js';
import { server } from '../../../sdk/typescript/test/support/node.js';

const { DEPLOYMENT, JANUA_PROGRAM, JANUA_SECRET_KEY, SSL_CERT_FILE } = process.env;
const { directory, mailLog, sites } = JSON.parse(DEPLOYMENT);

const RESOURCES = `projects milestones timesheets estimates contracts purchases shipments inspections campaigns interviews
  reviews tickets incidents releases surveys forecasts workshops deliveries proposals assignments`.split(/\s+/);

/** The actions on each resource, each with its lowest system role. */
const ACTIONS = { view: 'viewer', create: 'member', finish: 'admin' };

/** The 60 permissions of the product. An owner and an admin have all. The first three are those of the B2B example. */
const PERMISSIONS = RESOURCES.flatMap((resource) =>
  Object.entries(ACTIONS).map(([action, role]) => ({ id: `${resource}:${action}`, name: `${action} ${resource}`, roles: [role] })),
);

/** Defines the product's permissions. */
async function definePermissions() {
  for (const permission of PERMISSIONS) await server.permissions.create(permission);
}

/** Runs a command as the operator, in the node's directory, and returns its output. */
export async function runJanua(parameters, env = {}) {
  return (await promisify(execFile)(JANUA_PROGRAM, parameters, { cwd: directory, env })).stdout;
}

/** Reserves a host of nginx. Returns its public `url`, and the `port` at which its server must listen. */
export function takeSite() {
  return sites.shift() ?? assert.fail('APPLICATION_HOSTS has no further host');
}

/** Starts an example behind nginx, as a new application of the default tenant. */
export function startApplication(context, name, variables) {
  const { url, port } = takeSite();
  const tenant = { id: 'default', secretKey: JANUA_SECRET_KEY };
  return applications.startExample(context, name, tenant, variables, { url, port: String(port) });
}

/** Applies the `janua.yaml` of a running example, with its URL. */
export async function applyFile({ url, directory }, variables) {
  const file = join(directory, 'janua.yaml');
  await writeFile(file, (await readFile(file, 'utf8')).replace('http://localhost:4000', url));
  await runJanua(['apply', '-f', file, '--json'], variables);
}

/** Starts the B2B example, with its roles and the product's permissions. */
export async function startTrellis(context) {
  const variables = { JANUA_WEBHOOK_SECRET: `whsec_${applications.newSecret()}` };
  const trellis = await startApplication(context, 'b2b', { ...variables, JANUA_CHECK_INTERVAL: '5' });
  await definePermissions();
  await applyFile(trellis, variables);
  return trellis;
}

/** Starts a Chromium that trusts the certificate of nginx. */
export async function launchBrowser() {
  const { publicKey } = new X509Certificate(await readFile(SSL_CERT_FILE));
  const hash = createHash('sha256').update(publicKey.export({ type: 'spki', format: 'der' })).digest('base64');
  return applications.launchBrowser([`--ignore-certificate-errors-spki-list=${hash}`]);
}

/**
 * Opens a page in a profile of its own, whose HTTPS requests come from a loopback address such as 127.0.2.1.
 * Chromium cannot select its IP address, so a tunnel does.
 */
export async function newPage(context, browser, ipAddress) {
  const tunnel = http.createServer((_, response) => response.writeHead(502).end('The tunnel carries only HTTPS.'));
  tunnel.on('connect', ({ url }, client) => {
    const [host, port] = url.split(':');
    const target = net.connect({ host, port, family: 4, localAddress: ipAddress, noDelay: true });
    client.write('HTTP/1.1 200 OK\r\n\r\n');
    // The browser reports a failed connection.
    pipeline(client, target, client, () => {});
  });
  await once(tunnel.listen(0, '127.0.0.1').unref(), 'listening');
  const proxy = { server: `127.0.0.1:${tunnel.address().port}`, bypass: '<-loopback>' };
  return applications.newPage(context, browser, { proxy });
}

/** Returns the emails that the mail server has received for a recipient. */
export async function readMails(email) {
  // The last line is empty or incomplete.
  const events = (await readFile(mailLog, 'utf8')).split('\n').slice(0, -1).map((line) => JSON.parse(line));
  return events.filter(({ event, to }) => event === 'mail' && to.includes(email));
}

/** Waits until the mail server has received a link with this path for a recipient. Returns the newest one. */
export async function waitForLink(email, path) {
  let link;
  await applications.until(async () => {
    const mails = await readMails(email);
    return (link = mails.flatMap(({ text }) => text.match(/https:\/\/\S+/g) ?? []).findLast((one) => one.includes(path)));
  });
  return link;
}
