/**
 * The node under test. Environment variables contain its address and keys; `tests/sdk` starts it.
 */
import { JanuaClient, memoryStorage } from '@janua/sdk';

export const baseUrl = process.env.JANUA_URL;

/** A client with the secret key. */
export const server = new JanuaClient({ baseUrl, apiKey: process.env.JANUA_SECRET_KEY });

export const operator = server.withToken(process.env.JANUA_OPERATOR_TOKEN);

export const password = 'Eight-loud-rivers-93!';

let count = 0;

/** Returns an email address that no other test uses. */
export function newEmail(name = 'user') {
  return `${name}-${process.pid}-${Date.now()}-${count++}@example.com`;
}

/** Returns a client whose user is signed in. */
export async function signUp(options = {}) {
  const janua = new JanuaClient({ baseUrl, storage: memoryStorage(), ...options });
  const { user } = await janua.auth.register({ email: newEmail(), password });
  return { janua, user };
}

/** Creates a tenant of its own. */
export function createTenant(settings) {
  return operator.admin.tenants.create({ slug: `tenant-${process.pid}-${Date.now()}-${count++}`, settings });
}

/** Creates an application with an SDK in a tenant. */
export function createApplication({ secretKey }, origin, fields) {
  return new JanuaClient({ baseUrl, apiKey: secretKey }).clients.create({ name: 'My app', sdk: { origin }, ...fields });
}

/** Registers an API, and returns a token of the OpenID provider for each of its scopes. */
export async function createServiceTokens({ id, secretKey }, identifier, scopes) {
  const { resourceServers, clients } = new JanuaClient({ baseUrl, apiKey: secretKey });
  await resourceServers.create({
    name: 'API',
    identifier,
    scopes: scopes.map((name) => ({ name, description: name })),
  });
  const resources = [{ identifier, scopes }];
  const { clientId, secret } = await clients.create({ name: 'Job', grantTypes: ['client_credentials'], resources });
  const form = { grant_type: 'client_credentials', client_id: clientId, client_secret: secret };
  const issue = async (scope) => {
    const body = new URLSearchParams({ ...form, scope });
    return (await (await fetch(`${baseUrl}/tenants/${id}/oauth/token`, { method: 'POST', body })).json()).access_token;
  };
  return Promise.all(scopes.map(issue));
}

/** The option of `verifyAccessToken` for a token from the REST API. */
export const ANY_CLIENT = { allowAnyClient: true };
