/**
 * `oidc-provider`, which is certified, with the features that Janua has: one process, its memory adapter, opaque tokens.
 * As a program it prints its address and an access token of a user, and ends with its standard input.
 */

import { fileURLToPath } from 'node:url';

import { Provider, errors } from 'oidc-provider';

import { EMAIL, REDIRECT_URI, serve } from './support.mjs';

export const RESOURCE = 'https://api.example/';

/** Starts the provider. A browser at its login page is signed in at once, and every client has the user's consent. */
export async function startReference(clients) {
  const issuer = await serve(async (request, response) => {
    if (!request.url.startsWith('/interaction/')) return handle(request, response);
    if (request.method === 'GET') return response.end('<form action=""><input name="password"></form>');
    await provider.interactionFinished(request, response, { login: { accountId: 'ada' }, consent: {} });
  });
  const enabled = { enabled: true };
  const person = { email: EMAIL, email_verified: true, name: 'Ada Quill', given_name: 'Ada', family_name: 'Quill' };
  const provider = new Provider(issuer, {
    clients,
    claims: { openid: ['sub'], email: ['email', 'email_verified'], profile: ['name', 'given_name', 'family_name'] },
    features: {
      devInteractions: { enabled: false },
      clientCredentials: enabled,
      deviceFlow: enabled,
      introspection: { enabled: true, allowedPolicy: (_, client, token) => token.clientId === client.clientId },
      revocation: enabled,
      registration: enabled,
      resourceIndicators: {
        enabled: true,
        defaultResource: (context) => (context.oidc.params.grant_type === 'client_credentials' ? RESOURCE : undefined),
        getResourceServerInfo(_, resource) {
          if (resource !== RESOURCE) throw new errors.InvalidTarget();
          return { scope: 'read' };
        },
      },
    },
    responseTypes: ['code'],
    issueRefreshToken: (_, client) => client.grantTypeAllowed('refresh_token'),
    rotateRefreshToken: true,
    findAccount: (_, sub) => ({ accountId: sub, claims: () => ({ sub, ...person }) }),
    loadExistingGrant: ({ oidc }) => grant(oidc.client.clientId, oidc.session.grantIdFor(oidc.client.clientId)),
  });
  const handle = provider.callback();

  async function grant(clientId, id) {
    const known = id && (await provider.Grant.find(id));
    if (known) return known;
    const created = new provider.Grant({ clientId, accountId: 'ada' });
    created.addOIDCScope('openid email profile offline_access');
    created.addResourceScope(RESOURCE, 'read');
    await created.save();
    return created;
  }

  async function issueAccessToken(clientId) {
    const fields = { accountId: 'ada', scope: 'openid email profile', grantId: (await grant(clientId)).jti };
    return new provider.AccessToken({ ...fields, client: await provider.Client.find(clientId) }).save();
  }
  return { issuer, issueAccessToken };
}

if (process.argv[1] === fileURLToPath(import.meta.url)) {
  const client = { client_id: 'client', client_secret: 'secret', redirect_uris: [REDIRECT_URI] };
  const { issuer, issueAccessToken } = await startReference([client]);
  console.log(JSON.stringify({ port: Number(new URL(issuer).port), accessToken: await issueAccessToken('client') }));
  process.stdin.resume().on('end', () => process.exit(0));
}
