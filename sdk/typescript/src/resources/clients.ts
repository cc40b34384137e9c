import type { Body, Query } from '../api.js';
import type { CallOptions } from '../transport.js';
import { Resource } from './resource.js';

/** Applications of the tenant: with an SDK, OpenID Connect or forward authentication. Requires a secret key. */
export class Clients extends Resource {
  /**
   * Lists the OAuth clients.
   *
   * `GET /clients` needs the permission `clients:read`.
   * @throws JanuaError with `insufficient_permissions` or a common code.
   */
  list(query: Query<'GET /clients'> = {}, options?: CallOptions) {
    return this.items('GET /clients', 'clients', { query }, options);
  }

  /**
   * Creates a client. Only this result contains its `secret`, or with `sdk` its `secretKey`.
   *
   * `POST /clients` needs the permission `clients:write`.
   * @throws JanuaError with `insufficient_permissions`, `identifier_taken` or a common code.
   */
  create(client: Body<'POST /clients'>, options?: CallOptions) {
    return this.request('POST /clients', { body: client }, options);
  }

  /**
   * Returns an OAuth client.
   *
   * `GET /clients/{clientId}` needs the permission `clients:read`.
   * @throws JanuaError with `insufficient_permissions`, `resource_not_found` or a common code.
   */
  get(clientId: string, options?: CallOptions) {
    return this.request('GET /clients/{clientId}', { path: [clientId] }, options);
  }

  /**
   * Changes an OAuth client; disabling it ends all its tokens.
   *
   * `PATCH /clients/{clientId}` needs the permission `clients:write`.
   * @throws JanuaError with `insufficient_permissions`, `resource_not_found`, `identifier_taken`, `managed_resource`,
   * `precondition_failed` or a common code.
   */
  update(clientId: string, changes: Body<'PATCH /clients/{clientId}'>, options?: CallOptions) {
    return this.request('PATCH /clients/{clientId}', { path: [clientId], body: changes }, options);
  }

  /**
   * Deletes a client, and ends all its tokens.
   *
   * `DELETE /clients/{clientId}` needs the permission `clients:write`.
   * @throws JanuaError with `insufficient_permissions`, `resource_not_found`, `managed_resource` or a common code.
   */
  delete(clientId: string, options?: CallOptions) {
    return this.request('DELETE /clients/{clientId}', { path: [clientId] }, options);
  }

  /**
   * Replaces the secret. The previous one stays valid for 24 hours.
   *
   * `POST /clients/{clientId}/rotate-secret` needs the permission `clients:write`.
   * @throws JanuaError with `insufficient_permissions`, `resource_not_found` or a common code.
   */
  rotateSecret(clientId: string, options?: CallOptions) {
    return this.request('POST /clients/{clientId}/rotate-secret', { path: [clientId] }, options);
  }

  /**
   * Checks if a user may use the client, and returns the reason.
   *
   * `POST /clients/{clientId}/access/check` needs the permission `clients:read`.
   * @throws JanuaError with `insufficient_permissions`, `resource_not_found` or a common code.
   */
  checkAccess(clientId: string, userId: string, options?: CallOptions) {
    return this.request('POST /clients/{clientId}/access/check', { path: [clientId], body: { userId } }, options);
  }

  /**
   * Lists the grants of an OAuth client.
   *
   * `GET /clients/{clientId}/grants` needs the permission `clients:read`.
   * @throws JanuaError with `insufficient_permissions`, `resource_not_found` or a common code.
   */
  grants(clientId: string, options?: CallOptions) {
    return this.items('GET /clients/{clientId}/grants', 'grants', { path: [clientId] }, options);
  }
}

/** APIs for which the OpenID provider issues access tokens. Requires a secret key. */
export class ResourceServers extends Resource {
  /**
   * Lists the resource servers.
   *
   * `GET /resource-servers` needs the permission `clients:read`.
   * @throws JanuaError with `insufficient_permissions` or a common code.
   */
  list(query: Query<'GET /resource-servers'> = {}, options?: CallOptions) {
    return this.items('GET /resource-servers', 'resourceServers', { query }, options);
  }

  /**
   * Creates a resource server: an API for which clients request access tokens.
   *
   * `POST /resource-servers` needs the permission `clients:write`.
   * @throws JanuaError with `insufficient_permissions`, `identifier_taken` or a common code.
   */
  create(server: Body<'POST /resource-servers'>, options?: CallOptions) {
    return this.request('POST /resource-servers', { body: server }, options);
  }

  /**
   * Returns a resource server.
   *
   * `GET /resource-servers/{resourceServerId}` needs the permission `clients:read`.
   * @throws JanuaError with `insufficient_permissions`, `resource_not_found` or a common code.
   */
  get(resourceServerId: string, options?: CallOptions) {
    return this.request('GET /resource-servers/{resourceServerId}', { path: [resourceServerId] }, options);
  }

  /**
   * Changes a resource server.
   *
   * `PATCH /resource-servers/{resourceServerId}` needs the permission `clients:write`.
   * @throws JanuaError with `insufficient_permissions`, `resource_not_found`, `managed_resource` or a common code.
   */
  update(resourceServerId: string, changes: Body<'PATCH /resource-servers/{resourceServerId}'>, options?: CallOptions) {
    const request = { path: { resourceServerId }, body: changes };
    return this.request('PATCH /resource-servers/{resourceServerId}', request, options);
  }

