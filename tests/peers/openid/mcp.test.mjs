/** The client of `@modelcontextprotocol/sdk` signs in to the server of the guide, with both kinds of registration. */

import assert from 'node:assert/strict';
import { writeFileSync } from 'node:fs';
import test from 'node:test';

import { UnauthorizedError } from '@modelcontextprotocol/sdk/client/auth.js';
import { Client } from '@modelcontextprotocol/sdk/client/index.js';
import { StreamableHTTPClientTransport } from '@modelcontextprotocol/sdk/client/streamableHttp.js';

import { Browser, codeOfGuide, serve, startJanua } from './support.mjs';

const janua = await startJanua({ openidProvider: { dynamicRegistration: true, clientMetadataDocuments: true } });
writeFileSync('mcp-server.mjs', codeOfGuide('mcp-server.md', 'js'));
const { createApp } = await import('./mcp-server.mjs');
const resource = `${await serve((request, response) => app(request, response))}/mcp`;
const app = createApp(janua.issuer, resource);
const scopes = [{ name: 'notes:read', description: 'Read your notes' }];
await janua.api('POST /resource-servers', { name: 'Notes', identifier: resource, scopes, allowsSelfRegistered: true });

const metadata = {
  client_name: 'Editor',
  redirect_uris: ['cursor://editor/callback'],
  grant_types: ['authorization_code', 'refresh_token'],
  response_types: ['code'],
  token_endpoint_auth_method: 'none',
};

/** Calls a tool, signs in when the server demands it, and refreshes. Returns the id of the client. */
async function useServer(clientInformation) {
  const state = { clientInformation };
  const authProvider = {
    redirectUrl: metadata.redirect_uris[0],
    clientMetadata: metadata,
    clientInformation: () => state.clientInformation,
    saveClientInformation: (value) => void (state.clientInformation = value),
    tokens: () => state.tokens,
    saveTokens: (value) => void (state.tokens = value),
    codeVerifier: () => state.verifier,
    saveCodeVerifier: (value) => void (state.verifier = value),
    redirectToAuthorization: async (url) => void (state.response = await new Browser(janua.issuer).approve(url)),
  };
  const transport = () => new StreamableHTTPClientTransport(new URL(resource), { authProvider });
  const first = transport();
  await assert.rejects(new Client({ name: 'editor', version: '1' }).connect(first), UnauthorizedError);
  await first.finishAuth(state.response.url.searchParams.get('code') ?? assert.fail(state.response.html ?? state.response.url));

  const client = new Client({ name: 'editor', version: '1' });
  await client.connect(transport());
  assert.equal((await client.callTool({ name: 'whoami' })).content[0].text, janua.user.id);
  const { refresh_token } = state.tokens;
  state.tokens.access_token = 'expired';
  await client.callTool({ name: 'whoami' });
  assert.notEqual(state.tokens.refresh_token, refresh_token);
  await client.close();
  return state.clientInformation.client_id;
}

test('a client registers itself', async () => {
  assert.match(await useServer(), /^cli_/);
});

test('a client names its metadata document', async () => {
  const host = await serve((_, response) => {
    response.setHeader('Content-Type', 'application/json').end(JSON.stringify({ ...metadata, client_id }));
  });
  // `clientMetadataUrl` of the SDK has the same effect, but accepts only `https`.
  const client_id = `${host}/client.json`;
  assert.equal(await useServer({ client_id }), client_id);
});
