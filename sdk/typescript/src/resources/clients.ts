import type { Body, Query } from '../api.js';
import type { CallOptions } from '../transport.js';
import { Resource } from './resource.js';

/** Applications of the tenant: with an SDK, OpenID Connect or forward authentication. Requires a secret key. */
export class Clients extends Resource {
  list(query: Query<'GET /clients'> = {}, options?: CallOptions) {
    return this.items('GET /clients', 'clients', { query }, options);
  }

  /** Creates a client. Only this result contains its `secret`, or with `sdk` its `secretKey`. */
  create(client: Body<'POST /clients'>, options?: CallOptions) {
    return this.request('POST /clients', { body: client }, options);
  }

  get(clientId: string, options?: CallOptions) {
    return this.request('GET /clients/{clientId}', { path: { clientId } }, options);
  }

  update(clientId: string, changes: Body<'PATCH /clients/{clientId}'>, options?: CallOptions) {
    return this.request('PATCH /clients/{clientId}', { path: { clientId }, body: changes }, options);
  }

  /** Deletes a client, and ends all its tokens. */
  delete(clientId: string, options?: CallOptions) {
    return this.request('DELETE /clients/{clientId}', { path: { clientId } }, options);
  }

  /** Replaces the secret. The previous one stays valid for 24 hours. */
  rotateSecret(clientId: string, options?: CallOptions) {
    return this.request('POST /clients/{clientId}/rotate-secret', { path: { clientId } }, options);
  }

  /** Checks if a user may use the client, and returns the reason. */
  checkAccess(clientId: string, userId: string, options?: CallOptions) {
    return this.request('POST /clients/{clientId}/access/check', { path: { clientId }, body: { userId } }, options);
  }

  grants(clientId: string, options?: CallOptions) {
    return this.items('GET /clients/{clientId}/grants', 'grants', { path: { clientId } }, options);
  }
}

/** APIs for which the OpenID provider issues access tokens. Requires a secret key. */
export class ResourceServers extends Resource {
  list(query: Query<'GET /resource-servers'> = {}, options?: CallOptions) {
    return this.items('GET /resource-servers', 'resourceServers', { query }, options);
  }

  create(server: Body<'POST /resource-servers'>, options?: CallOptions) {
    return this.request('POST /resource-servers', { body: server }, options);
  }

  get(resourceServerId: string, options?: CallOptions) {
    return this.request('GET /resource-servers/{resourceServerId}', { path: { resourceServerId } }, options);
  }

  update(resourceServerId: string, changes: Body<'PATCH /resource-servers/{resourceServerId}'>, options?: CallOptions) {
    const request = { path: { resourceServerId }, body: changes };
    return this.request('PATCH /resource-servers/{resourceServerId}', request, options);
  }

  delete(resourceServerId: string, options?: CallOptions) {
    return this.request('DELETE /resource-servers/{resourceServerId}', { path: { resourceServerId } }, options);
  }
}

/** Platforms whose workloads authenticate as clients. Requires a secret key. */
export class TrustedIssuers extends Resource {
  list(query: Query<'GET /trusted-issuers'> = {}, options?: CallOptions) {
    return this.items('GET /trusted-issuers', 'trustedIssuers', { query }, options);
  }

  create(issuer: Body<'POST /trusted-issuers'>, options?: CallOptions) {
    return this.request('POST /trusted-issuers', { body: issuer }, options);
  }

  get(issuerId: string, options?: CallOptions) {
    return this.request('GET /trusted-issuers/{issuerId}', { path: { issuerId } }, options);
  }

  update(issuerId: string, changes: Body<'PATCH /trusted-issuers/{issuerId}'>, options?: CallOptions) {
    const request = { path: { issuerId }, body: changes };
    return this.request('PATCH /trusted-issuers/{issuerId}', request, options);
  }

  /** Deletes an issuer, and ends the tokens of its clients. */
  delete(issuerId: string, options?: CallOptions) {
    return this.request('DELETE /trusted-issuers/{issuerId}', { path: { issuerId } }, options);
  }
}

/** Custom claims. Clients, resource servers and the setting `tokens.claims` define them. Requires a secret key. */
export class Claims extends Resource {
  /** Evaluates claims for a user, without saving them. */
  preview(request: Body<'POST /claims/preview'>, options?: CallOptions) {
    return this.request('POST /claims/preview', { body: request }, options);
  }
}

/** The clients that a user has authorized. Requires a secret key. */
export class Grants extends Resource {
  list(userId: string, options?: CallOptions) {
    return this.items('GET /users/{userId}/grants', 'grants', { path: { userId } }, options);
  }

  /** Ends the tokens of a grant, and forgets the consent. */
  revoke(userId: string, grantId: string, options?: CallOptions) {
    return this.request('DELETE /users/{userId}/grants/{grantId}', { path: { userId, grantId } }, options);
  }
}

/** The clients that the current user has authorized. */
export class OwnGrants extends Resource {
  list(options?: CallOptions) {
    return this.items('GET /users/me/grants', 'grants', {}, options);
  }

  /** Ends the tokens of a grant, and forgets the consent. */
  revoke(grantId: string, options?: CallOptions) {
    return this.request('DELETE /users/me/grants/{grantId}', { path: { grantId } }, options);
  }
}
