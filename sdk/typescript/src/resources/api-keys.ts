import type { Body, Query } from '../api.js';
import type { CallOptions } from '../transport.js';
import { Resource } from './resource.js';

/** API keys of the tenant. Requires a secret key. */
export class ApiKeys extends Resource {
  /**
   * Lists the tenant's API keys.
   *
   * `GET /api-keys` needs the permission `api_keys:read`.
   * @throws JanuaError with `insufficient_permissions` or a common code.
   */
  list(query: Query<'GET /api-keys'> = {}, options?: CallOptions) {
    return this.items('GET /api-keys', 'apiKeys', { query }, options);
  }

  /**
   * Creates a key. Only this result contains its text. A `privileged` key can obtain the login of a user.
   *
   * `POST /api-keys` needs the permission `api_keys:write`.
   * @throws JanuaError with `insufficient_permissions` or a common code.
   */
  create(apiKey: Body<'POST /api-keys'>, options?: CallOptions) {
    return this.request('POST /api-keys', { body: apiKey }, options);
  }

  /**
   * Returns an API key.
   *
   * `GET /api-keys/{keyId}` needs the permission `api_keys:read`.
   * @throws JanuaError with `insufficient_permissions`, `resource_not_found` or a common code.
   */
  get(keyId: string, options?: CallOptions) {
    return this.request('GET /api-keys/{keyId}', { path: [keyId] }, options);
  }

  /**
   * Updates an API key's name, scopes, expiry or rate limit.
   *
   * `PATCH /api-keys/{keyId}` needs the permission `api_keys:write`.
   * @throws JanuaError with `insufficient_permissions`, `resource_not_found`, `managed_resource` or a common code.
   */
  update(keyId: string, changes: Body<'PATCH /api-keys/{keyId}'>, options?: CallOptions) {
    return this.request('PATCH /api-keys/{keyId}', { path: [keyId], body: changes }, options);
  }

  /**
   * Replaces the text of a key. The previous one stays valid for 24 hours.
   *
   * `POST /api-keys/{keyId}/rotate` needs the permission `api_keys:write`.
   * @throws JanuaError with `insufficient_permissions`, `resource_not_found` or a common code.
   */
  rotate(keyId: string, options?: CallOptions) {
    return this.request('POST /api-keys/{keyId}/rotate', { path: [keyId] }, options);
  }

  /**
   * Revokes an API key; its requests in progress fail.
   *
   * `DELETE /api-keys/{keyId}` needs the permission `api_keys:write`.
   * @throws JanuaError with `insufficient_permissions`, `resource_not_found` or a common code.
   */
  revoke(keyId: string, options?: CallOptions) {
    return this.request('DELETE /api-keys/{keyId}', { path: [keyId] }, options);
  }
}
