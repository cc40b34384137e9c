import assert from 'node:assert/strict';
import test from 'node:test';

import { JanuaClient, JanuaError } from '@janua/sdk';

import { baseUrl, createTenant, newEmail, password, server } from './support/node.js';
import { startProxy } from './support/proxy.js';

const apiKey = process.env.JANUA_SECRET_KEY;

test('an error has the code, the rejected fields and the id of the request', async () => {
  const error = await server.auth.register({ email: 'nobody', password }).catch((error) => error);
  assert.ok(error instanceof JanuaError);
  assert.equal(error.code, 'validation_error');
  assert.equal(error.status, 400);
  assert.equal(error.details[0].field, 'email');
  assert.match(error.requestId, /^req_/);
  await assert.rejects(server.scim.users.get('usr_nobody'), { status: 404 });
});

test('a request whose response is lost takes effect once', async () => {
  const proxy = await startProxy((request, number) => (number === 1 ? 'lose' : undefined));
  const janua = new JanuaClient({ baseUrl: proxy.url, apiKey });
  const email = newEmail();
  const user = await janua.users.create({ email });
  const [first, second] = proxy.requests.map(({ headers }) => headers['idempotency-key']);
  assert.ok(first && first === second);
  assert.deepEqual(
    (await server.users.list({ email })).users.map(({ id }) => id),
    [user.id],
  );
  proxy.close();
});

test('a deletion whose response is lost succeeds', async () => {
  const proxy = await startProxy((request, number) => (number === 1 ? 'lose' : undefined));
  const { id } = await server.users.create({ email: newEmail() });
  await new JanuaClient({ baseUrl: proxy.url, apiKey }).users.delete(id);
  await assert.rejects(server.users.delete(id), { code: 'resource_not_found' });
  proxy.close();
});

test('a request waits for the time in Retry-After', async () => {
  const limited = { status: 429, headers: { 'Retry-After': '1' }, body: {} };
  const proxy = await startProxy((request, number) => (number === 1 ? limited : undefined));
  const start = Date.now();
  await new JanuaClient({ baseUrl: proxy.url, apiKey }).users.list();
  assert.ok(Date.now() - start >= 990);

  // Nobody waits for an hour.
  const exhausted = { status: 429, headers: { 'Retry-After': '3600' }, body: {} };
  const other = await startProxy(() => exhausted);
  await assert.rejects(new JanuaClient({ baseUrl: other.url, apiKey }).users.list(), { retryAfter: 3600 });
  assert.equal(other.requests.length, 1);
  proxy.close();
  other.close();
});

test('a request continues at the next node', async () => {
  const stopped = await startProxy(() => undefined);
  stopped.close();
  const start = Date.now();
  const janua = new JanuaClient({ baseUrl: [stopped.url, baseUrl], apiKey });
  await janua.users.list();
  assert.ok(Date.now() - start < 1000);
  const unreachable = new JanuaClient({ baseUrl: stopped.url, apiKey, maxRetries: 0 });
  await assert.rejects(unreachable.users.list(), { code: 'connection_failed', status: 0 });
});

test('an id that would change the path is rejected before the request', async () => {
  for (const id of ['..', '.', '', undefined]) {
    await assert.rejects(server.users.revokeSessions(id), TypeError);
  }
  await assert.rejects(server.users.get('../organizations'), { code: 'resource_not_found' });
});

test('a request can be cancelled', async () => {
  const signal = AbortSignal.abort(new Error('The user has left the page'));
  await assert.rejects(server.users.list({}, { signal }), { message: 'The user has left the page' });
});

test('a list contains the items of all pages', async () => {
  // Other tests create users at the same time.
  const { secretKey } = await createTenant();
  const janua = new JanuaClient({ baseUrl, apiKey: secretKey });
  const { id } = await janua.organizations.create({ name: 'Readers' });
  const users = await Promise.all(Array.from({ length: 7 }, () => janua.users.create({ email: newEmail('reader') })));
  for (const user of users) await janua.organizations.members.add(id, { userId: user.id });
  const expected = users.map((user) => user.id).sort();

  const members = janua.organizations.members.list(id, { limit: 3 });
  const page = await members;
  assert.equal(page.members.length, 3);
  assert.equal(page.totalCount, 7);
  assert.deepEqual((await idsOf(members)).sort(), expected);
  const later = await idsOf(janua.organizations.members.list(id, { limit: 3, offset: 1 }));
  assert.equal(later.length, 6, 'the offset is skipped once');

  const listed = await idsOf(janua.users.list({ search: 'reader', limit: 2 }));
  assert.ok(expected.every((user) => listed.includes(user)));

  const audit = janua.audit.list({ eventType: 'user.created', limit: 3 });
  assert.equal((await idsOf(audit)).length, (await audit).totalCount);
  assert.equal((await idsOf(audit)).length, (await audit).totalCount, 'a second iteration starts at the first page');
});

async function idsOf(list) {
  const ids = [];
  for await (const { id } of list) ids.push(id);
  assert.equal(new Set(ids).size, ids.length);
  return ids;
}
