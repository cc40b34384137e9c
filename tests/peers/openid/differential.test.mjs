/** Sends the requests of `cases.mjs` to Janua and to `oidc-provider`. `differences.md` must explain each difference. */

import assert from 'node:assert/strict';
import { readFileSync } from 'node:fs';
import test from 'node:test';

import { CASES } from './cases.mjs';
import { CLIENT_KEY, Probe, SIGNED_OUT } from './probe.mjs';
import { RESOURCE, startReference } from './reference.mjs';
import { DEVICE_GRANT, REDIRECT_URI, startJanua } from './support.mjs';

const ALL_GRANTS = ['authorization_code', 'refresh_token', 'client_credentials', DEVICE_GRANT];
const CLIENTS = {
  main: { method: 'client_secret_basic', grants: ALL_GRANTS },
  other: { method: 'client_secret_post', grants: ['authorization_code', 'refresh_token'] },
  public: { method: 'none', grants: ['authorization_code', 'refresh_token', DEVICE_GRANT] },
  signing: { method: 'private_key_jwt', grants: ALL_GRANTS, jwks: { keys: [CLIENT_KEY.jwk] } },
};
const redirectUris = [REDIRECT_URI, `${REDIRECT_URI}?tenant=1`];

async function janua() {
  const { api, issuer, createClient } = await startJanua({ openidProvider: { dynamicRegistration: true } });
  await api('POST /resource-servers', { name: 'API', identifier: RESOURCE, scopes: [{ name: 'read', description: 'Read' }] });
  const shared = { redirectUris, postLogoutRedirectUris: [SIGNED_OUT], firstParty: true };
  const resources = [{ identifier: RESOURCE, scopes: ['read'] }];
  const clients = {};
  for (const [name, { method, grants, jwks }] of Object.entries(CLIENTS)) {
    clients[name] = await createClient({ ...shared, resources, authMethod: method, grantTypes: grants, jwks });
  }
  return Probe.create(issuer, clients);
}

async function reference() {
  const metadata = Object.entries(CLIENTS).map(([name, { method, grants, jwks }]) => ({
    client_id: name,
    client_secret: method.startsWith('client_secret') ? `secret-of-${name}` : undefined,
    token_endpoint_auth_method: method,
    grant_types: grants,
    redirect_uris: redirectUris,
    post_logout_redirect_uris: [SIGNED_OUT],
    jwks,
  }));
  const clients = metadata.map(({ client_id, client_secret }) => [client_id, { id: client_id, secret: client_secret }]);
  return Probe.create((await startReference(metadata)).issuer, Object.fromEntries(clients));
}

test('every difference from oidc-provider is explained', async () => {
  const probes = [await janua(), await reference()];
  const differences = [];
  for (const [name, send] of Object.entries(CASES)) {
    const results = await Promise.all(probes.map(async (probe) => (await send(probe)).result));
    if (results[0] !== results[1]) differences.push(`| ${name} | ${results.join(' | ')} |`);
  }
  const rows = readFileSync('differences.md', 'utf8').match(/^\| \w+: ([^|]+\|){3}(?= [^|]+\|$)/gm);
  assert.ok(Object.keys(CASES).length >= 100);
  assert.equal(differences.join('\n'), rows.join('\n'));
});
