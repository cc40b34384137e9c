import type { Body, Query } from '../api.js';
import type { CallOptions } from '../transport.js';
import { OwnGrants } from './clients.js';
import { Resource } from './resource.js';

/** The user who is signed in. */
export class CurrentUser extends Resource {
  readonly mfa = new SecondFactors(this.client);
  readonly identities = new Identities(this.client);
  readonly devices = new Devices(this.client);
  readonly grants = new OwnGrants(this.client);

  get(options?: CallOptions) {
    return this.request('GET /users/me', {}, options);
  }

  /** Lists the groups of the tenant that count for the user. */
  groups(query: Query<'GET /users/me/groups'> = {}, options?: CallOptions) {
    return this.items('GET /users/me/groups', 'groups', { query }, options);
  }

  update(changes: Body<'PUT /users/me'>, options?: CallOptions) {
    return this.request('PUT /users/me', { body: changes }, options);
  }

  /** Deletes the account. */
  delete(confirmation: Body<'DELETE /users/me'>, options?: CallOptions) {
    return this.request('DELETE /users/me', { body: confirmation }, options);
  }

  changePassword(change: Body<'POST /users/me/change-password'>, options?: CallOptions) {
    return this.request('POST /users/me/change-password', { body: change }, options);
  }

  /** Returns everything that the server stores about the user. */
  export(query: Query<'GET /users/me/export'> = {}, options?: CallOptions) {
    return this.request('GET /users/me/export', { query }, options);
  }

  /** Lists the open invitations of the user's address, once it is verified. */
  invitations(query: Query<'GET /users/me/invitations'> = {}, options?: CallOptions) {
    return this.items('GET /users/me/invitations', 'invites', { query }, options);
  }

  sendVerificationEmail(options?: CallOptions) {
    return this.request('POST /users/me/verify-email/send', {}, options);
  }

  verifyEmail(link: Body<'POST /users/me/verify-email/confirm'>, options?: CallOptions) {
    return this.request('POST /users/me/verify-email/confirm', { body: link }, options);
  }

  /** Sends a code to the phone number. */
  sendPhoneCode(options?: CallOptions) {
    return this.request('POST /users/me/verify-phone/send', {}, options);
  }

  verifyPhone(code: Body<'POST /users/me/verify-phone/confirm'>, options?: CallOptions) {
    return this.request('POST /users/me/verify-phone/confirm', { body: code }, options);
  }
}

/** Second factors of the user. */
export class SecondFactors extends Resource {
  get(options?: CallOptions) {
    return this.request('GET /users/me/mfa', {}, options);
  }

  /** Creates the secret of an authenticator app. `verifyTotp` activates it. */
  enrollTotp(confirmation: Body<'POST /users/me/mfa/totp/enroll'> = {}, options?: CallOptions) {
    return this.request('POST /users/me/mfa/totp/enroll', { body: confirmation }, options);
  }

  /** Activates the authenticator app, and returns the backup codes. */
  verifyTotp(code: Body<'POST /users/me/mfa/totp/verify'>, options?: CallOptions) {
    return this.request('POST /users/me/mfa/totp/verify', { body: code }, options);
  }

  removeTotp(confirmation: Body<'DELETE /users/me/mfa/totp'>, options?: CallOptions) {
    return this.request('DELETE /users/me/mfa/totp', { body: confirmation }, options);
  }

  /** Replaces the backup codes. */
  createBackupCodes(confirmation: Body<'POST /users/me/mfa/backup-codes'> = {}, options?: CallOptions) {
    return this.request('POST /users/me/mfa/backup-codes', { body: confirmation }, options);
  }

  /** Confirms a second factor in the current session, before an action that requires it. */
  stepUp(code: Body<'POST /users/me/mfa/step-up'>, options?: CallOptions) {
    return this.request('POST /users/me/mfa/step-up', { body: code }, options);
  }
}

/** Accounts at login providers that are linked to the user. `auth.oauth.link` adds one. */
export class Identities extends Resource {
  list(options?: CallOptions) {
    return this.items('GET /users/me/identities', 'identities', {}, options);
  }

  unlink(provider: string, confirmation?: Body<'DELETE /users/me/identities/{provider}'>, options?: CallOptions) {
    const path = { provider };
    return this.request('DELETE /users/me/identities/{provider}', { path, body: confirmation }, options);
  }
}

/** Devices on which the user has signed in. */
export class Devices extends Resource {
  list(options?: CallOptions) {
    return this.items('GET /users/me/devices', 'devices', {}, options);
  }

  /** Ends the token of a device. Its sessions continue. */
  delete(deviceId: string, options?: CallOptions) {
    return this.request('DELETE /users/me/devices/{deviceId}', { path: { deviceId } }, options);
  }
}

/** Passkeys of the user. `auth.passkeys` adds one. */
export class Passkeys extends Resource {
  list(options?: CallOptions) {
    return this.items('GET /passkeys', 'passkeys', {}, options);
  }

  rename(credentialId: string, name: Body<'PATCH /passkeys/{credentialId}'>, options?: CallOptions) {
    return this.request('PATCH /passkeys/{credentialId}', { path: { credentialId }, body: name }, options);
  }

  delete(credentialId: string, confirmation?: Body<'DELETE /passkeys/{credentialId}'>, options?: CallOptions) {
    return this.request('DELETE /passkeys/{credentialId}', { path: { credentialId }, body: confirmation }, options);
  }
}