  /**
   * Deletes a resource server, which ends its tokens.
   *
   * `DELETE /resource-servers/{resourceServerId}` needs the permission `clients:write`.
   * @throws JanuaError with `insufficient_permissions`, `resource_not_found`, `managed_resource` or a common code.
   */
  delete(resourceServerId: string, options?: CallOptions) {
    return this.request('DELETE /resource-servers/{resourceServerId}', { path: [resourceServerId] }, options);
  }
}

/** Platforms whose workloads authenticate as clients. Requires a secret key. */
export class TrustedIssuers extends Resource {
  /**
   * Lists the trusted issuers.
   *
   * `GET /trusted-issuers` needs the permission `clients:read`.
   * @throws JanuaError with `insufficient_permissions` or a common code.
   */
  list(query: Query<'GET /trusted-issuers'> = {}, options?: CallOptions) {
    return this.items('GET /trusted-issuers', 'trustedIssuers', { query }, options);
  }

  /**
   * Trusts an issuer whose workloads authenticate as clients.
   *
   * `POST /trusted-issuers` needs the permission `clients:write`.
   * @throws JanuaError with `insufficient_permissions` or a common code.
   */
  create(issuer: Body<'POST /trusted-issuers'>, options?: CallOptions) {
    return this.request('POST /trusted-issuers', { body: issuer }, options);
  }

  /**
   * Returns a trusted issuer.
   *
   * `GET /trusted-issuers/{issuerId}` needs the permission `clients:read`.
   * @throws JanuaError with `insufficient_permissions`, `resource_not_found` or a common code.
   */
  get(issuerId: string, options?: CallOptions) {
    return this.request('GET /trusted-issuers/{issuerId}', { path: [issuerId] }, options);
  }

  /**
   * Changes a trusted issuer; disabling it ends the tokens of its clients.
   *
   * `PATCH /trusted-issuers/{issuerId}` needs the permission `clients:write`.
   * @throws JanuaError with `insufficient_permissions`, `resource_not_found`, `managed_resource` or a common code.
   */
  update(issuerId: string, changes: Body<'PATCH /trusted-issuers/{issuerId}'>, options?: CallOptions) {
    const request = { path: { issuerId }, body: changes };
    return this.request('PATCH /trusted-issuers/{issuerId}', request, options);
  }

  /**
   * Deletes an issuer, and ends the tokens of its clients.
   *
   * `DELETE /trusted-issuers/{issuerId}` needs the permission `clients:write`.
   * @throws JanuaError with `insufficient_permissions`, `resource_not_found`, `managed_resource` or a common code.
   */
  delete(issuerId: string, options?: CallOptions) {
    return this.request('DELETE /trusted-issuers/{issuerId}', { path: [issuerId] }, options);
  }
}

/** Custom claims. Clients, resource servers and the setting `tokens.claims` define them. Requires a secret key. */
export class Claims extends Resource {
  /**
   * Evaluates claims for a user, without saving them.
   *
   * `POST /claims/preview` needs the permission `users:read`.
   * @throws JanuaError with `insufficient_permissions`, `organization_not_found` or a common code.
   */
  preview(request: Body<'POST /claims/preview'>, options?: CallOptions) {
    return this.request('POST /claims/preview', { body: request }, options);
  }
}

/** The clients that a user has authorized. Requires a secret key. */
export class Grants extends Resource {
  /**
   * Lists the clients that a user has authorized.
   *
   * `GET /users/{userId}/grants` needs the permission `users:read`.
   * @throws JanuaError with `insufficient_permissions`, `resource_not_found` or a common code.
   */
  list(userId: string, options?: CallOptions) {
    return this.items('GET /users/{userId}/grants', 'grants', { path: [userId] }, options);
  }

  /**
   * Ends the tokens of a grant, and forgets the consent.
   *
   * `DELETE /users/{userId}/grants/{grantId}` needs the permission `users:write`.
   * @throws JanuaError with `insufficient_permissions`, `resource_not_found` or a common code.
   */
  revoke(userId: string, grantId: string, options?: CallOptions) {
    return this.request('DELETE /users/{userId}/grants/{grantId}', { path: [userId, grantId] }, options);
  }
}

/** The clients that the current user has authorized. */
export class OwnGrants extends Resource {
  /**
   * Lists the clients that the current user has authorized.
   *
   * `GET /users/me/grants` needs the access token of a session.
   * @throws JanuaError with `insufficient_permissions` or a common code.
   */
  list(options?: CallOptions) {
    return this.items('GET /users/me/grants', 'grants', {}, options);
  }

  /**
   * Ends the tokens of a grant, and forgets the consent.
   *
   * `DELETE /users/me/grants/{grantId}` needs the access token of a session.
   * @throws JanuaError with `insufficient_permissions`, `resource_not_found` or a common code.
   */
  revoke(grantId: string, options?: CallOptions) {
    return this.request('DELETE /users/me/grants/{grantId}', { path: [grantId] }, options);
  }
}
