import type { Body, Output, Query } from '../api.js';
import type { CallOptions } from '../transport.js';
import { Resource } from './resource.js';

type Page = Query<'GET /users/me/access-keys'>;
type PersonalKey = Body<'POST /users/me/access-keys'>;

/** A valid access key. `userId` is null for the key of an organization. */
export type VerifiedAccessKey = Extract<Output<'POST /access-keys/verify'>, { keyId: string }> & { valid: true };

/** Keys for your own API. Only the results of `create` and `rotate` contain the secret. */
export class AccessKeys extends Resource {
  readonly me = new OwnKeys(this.client);
  readonly users = new UserKeys(this.client);
  readonly organizations = new OrganizationKeys(this.client);

  /**
   * Checks a key that your API has received. Requires a secret key. A wrong checksum needs no request.
   *
   * `POST /access-keys/verify` needs the permission `access_keys:read`.
   * @throws JanuaError with `insufficient_permissions` or a common code.
   */
  async verify(body: Body<'POST /access-keys/verify'>, options?: CallOptions) {
    const result = hasChecksum(body.key) && (await this.request('POST /access-keys/verify', { body }, options));
    return (result || { valid: false }) as VerifiedAccessKey | { valid: false };
  }
}

/** Personal keys of the current user. `create` and `rotate` need a recent login. */
export class OwnKeys extends Resource {
  /**
   * Lists your access keys.
   *
   * `GET /users/me/access-keys` needs the access token of a session.
   * @throws JanuaError with `insufficient_permissions` or a common code.
   */
  list(query: Page = {}, options?: CallOptions) {
    return this.items('GET /users/me/access-keys', 'accessKeys', { query }, options);
  }

  /**
   * Creates a personal access key.
   *
   * `POST /users/me/access-keys` needs the access token of a session.
   * @throws JanuaError with `feature_not_enabled`, `insufficient_permissions`, `ip_not_allowed`, `mfa_required`,
   * `sso_required`, `organization_not_found` or a common code.
   */
  create(body: PersonalKey, options?: CallOptions) {
    return this.request('POST /users/me/access-keys', { body }, options);
  }

  /**
   * Replaces the secret of your access key.
   *
   * `POST /users/me/access-keys/{accessKeyId}/rotate` needs the access token of a session.
   * @throws JanuaError with `feature_not_enabled`, `insufficient_permissions`, `ip_not_allowed`, `mfa_required`,
   * `sso_required`, `organization_not_found`, `resource_not_found` or a common code.
   */
  rotate(accessKeyId: string, options?: CallOptions) {
    return this.request('POST /users/me/access-keys/{accessKeyId}/rotate', { path: [accessKeyId] }, options);
  }

  /**
   * Revokes your access key.
   *
   * `DELETE /users/me/access-keys/{accessKeyId}` needs the access token of a session.
   * @throws JanuaError with `insufficient_permissions`, `resource_not_found` or a common code.
   */
  revoke(accessKeyId: string, options?: CallOptions) {
    return this.request('DELETE /users/me/access-keys/{accessKeyId}', { path: [accessKeyId] }, options);
  }
}

/** Personal keys of any user. Requires a secret key. */
export class UserKeys extends Resource {
  /**
   * Lists the access keys of a user.
   *
   * `GET /users/{userId}/access-keys` needs the permission `access_keys:read`.
   * @throws JanuaError with `insufficient_permissions`, `resource_not_found` or a common code.
   */
  list(userId: string, query: Page = {}, options?: CallOptions) {
    return this.items('GET /users/{userId}/access-keys', 'accessKeys', { path: [userId], query }, options);
  }

  /**
   * Creates an access key of a user.
   *
   * `POST /users/{userId}/access-keys` needs the permission `access_keys:write`.
   * @throws JanuaError with `feature_not_enabled`, `insufficient_permissions`, `ip_not_allowed`, `mfa_required`,
   * `sso_required`, `organization_not_found`, `resource_not_found` or a common code.
   */
  create(userId: string, body: PersonalKey, options?: CallOptions) {
    return this.request('POST /users/{userId}/access-keys', { path: [userId], body }, options);
  }

