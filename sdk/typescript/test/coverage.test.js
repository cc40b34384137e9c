import assert from 'node:assert/strict';
import test from 'node:test';

import { JanuaClient, memoryStorage } from '@janua/sdk';

import { server } from './support/node.js';

/** Operations without a method. `request` can still send them. */
const WITHOUT_METHOD = {
  'the method `update` sends the equivalent PATCH request': ['PUT /organizations/{orgId}', 'PUT /webhooks/{webhookId}'],
  'only the console has the cookie of an administrator': [/ \/admin\/me\b/],
  'they serve the dialogs of the console': [
    'GET /users/{userId}/preview',
    'POST /admin/administrators/{administratorId}/invitation',
    'POST /tenant/previews',
  ],
  'only browsers post the response of a SAML identity provider': ['POST /auth/saml/{tenantId}/{connectionId}/acs'],
  'only browsers load the interactive documentation': [/^GET \/docs\b/],
  'only phones load the files that name the apps': [
    'GET /.well-known/apple-app-site-association',
    'GET /.well-known/assetlinks.json',
  ],
  'only browsers load an uploaded image': [
    'GET /tenants/{tenantId}/logos/{scheme}',
    'GET /tenants/{tenantId}/pictures/{pictureId}',
  ],
};

test('the client has a method for each operation of the API', async () => {
  const { paths } = await server.service.openapi();
  const operations = Object.entries(paths).flatMap(([path, methods]) =>
    Object.keys(methods).map((method) => `${method.toUpperCase()} ${path}`),
  );
  const called = new Set(await callEverything());
  const isCalled = (operation) => {
    const pattern = new RegExp(`^${operation.replaceAll('.', '\\.').replace(/{\w+}/g, 'x')}$`);
    return [...called].some((request) => pattern.test(request));
  };
  const exceptions = Object.values(WITHOUT_METHOD).flat();
  const isException = (operation) =>
    exceptions.some((exception) => exception === operation || (exception.test?.(operation) ?? false));

  assert.ok(operations.length > 150);
  assert.deepEqual(
    operations.filter((operation) => !isCalled(operation) && !isException(operation)),
    [],
  );
});

/** Calls each method of the client, and returns the requests. Each path parameter is `x`. */
async function callEverything() {
  const requests = [];
  const janua = new JanuaClient({
    baseUrl: 'http://janua.test',
    storage: memoryStorage(),
    fetch: async (url, { method }) => {
      requests.push(`${method} ${new URL(url).pathname}`);
      const isStream = /stream|audit\/export$/.test(url);
      return isStream ? new Response('data: {}\n\n') : Response.json({ success: true, data: {} });
    },
  });
  for (const group of groupsOf(janua)) {
    for (const name of Object.getOwnPropertyNames(Object.getPrototypeOf(group))) {
      if (['constructor', 'request', 'items'].includes(name)) continue;
      // An array is a path parameter, an object and a list at the same time.
      const result = group[name](['x'], ['x'], ['x']);
      if (typeof result === 'string') requests.push(`GET ${new URL(result).pathname}`);
      else if (result.next) await result.next().then(() => result.return());
      else await result;
    }
  }
  // Only a key with the right checksum causes a request.
  await janua.accessKeys.verify({ key: `jak_1_${'x'.repeat(43)}e6778e01` });
  return requests;
}

function groupsOf(parent) {
  const groups = Object.entries(parent).filter(([name, value]) => name !== 'client' && name !== 'session' && value);
  return groups.flatMap(([, group]) => [group, ...groupsOf(group)]);
}
