/** The Postman collection in newman. The arguments are the URL of a node, a secret key and the operator token. */

import assert from 'node:assert/strict';
import test from 'node:test';
import { promisify } from 'node:util';

import newman from 'newman';

const [baseUrl, apiKey, operatorToken] = process.argv.slice(2);
const collection = await (await fetch(`${baseUrl}/postman/collection.json`)).json();

/** Runs the collection with all credentials. Returns each request with its status, and the number of assertions. */
async function run(options) {
  const envVar = Object.entries({ baseUrl, apiKey, operatorToken }).map(([key, value]) => ({ key, value }));
  const summary = await promisify(newman.run)({ collection, envVar, ...options });
  assert.deepEqual(
    summary.run.failures.map(({ source, error }) => `${source.name}: ${error.message}`),
    [],
  );
  const describe = ({ request, response }) => `${request.method} ${request.url.getPath()} ${response.code}`;
  return { sent: summary.run.executions.map(describe), assertions: summary.run.stats.assertions.total };
}

/** Returns the request for an endpoint, from the folders after the first. */
function find(method, path) {
  const items = collection.item.slice(1).flatMap((folder) => folder.item);
  return items.find(({ request }) => request.method === method && request.url.raw === `{{baseUrl}}${path}`);
}

test('a run goes from registration to logout, sends nothing else, and can be repeated', async () => {
  const steps = [
    'POST /auth/register 201',
    'POST /auth/login 200',
    'POST /auth/refresh 200',
    'GET /users/me 200',
    'POST /auth/logout 200',
    'GET /users/me 401',
  ];
  assert.deepEqual(await run({ iterationCount: 2 }), { sent: [...steps, ...steps], assertions: 2 * steps.length });
});

test('a run of another folder ends after its first request', async () => {
  assert.equal((await run({ folder: 'admin' })).sent.length, 1);
});

test('single requests use the session of a registration, and have valid bodies', async () => {
  const item = [
    find('POST', '/auth/register'),
    find('POST', '/auth/refresh'),
    find('GET', '/users/me'),
    find('GET', '/users/:userId'),
    find('POST', '/scim/v2/Users'),
    find('POST', '/users/import'),
  ];
  // Without the script that ends a run, newman sends these requests as a user does one by one.
  const event = collection.event.filter(({ listen }) => listen !== 'prerequest');
  const { sent } = await run({ collection: { ...collection, event, item } });
  assert.deepEqual(
    sent.map((line) => line.replace(/usr_\w+/, 'ID')),
    [
      'POST /auth/register 201',
      'POST /auth/refresh 200',
      'GET /users/me 200',
      'GET /users/ID 200',
      'POST /scim/v2/Users 201',
      'POST /users/import 200',
    ],
  );
});
