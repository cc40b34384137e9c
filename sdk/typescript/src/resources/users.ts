import type { Body, Query } from '../api.js';
import type { ImportLine } from '../generated/types.gen.js';
import type { CallOptions } from '../transport.js';
import { Grants } from './clients.js';
import { CurrentUser } from './me.js';
import { Resource } from './resource.js';

/** Users of the tenant. Requires a secret key, except for `me`. */
export class Users extends Resource {
  readonly me = new CurrentUser(this.client);
  readonly grants = new Grants(this.client);

  /**
   * Lists or searches users, ordered by creation time.
   *
   * `GET /users` needs the permission `users:read`.
   * @throws JanuaError with `insufficient_permissions` or a common code.
   */
  list(query: Query<'GET /users'> = {}, options?: CallOptions) {
    return this.items('GET /users', 'users', { query }, options);
  }

  /**
   * Lists the groups of a user. They grant access only while `effective` is true.
   *
   * `GET /users/{userId}/groups` needs the permission `groups:read`.
   * @throws JanuaError with `insufficient_permissions`, `resource_not_found` or a common code.
   */
  groups(userId: string, query: Query<'GET /users/{userId}/groups'> = {}, options?: CallOptions) {
    return this.items('GET /users/{userId}/groups', 'groups', { path: [userId], query }, options);
  }

  /**
   * Creates a user.
   *
   * `POST /users` needs the permission `users:write`.
   * @throws JanuaError with `insufficient_permissions`, `email_already_exists`, `identifier_taken`,
   * `mail_not_configured`, `username_taken`, `password_breached`, `weak_password` or a common code.
   */
  create(user: Body<'POST /users'>, options?: CallOptions) {
    return this.request('POST /users', { body: user }, options);
  }

  /**
   * Returns a user.
   *
   * `GET /users/{userId}` needs the permission `users:read`.
   * @throws JanuaError with `insufficient_permissions`, `resource_not_found` or a common code.
   */
  get(userId: string, options?: CallOptions) {
    return this.request('GET /users/{userId}', { path: [userId] }, options);
  }

  /**
   * Updates a user; a new password ends all sessions.
   *
   * `PATCH /users/{userId}` needs the permission `users:write`.
   * @throws JanuaError with `insufficient_permissions`, `managed_by_directory`, `resource_not_found`,
   * `email_already_exists`, `identifier_taken`, `username_taken`, `password_breached`, `weak_password` or a common
   * code.
   */
  update(userId: string, changes: Body<'PATCH /users/{userId}'>, options?: CallOptions) {
    return this.request('PATCH /users/{userId}', { path: [userId], body: changes }, options);
  }

  /**
   * Uploads the picture of a user: a PNG, JPEG or WebP file of at most 32 KiB and 1,024 pixels a side, in Base64.
   *
   * `PUT /users/{userId}/avatar` needs the permission `users:write`.
   * @throws JanuaError with `insufficient_permissions`, `resource_not_found` or a common code.
   */
  uploadAvatar(userId: string, body: Body<'PUT /users/{userId}/avatar'>, options?: CallOptions) {
    return this.request('PUT /users/{userId}/avatar', { path: [userId], body }, options);
  }

  /**
   * Removes the picture of a user.
   *
   * `DELETE /users/{userId}/avatar` needs the permission `users:write`.
   * @throws JanuaError with `insufficient_permissions`, `resource_not_found` or a common code.
   */
  deleteAvatar(userId: string, options?: CallOptions) {
    return this.request('DELETE /users/{userId}/avatar', { path: [userId] }, options);
  }

  /**
   * Deletes a user and all personal data.
   *
   * `DELETE /users/{userId}` needs the permission `users:delete`.
   * @throws JanuaError with `insufficient_permissions`, `resource_not_found`, `last_owner` or a common code.
   */
  delete(userId: string, options?: CallOptions) {
    return this.request('DELETE /users/{userId}', { path: [userId] }, options);
  }

  /**
   * Imports or updates users of another system, with their password hashes.
   *
   * `POST /users/import` needs the permission `users:write`.
   * @throws JanuaError with `insufficient_permissions` or a common code.
   */
  import(users: ImportLine[], query: Query<'POST /users/import'> = {}, options?: CallOptions) {
    const body = users.map((user) => JSON.stringify(user)).join('\n');
    return this.request('POST /users/import', { body, query }, options);
  }

  /**
   * Suspends a user and revokes all sessions.
   *
   * `POST /users/{userId}/suspend` needs the permission `users:support`.
   * @throws JanuaError with `insufficient_permissions`, `resource_not_found` or a common code.
   */
  suspend(userId: string, options?: CallOptions) {
    return this.request('POST /users/{userId}/suspend', { path: [userId] }, options);
  }

  /**
   * Reactivates a suspended user.
   *
   * `POST /users/{userId}/reactivate` needs the permission `users:support`.
   * @throws JanuaError with `insufficient_permissions`, `resource_not_found`, `member_limit_reached` or a common code.
   */
  reactivate(userId: string, options?: CallOptions) {
    return this.request('POST /users/{userId}/reactivate', { path: [userId] }, options);
  }

