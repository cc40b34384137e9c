// A real OpenID Connect issuer: oidc-provider, on a free port of the loopback. Its one argument is
// {clients, person}: the registered clients, and who is signed in to it. It prints its address, and
// ends with its standard input.
import { createServer } from 'node:http';
import { Provider } from 'oidc-provider';

const { clients, person } = JSON.parse(process.argv[2]);
const server = createServer();
// By default Node.js closes a connection after about five idle seconds. A test that waits for a command
// does not notice that, and would send its next request on the closed connection.
server.keepAliveTimeout = 0;
await new Promise((ready) => server.listen(0, '127.0.0.1', ready));
const issuer = `http://127.0.0.1:${server.address().port}`;

const isRefresh = (context) => context.oidc.params?.grant_type === 'refresh_token';

const provider = new Provider(issuer, {
  clients,
  claims: {
    openid: ['sub'],
    email: ['email', 'email_verified'],
    profile: ['name', 'given_name', 'family_name', 'picture', 'groups'],
  },
  features: { devInteractions: { enabled: false } },
  pkce: { required: () => true },
  // A second use of a refresh token revokes its grant.
  rotateRefreshToken: true,
  // Janua refreshes a minute before the expiry: the first token at once, each further one after 10 seconds.
  ttl: { AccessToken: (context) => (isRefresh(context) ? 70 : 30) },
  interactions: { url: (_, interaction) => `/interaction/${interaction.uid}` },
  findAccount: (_, sub) => ({ accountId: sub, claims: () => person }),
  // Whoever signs in has agreed.
  async loadExistingGrant(context) {
    const grant = new context.oidc.provider.Grant({
      clientId: context.oidc.client.clientId,
      accountId: context.oidc.session.accountId,
    });
    grant.addOIDCScope('openid email profile offline_access');
    await grant.save();
    return grant;
  },
});

let refreshes = 0;
for (const event of ['grant.success', 'grant.error']) {
  provider.on(event, (context) => (refreshes += Number(isRefresh(context))));
}

const answer = provider.callback();
server.on('request', async (request, response) => {
  if (request.url === '/refreshes') return response.end(String(refreshes));
  if (!request.url.startsWith('/interaction/')) return answer(request, response);
  const login = { accountId: person.sub };
  await provider.interactionFinished(request, response, { login, consent: {} });
});

console.log(JSON.stringify({ event: 'listening', issuer }));
process.stdin.resume().on('end', () => process.exit(0));
