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

  list(query: Query<'GET /users'> = {}, options?: CallOptions) {
    return this.items('GET /users', 'users', { query }, options);
  }

  /** Lists the groups of a user. They grant access only while `effective` is true. */
  groups(userId: string, query: Query<'GET /users/{userId}/groups'> = {}, options?: CallOptions) {
    return this.items('GET /users/{userId}/groups', 'groups', { path: { userId }, query }, options);
  }

  create(user: Body<'POST /users'>, options?: CallOptions) {
    return this.request('POST /users', { body: user }, options);
  }

  get(userId: string, options?: CallOptions) {
    return this.request('GET /users/{userId}', { path: { userId } }, options);
  }

  update(userId: string, changes: Body<'PATCH /users/{userId}'>, options?: CallOptions) {
    return this.request('PATCH /users/{userId}', { path: { userId }, body: changes }, options);
  }

  delete(userId: string, options?: CallOptions) {
    return this.request('DELETE /users/{userId}', { path: { userId } }, options);
  }

  /** Imports or updates users of another system, with their password hashes. */
  import(users: ImportLine[], query: Query<'POST /users/import'> = {}, options?: CallOptions) {
    const body = users.map((user) => JSON.stringify(user)).join('\n');
    return this.request('POST /users/import', { body, query }, options);
  }

  /** Suspends a user and revokes all sessions. */
  suspend(userId: string, options?: CallOptions) {
    return this.request('POST /users/{userId}/suspend', { path: { userId } }, options);
  }

  reactivate(userId: string, options?: CallOptions) {
    return this.request('POST /users/{userId}/reactivate', { path: { userId } }, options);
  }

  /** Creates a link that starts a session as the user. It works once, within 60 seconds. */
  impersonate(userId: string, body: Body<'POST /users/{userId}/impersonations'>, options?: CallOptions) {
    return this.request('POST /users/{userId}/impersonations', { path: { userId }, body }, options);
  }

  /** Unlocks an account after too many failed logins. */
  unlock(userId: string, options?: CallOptions) {
    return this.request('POST /users/{userId}/unlock', { path: { userId } }, options);
  }

  /** Removes the authenticator app, backup codes and required passkeys of a user, and revokes all sessions. */
  resetMfa(userId: string, options?: CallOptions) {
    return this.request('DELETE /users/{userId}/mfa', { path: { userId } }, options);
  }

  /** Ends all login methods, second factors, sessions and grants of a user, and all that the user has issued. */
  reset(userId: string, options?: CallOptions) {
    return this.request('POST /users/{userId}/reset', { path: { userId } }, options);
  }

  sessions(userId: string, options?: CallOptions) {
    return this.items('GET /users/{userId}/sessions', 'sessions', { path: { userId } }, options);
  }

  revokeSessions(userId: string, options?: CallOptions) {
    return this.request('DELETE /users/{userId}/sessions', { path: { userId } }, options);
  }

  revokeSession(userId: string, sessionId: string, options?: CallOptions) {
    return this.request('DELETE /users/{userId}/sessions/{sessionId}', { path: { userId, sessionId } }, options);
  }

  /** A user with login methods, sessions, organizations and the last failed login. */
  overview(userId: string, options?: CallOptions) {
    return this.request('GET /users/{userId}/overview', { path: { userId } }, options);
  }

  /** Returns the rules that refuse a login of the user. `clientId` adds those of an application. */
  checkLogin(userId: string, query: Query<'GET /users/{userId}/login-check'> = {}, options?: CallOptions) {
    return this.request('GET /users/{userId}/login-check', { path: { userId }, query }, options);
  }

  /** Lists the applications, each with the rules by which it refuses the user. */
  applications(userId: string, query: Query<'GET /users/{userId}/applications'> = {}, options?: CallOptions) {
    return this.items('GET /users/{userId}/applications', 'applications', { path: { userId }, query }, options);
  }

  mfa(userId: string, options?: CallOptions) {
    return this.request('GET /users/{userId}/mfa', { path: { userId } }, options);
  }

  passkeys(userId: string, options?: CallOptions) {
    return this.items('GET /users/{userId}/passkeys', 'passkeys', { path: { userId } }, options);
  }

  deletePasskey(userId: string, credentialId: string, options?: CallOptions) {
    return this.request('DELETE /users/{userId}/passkeys/{credentialId}', { path: { userId, credentialId } }, options);
  }

  identities(userId: string, options?: CallOptions) {
    return this.items('GET /users/{userId}/identities', 'identities', { path: { userId } }, options);
  }

  providerToken(userId: string, provider: string, options?: CallOptions) {
    return this.request('GET /users/{userId}/identities/{provider}/token', { path: { userId, provider } }, options);
  }

  unlinkIdentity(userId: string, provider: string, options?: CallOptions) {
    return this.request('DELETE /users/{userId}/identities/{provider}', { path: { userId, provider } }, options);
  }

  organizations(userId: string, options?: CallOptions) {
    return this.items('GET /users/{userId}/organizations', 'organizations', { path: { userId } }, options);
  }

  /** Sends a password reset, a verification or a magic link to a user. */
  sendMail(userId: string, mail: Body<'POST /users/{userId}/mails'>, options?: CallOptions) {
    return this.request('POST /users/{userId}/mails', { path: { userId }, body: mail }, options);
  }

  /** Sends a welcome mail, whose link sets a password within seven days. */
  sendWelcome(userId: string, options?: CallOptions) {
    return this.request('POST /users/{userId}/welcome', { path: { userId } }, options);
  }

  /** Creates a link with which a user sets a password. No mail is sent. */
  createPasswordLink(userId: string, options?: CallOptions) {
    return this.request('POST /users/{userId}/password-link', { path: { userId } }, options);
  }

  /** Checks permissions of a user. Users can check their own ones. */
  checkPermissions(userId: string, check: Body<'POST /users/{userId}/permissions/check'>, options?: CallOptions) {
    return this.request('POST /users/{userId}/permissions/check', { path: { userId }, body: check }, options);
  }
}
