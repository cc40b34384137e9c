/** The systems of the customer: its OpenID provider, its directory and its DNS zone. */
import { once } from 'node:events';
import http from 'node:http';
import net from 'node:net';

import { newSecret } from '../../../sdk/typescript/test/support/applications.js';
import { createMemoryAdapter } from '../../../target/peers/oidc/node_modules/oidc-provider/lib/adapters/memory_adapter.js';
import { Provider } from '../../../target/peers/oidc/node_modules/oidc-provider/lib/index.js';
import { takeSite } from '../deployment/index.mjs';

/** Returns the claims for an address such as `ada.lund@example.com`. */
function claimsOf(email) {
  const [given_name, family_name] = email.split(/[.@]/).map((name) => name[0].toUpperCase() + name.slice(1));
  return { sub: email, email, email_verified: true, given_name, family_name, groups: ['staff'] };
}

const CONFIGURATION = {
  // Each change of the client creates a new provider. The shared storage keeps the employees' sessions.
  adapter: createMemoryAdapter(),
  claims: { openid: ['sub'], email: ['email', 'email_verified'], profile: ['given_name', 'family_name', 'groups'] },
  findAccount: (_, email) => ({ accountId: email, claims: () => claimsOf(email) }),
  // The company has consented for its employees.
  async loadExistingGrant({ oidc: { provider, client, session } }) {
    const grant = new provider.Grant({ clientId: client.clientId, accountId: session.accountId });
    grant.addOIDCScope('openid email profile');
    await grant.save();
    return grant;
  },
};

/** `oidc-provider` behind nginx. Its own login page accepts every password. */
export class IdentityProvider {
  #client;
  #respond;

  static async start() {
    const { url, port } = takeSite();
    const provider = Object.assign(new IdentityProvider(), { url });
    const server = http.createServer((request, response) => {
      // Its page would load a font from the internet.
      response.setHeader('Content-Security-Policy', "style-src 'unsafe-inline'");
      request.headers['x-forwarded-proto'] = 'https';
      provider.#respond(request, response);
    });
    await once(server.listen(port, '127.0.0.1').unref(), 'listening');
    return provider;
  }

  /** Registers the only client, and returns the values for the setup page. */
  register(callbackUrl) {
    this.#client = { client_id: 'trellis', redirect_uris: [callbackUrl] };
    return { issuer: this.url, clientId: this.#client.client_id, clientSecret: this.renewSecret() };
  }

  renewSecret() {
    this.#changeClient({ client_secret: newSecret(), client_secret_expires_at: 0 });
    return this.#client.client_secret;
  }

  expireSecret() {
    this.#changeClient({ client_secret_expires_at: 1 });
  }

  #changeClient(changes) {
    this.#client = { ...this.#client, ...changes };
    const provider = new Provider(this.url, { ...CONFIGURATION, clients: [this.#client] });
    provider.proxy = true;
    this.#respond = provider.callback();
  }
}

/** A SCIM client. Each method returns the status of its response. */
export class Directory {
  #ids = new Map();

  constructor(url, token) {
    Object.assign(this, { url, token });
  }

  create({ email, firstName, lastName }) {
    return this.#send('POST', '/Users', {
      schemas: ['urn:ietf:params:scim:schemas:core:2.0:User'],
      userName: email,
      name: { givenName: firstName, familyName: lastName },
      emails: [{ value: email, type: 'work', primary: true }],
      active: true,
    });
  }

  setActive({ email }, value) {
    return this.#send('PATCH', `/Users/${this.#ids.get(email)}`, {
      schemas: ['urn:ietf:params:scim:api:messages:2.0:PatchOp'],
      Operations: [{ op: 'replace', path: 'active', value }],
    });
  }

  async #send(method, path, body) {
    const headers = { Authorization: `Bearer ${this.token}`, 'Content-Type': 'application/scim+json' };
    const response = await fetch(this.url + path, { method, headers, body: JSON.stringify(body) });
    const { id, userName } = await response.json();
    if (response.ok) this.#ids.set(userName, id);
    return response.status;
  }
}

/** Publishes a TXT record at the name server that `mod.rs` has started. */
export async function publishRecord(name, value) {
  await once(net.connect(process.env.REGISTRAR_PORT, '127.0.0.1').end(`${name} ${value}`).resume(), 'close');
}