  /**
   * Creates a link that starts a session as the user. It works once, within 60 seconds.
   *
   * `POST /users/{userId}/impersonations` needs the permission `users:impersonate`.
   * @throws JanuaError with `approval_required`, `insufficient_permissions`, `resource_not_found` or a common code.
   */
  impersonate(userId: string, body: Body<'POST /users/{userId}/impersonations'>, options?: CallOptions) {
    return this.request('POST /users/{userId}/impersonations', { path: [userId], body }, options);
  }

  /**
   * Unlocks an account after too many failed logins.
   *
   * `POST /users/{userId}/unlock` needs the permission `users:support`.
   * @throws JanuaError with `insufficient_permissions`, `resource_not_found` or a common code.
   */
  unlock(userId: string, options?: CallOptions) {
    return this.request('POST /users/{userId}/unlock', { path: [userId] }, options);
  }

  /**
   * Removes the authenticator app, backup codes and passkeys of a user, and revokes all sessions.
   *
   * `DELETE /users/{userId}/mfa` needs the permission `users:support`.
   * @throws JanuaError with `insufficient_permissions`, `resource_not_found` or a common code.
   */
  resetMfa(userId: string, options?: CallOptions) {
    return this.request('DELETE /users/{userId}/mfa', { path: [userId] }, options);
  }

  /**
   * Ends all login methods, second factors, sessions and grants of a user, and all that the user has issued.
   *
   * `POST /users/{userId}/reset` needs the permission `users:write`.
   * @throws JanuaError with `insufficient_permissions`, `managed_by_directory`, `resource_not_found` or a common code.
   */
  reset(userId: string, options?: CallOptions) {
    return this.request('POST /users/{userId}/reset', { path: [userId] }, options);
  }

  /**
   * Lists the sessions of a user.
   *
   * `GET /users/{userId}/sessions` needs the permission `users:read`.
   * @throws JanuaError with `insufficient_permissions`, `resource_not_found` or a common code.
   */
  sessions(userId: string, options?: CallOptions) {
    return this.items('GET /users/{userId}/sessions', 'sessions', { path: [userId] }, options);
  }

  /**
   * Revokes all sessions of a user.
   *
   * `DELETE /users/{userId}/sessions` needs the permission `users:support`.
   * @throws JanuaError with `insufficient_permissions`, `resource_not_found` or a common code.
   */
  revokeSessions(userId: string, options?: CallOptions) {
    return this.request('DELETE /users/{userId}/sessions', { path: [userId] }, options);
  }

  /**
   * Revokes one session of a user.
   *
   * `DELETE /users/{userId}/sessions/{sessionId}` needs the permission `users:support`.
   * @throws JanuaError with `insufficient_permissions`, `resource_not_found` or a common code.
   */
  revokeSession(userId: string, sessionId: string, options?: CallOptions) {
    return this.request('DELETE /users/{userId}/sessions/{sessionId}', { path: [userId, sessionId] }, options);
  }

  /**
   * A user with login methods, sessions, organizations and the last failed login.
   *
   * `GET /users/{userId}/overview` needs the permission `users:read`.
   * @throws JanuaError with `insufficient_permissions`, `resource_not_found` or a common code.
   */
  overview(userId: string, options?: CallOptions) {
    return this.request('GET /users/{userId}/overview', { path: [userId] }, options);
  }

  /**
   * Returns the rules that refuse a login of the user. `clientId` adds those of an application.
   *
   * `GET /users/{userId}/login-check` needs the permission `users:read`.
   * @throws JanuaError with `insufficient_permissions`, `resource_not_found` or a common code.
   */
  checkLogin(userId: string, query: Query<'GET /users/{userId}/login-check'> = {}, options?: CallOptions) {
    return this.request('GET /users/{userId}/login-check', { path: [userId], query }, options);
  }

  /**
   * Returns everything that the server stores about the user.
   *
   * `GET /users/{userId}/export` needs the permission `users:support`.
   * @throws JanuaError with `insufficient_permissions`, `resource_not_found` or a common code.
   */
  export(userId: string, query: Query<'GET /users/{userId}/export'> = {}, options?: CallOptions) {
    return this.request('GET /users/{userId}/export', { path: [userId], query }, options);
  }

  /**
   * Lists the applications, each with the rules by which it refuses the user.
   *
   * `GET /users/{userId}/applications` needs the permission `users:read`.
   * @throws JanuaError with `insufficient_permissions`, `resource_not_found` or a common code.
   */
  applications(userId: string, query: Query<'GET /users/{userId}/applications'> = {}, options?: CallOptions) {
    return this.items('GET /users/{userId}/applications', 'applications', { path: [userId], query }, options);
  }

  /**
   * Returns the second factors of a user.
   *
   * `GET /users/{userId}/mfa` needs the permission `users:read`.
   * @throws JanuaError with `insufficient_permissions`, `resource_not_found` or a common code.
   */
  mfa(userId: string, options?: CallOptions) {
    return this.request('GET /users/{userId}/mfa', { path: [userId] }, options);
  }

