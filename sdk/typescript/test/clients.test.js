/** Applications with an SDK, from their creation to their tokens. */
import assert from 'node:assert/strict';
import test from 'node:test';

import { JanuaClient } from '@janua/sdk';
import { createAuth } from '@janua/sdk/server';

import { Agent } from './support/agent.js';
import { behindGuard } from './support/guards.js';
import { ANY_CLIENT, baseUrl, createApplication, createTenant, newEmail, password } from './support/node.js';

const appUrl = 'https://app.example.com';
const tenant = await createTenant({ impersonation: { enabled: true } });
const server = new JanuaClient({ baseUrl, apiKey: tenant.secretKey });
const application = await createApplication(tenant, appUrl, { clientId: 'shop', access: { impersonation: true } });
const cookieSecret = 'x'.repeat(32);
const auth = createAuth({ baseUrl, apiKey: application.secretKey, tenantId: tenant.id, appUrl, cookieSecret });
const handler = auth.middleware(behindGuard([], (visitor) => new Response(visitor.accessToken)));
const newAgent = () => new Agent((request) => (request.url.startsWith(appUrl) ? handler(request) : fetch(request)));

test('with a client id, the verifier accepts only the tokens of that application', async () => {
  const agent = newAgent();
  await agent.signIn(appUrl);
  const { text: token } = await agent.request(appUrl);
  assert.equal((await auth.client.verifyAccessToken(token, { clientId: 'shop' })).client_id, 'shop');
  const { session } = await server.auth.login({ email: agent.email, password });
  await server.verifyAccessToken(session.accessToken, ANY_CLIENT);
  await assert.rejects(server.verifyAccessToken(session.accessToken, { clientId: 'shop' }), { code: 'invalid_token' });
  for (const clientId of ['other', '']) {
    await assert.rejects(server.verifyAccessToken(token, { clientId }), { code: 'invalid_token' });
  }
});

test('an impersonation continues into the application', async () => {
  const [agent, user] = [newAgent(), await server.users.create({ email: newEmail() })];
  const { url } = await server.users.impersonate(user.id, { reason: 'Ticket', redirectUrl: `${appUrl}/auth/callback` });
  const { location } = await agent.request(`${appUrl}/auth/callback${await agent.signInAt(url)}`);
  await agent.request(`${appUrl}/auth/callback${await agent.signInAt((await agent.request(location)).location)}`);
  const claims = await server.verifyAccessToken((await agent.request(appUrl)).text, { clientId: 'shop' });
  assert.deepEqual([claims.sub, Boolean(claims.act)], [user.id, true]);
});

test('the diagnosis names the application that refuses a user', async () => {
  const { id } = await server.users.create({ email: newEmail(), password });
  const { clientId } = await createApplication(tenant, 'https://admin.example.com', { access: { allow: {} } });
  const codesOf = ({ blockers }) => blockers.map(({ code }) => code);
  assert.deepEqual(codesOf(await server.users.checkLogin(id)), []);
  assert.equal((await server.users.export(id)).user.id, id);
  assert.deepEqual(codesOf(await server.users.checkLogin(id, { clientId })), ['access_denied']);
  assert.deepEqual((await server.users.applications(id)).applications.map(codesOf), [[], ['access_denied']]);
});