  /**
   * Replaces the secret of a user's access key.
   *
   * `POST /users/{userId}/access-keys/{accessKeyId}/rotate` needs the permission `access_keys:write`.
   * @throws JanuaError with `feature_not_enabled`, `insufficient_permissions`, `ip_not_allowed`, `mfa_required`,
   * `sso_required`, `organization_not_found`, `resource_not_found` or a common code.
   */
  rotate(userId: string, accessKeyId: string, options?: CallOptions) {
    const path = { userId, accessKeyId };
    return this.request('POST /users/{userId}/access-keys/{accessKeyId}/rotate', { path }, options);
  }

  /**
   * Revokes an access key of a user.
   *
   * `DELETE /users/{userId}/access-keys/{accessKeyId}` needs the permission `access_keys:write`.
   * @throws JanuaError with `insufficient_permissions`, `resource_not_found` or a common code.
   */
  revoke(userId: string, accessKeyId: string, options?: CallOptions) {
    const path = { userId, accessKeyId };
    return this.request('DELETE /users/{userId}/access-keys/{accessKeyId}', { path }, options);
  }
}

/** Keys of an organization, each with a role. */
export class OrganizationKeys extends Resource {
  /**
   * Lists the access keys of an organization.
   *
   * `GET /organizations/{orgId}/access-keys` needs the permission `access_keys:read` in the organization.
   * @throws JanuaError with `insufficient_permissions`, `ip_not_allowed`, `mfa_required`, `sso_required`,
   * `organization_not_found`, `resource_not_found` or a common code.
   */
  list(orgId: string, query: Page = {}, options?: CallOptions) {
    return this.items('GET /organizations/{orgId}/access-keys', 'accessKeys', { path: [orgId], query }, options);
  }

  /**
   * Creates an access key of an organization.
   *
   * `POST /organizations/{orgId}/access-keys` needs the permission `access_keys:write` in the organization.
   * @throws JanuaError with `feature_not_enabled`, `insufficient_permissions`, `ip_not_allowed`, `mfa_required`,
   * `sso_required`, `organization_not_found`, `resource_not_found` or a common code.
   */
  create(orgId: string, body: Body<'POST /organizations/{orgId}/access-keys'>, options?: CallOptions) {
    return this.request('POST /organizations/{orgId}/access-keys', { path: [orgId], body }, options);
  }

  /**
   * Replaces the secret of an organization's access key.
   *
   * `POST /organizations/{orgId}/access-keys/{accessKeyId}/rotate` needs the permission `access_keys:write` in the
   * organization.
   * @throws JanuaError with `feature_not_enabled`, `insufficient_permissions`, `ip_not_allowed`, `mfa_required`,
   * `sso_required`, `organization_not_found`, `resource_not_found` or a common code.
   */
  rotate(orgId: string, accessKeyId: string, options?: CallOptions) {
    const path = { orgId, accessKeyId };
    return this.request('POST /organizations/{orgId}/access-keys/{accessKeyId}/rotate', { path }, options);
  }

  /**
   * Revokes an access key of an organization.
   *
   * `DELETE /organizations/{orgId}/access-keys/{accessKeyId}` needs the permission `access_keys:write` in the
   * organization.
   * @throws JanuaError with `insufficient_permissions`, `ip_not_allowed`, `mfa_required`, `sso_required`,
   * `organization_not_found`, `resource_not_found` or a common code.
   */
  revoke(orgId: string, accessKeyId: string, options?: CallOptions) {
    const path = { orgId, accessKeyId };
    return this.request('DELETE /organizations/{orgId}/access-keys/{accessKeyId}', { path }, options);
  }
}

/** True if a key ends with the CRC-32 of the text before it. */
function hasChecksum(key: string): boolean {
  if (!/^jak_[\da-z]{1,7}_[\w-]{43}[\da-f]{8}$/.test(key)) return false;
  let crc = -1;
  for (const character of key.slice(0, -8)) {
    crc ^= character.charCodeAt(0);
    for (let bit = 0; bit < 8; bit++) crc = (crc >>> 1) ^ (crc & 1 ? 0xedb88320 : 0);
  }
  return ~crc >>> 0 === parseInt(key.slice(-8), 16);
}