  /**
   * Lists the passkeys of a user.
   *
   * `GET /users/{userId}/passkeys` needs the permission `users:read`.
   * @throws JanuaError with `insufficient_permissions`, `resource_not_found` or a common code.
   */
  passkeys(userId: string, options?: CallOptions) {
    return this.items('GET /users/{userId}/passkeys', 'passkeys', { path: [userId] }, options);
  }

  /**
   * Removes a passkey of a user.
   *
   * `DELETE /users/{userId}/passkeys/{credentialId}` needs the permission `users:support`.
   * @throws JanuaError with `insufficient_permissions`, `resource_not_found` or a common code.
   */
  deletePasskey(userId: string, credentialId: string, options?: CallOptions) {
    return this.request('DELETE /users/{userId}/passkeys/{credentialId}', { path: [userId, credentialId] }, options);
  }

  /**
   * Lists the linked provider accounts of a user.
   *
   * `GET /users/{userId}/identities` needs the permission `users:read`.
   * @throws JanuaError with `insufficient_permissions`, `resource_not_found` or a common code.
   */
  identities(userId: string, options?: CallOptions) {
    return this.items('GET /users/{userId}/identities', 'identities', { path: [userId] }, options);
  }

  /**
   * Returns a user's access token for the API of a provider.
   *
   * `GET /users/{userId}/identities/{provider}/token` needs the permission `provider_tokens:read`.
   * @throws JanuaError with `insufficient_permissions`, `resource_not_found`, `reauthorization_required` or a common
   * code.
   */
  providerToken(userId: string, provider: string, options?: CallOptions) {
    return this.request('GET /users/{userId}/identities/{provider}/token', { path: [userId, provider] }, options);
  }

  /**
   * Unlinks a provider account of a user.
   *
   * `DELETE /users/{userId}/identities/{provider}` needs the permission `users:support`.
   * @throws JanuaError with `insufficient_permissions`, `resource_not_found` or a common code.
   */
  unlinkIdentity(userId: string, provider: string, options?: CallOptions) {
    return this.request('DELETE /users/{userId}/identities/{provider}', { path: [userId, provider] }, options);
  }

  /**
   * Lists the organizations of a user.
   *
   * `GET /users/{userId}/organizations` needs the permission `users:read`.
   * @throws JanuaError with `insufficient_permissions`, `resource_not_found` or a common code.
   */
  organizations(userId: string, options?: CallOptions) {
    return this.items('GET /users/{userId}/organizations', 'organizations', { path: [userId] }, options);
  }

  /**
   * Sends a password reset, a verification or a magic link to a user.
   *
   * `POST /users/{userId}/mails` needs the permission `users:support`.
   * @throws JanuaError with `insufficient_permissions`, `login_method_disabled`, `managed_by_directory`,
   * `resource_not_found`, `mail_not_configured` or a common code.
   */
  sendMail(userId: string, mail: Body<'POST /users/{userId}/mails'>, options?: CallOptions) {
    return this.request('POST /users/{userId}/mails', { path: [userId], body: mail }, options);
  }

  /**
   * Sends a welcome mail, whose link sets a password within seven days.
   *
   * `POST /users/{userId}/welcome` needs the permission `users:write`.
   * @throws JanuaError with `insufficient_permissions`, `managed_by_directory`, `resource_not_found`,
   * `mail_not_configured` or a common code.
   */
  sendWelcome(userId: string, options?: CallOptions) {
    return this.request('POST /users/{userId}/welcome', { path: [userId] }, options);
  }

  /**
   * Creates a link with which a user sets a password. No mail is sent.
   *
   * `POST /users/{userId}/password-link` needs the permission `users:write`.
   * @throws JanuaError with `insufficient_permissions`, `login_method_disabled`, `managed_by_directory`,
   * `resource_not_found` or a common code.
   */
  createPasswordLink(userId: string, options?: CallOptions) {
    return this.request('POST /users/{userId}/password-link', { path: [userId] }, options);
  }

  /**
   * Checks permissions of a user. Users can check their own ones.
   *
   * `POST /users/{userId}/permissions/check` needs the access token of a session, or a secret key with the permission
   * `users:read`.
   * @throws JanuaError with `insufficient_permissions`, `ip_not_allowed`, `mfa_required`, `sso_required`,
   * `organization_not_found`, `resource_not_found` or a common code.
   */
  checkPermissions(userId: string, check: Body<'POST /users/{userId}/permissions/check'>, options?: CallOptions) {
    return this.request('POST /users/{userId}/permissions/check', { path: [userId], body: check }, options);
  }

  /**
   * Lists the permissions of a user in an organization, and the additional ones for up to 200 resources.
   *
   * `POST /users/{userId}/permissions/list` needs the access token of a session, or a secret key with the permission
   * `users:read`.
   * @throws JanuaError with `insufficient_permissions`, `ip_not_allowed`, `mfa_required`, `sso_required`,
   * `organization_not_found`, `resource_not_found` or a common code.
   */
  listPermissions(userId: string, body: Body<'POST /users/{userId}/permissions/list'> = {}, options?: CallOptions) {
    return this.request('POST /users/{userId}/permissions/list', { path: [userId], body }, options);
  }
}
