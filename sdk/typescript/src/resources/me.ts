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

  /**
   * Returns the current user's profile.
   *
   * `GET /users/me` needs the access token of a session.
   * @throws JanuaError with `insufficient_permissions` or a common code.
   */
  get(options?: CallOptions) {
    return this.request('GET /users/me', {}, options);
  }

  /**
   * Lists the groups of the tenant that count for the user.
   *
   * `GET /users/me/groups` needs the access token of a session.
   * @throws JanuaError with `insufficient_permissions` or a common code.
   */
  groups(query: Query<'GET /users/me/groups'> = {}, options?: CallOptions) {
    return this.items('GET /users/me/groups', 'groups', { query }, options);
  }

  /**
   * Updates the current user's profile.
   *
   * `PUT /users/me` needs the access token of a session.
   * @throws JanuaError with `invalid_credentials`, `denied_by_hook`, `email_domain_not_allowed`,
   * `insufficient_permissions`, `mfa_required`, `password_expired`, `sso_required`, `mail_not_configured`,
   * `member_provisioned`, `account_locked`, `hook_failed` or a common code.
   */
  update(changes: Body<'PUT /users/me'>, options?: CallOptions) {
    return this.request('PUT /users/me', { body: changes }, options);
  }

  /**
   * Uploads the current user's picture: a PNG, JPEG or WebP file of at most 32 KiB and 1,024 pixels a side, in Base64.
   *
   * `PUT /users/me/avatar` needs the access token of a session.
   * @throws JanuaError with `insufficient_permissions` or a common code.
   */
  uploadAvatar(body: Body<'PUT /users/me/avatar'>, options?: CallOptions) {
    return this.request('PUT /users/me/avatar', { body }, options);
  }

  /**
   * Removes the current user's picture.
   *
   * `DELETE /users/me/avatar` needs the access token of a session.
   * @throws JanuaError with `insufficient_permissions` or a common code.
   */
  deleteAvatar(options?: CallOptions) {
    return this.request('DELETE /users/me/avatar', {}, options);
  }

  /**
   * Deletes the account.
   *
   * `DELETE /users/me` needs the access token of a session.
   * @throws JanuaError with `invalid_credentials`, `insufficient_permissions`, `mfa_required`, `password_expired`,
   * `last_owner`, `member_provisioned`, `account_locked` or a common code.
   */
  delete(confirmation: Body<'DELETE /users/me'>, options?: CallOptions) {
    return this.request('DELETE /users/me', { body: confirmation }, options);
  }

  /**
   * Changes the current user's password.
   *
   * `POST /users/me/change-password` needs the access token of a session.
   * @throws JanuaError with `invalid_credentials`, `insufficient_permissions`, `login_method_disabled`,
   * `managed_by_directory`, `password_expired`, `password_breached`, `weak_password`, `account_locked` or a common
   * code.
   */
  changePassword(change: Body<'POST /users/me/change-password'>, options?: CallOptions) {
    return this.request('POST /users/me/change-password', { body: change }, options);
  }

  /**
   * Returns everything that the server stores about the user.
   *
   * `GET /users/me/export` needs the access token of a session.
   * @throws JanuaError with `insufficient_permissions` or a common code.
   */
  export(query: Query<'GET /users/me/export'> = {}, options?: CallOptions) {
    return this.request('GET /users/me/export', { query }, options);
  }

  /**
   * Lists the open invitations of the user's address, once it is verified.
   *
   * `GET /users/me/invitations` needs the access token of a session.
   * @throws JanuaError with `insufficient_permissions` or a common code.
   */
  invitations(query: Query<'GET /users/me/invitations'> = {}, options?: CallOptions) {
    return this.items('GET /users/me/invitations', 'invites', { query }, options);
  }

  /**
   * Sends a verification mail to the current user.
   *
   * `POST /users/me/verify-email/send` needs the access token of a session.
   * @throws JanuaError with `insufficient_permissions`, `mail_not_configured` or a common code.
   */
  sendVerificationEmail(options?: CallOptions) {
    return this.request('POST /users/me/verify-email/send', {}, options);
  }

  /**
   * Verifies the current user's address with a mailed token.
   *
   * `POST /users/me/verify-email/confirm` needs the access token of a session.
   * @throws JanuaError with `token_used`, `email_domain_not_allowed`, `insufficient_permissions`, `sso_required`,
   * `member_provisioned` or a common code.
   */
  verifyEmail(link: Body<'POST /users/me/verify-email/confirm'>, options?: CallOptions) {
    return this.request('POST /users/me/verify-email/confirm', { body: link }, options);
  }

  /**
   * Sends a code to the phone number.
   *
   * `POST /users/me/verify-phone/send` needs the access token of a session.
   * @throws JanuaError with `insufficient_permissions` or a common code.
   */
  sendPhoneCode(options?: CallOptions) {
    return this.request('POST /users/me/verify-phone/send', {}, options);
  }

  /**
   * Verifies the current user's phone number with a code.
   *
   * `POST /users/me/verify-phone/confirm` needs the access token of a session.
   * @throws JanuaError with `insufficient_permissions` or a common code.
   */
  verifyPhone(code: Body<'POST /users/me/verify-phone/confirm'>, options?: CallOptions) {
    return this.request('POST /users/me/verify-phone/confirm', { body: code }, options);
  }
}

/** Second factors of the user. */
export class SecondFactors extends Resource {
  /**
   * Returns the second factors of the current user.
   *
   * `GET /users/me/mfa` needs the access token of a session.
   * @throws JanuaError with `insufficient_permissions` or a common code.
   */
  get(options?: CallOptions) {
    return this.request('GET /users/me/mfa', {}, options);
  }

  /**
   * Creates the secret of an authenticator app. `verifyTotp` activates it.
   *
   * `POST /users/me/mfa/totp/enroll` needs the access token of a session.
   * @throws JanuaError with `invalid_credentials`, `insufficient_permissions`, `mfa_required`, `password_expired`,
   * `account_locked` or a common code.
   */
  enrollTotp(confirmation: Body<'POST /users/me/mfa/totp/enroll'> = {}, options?: CallOptions) {
    return this.request('POST /users/me/mfa/totp/enroll', { body: confirmation }, options);
  }

  /**
   * Activates the authenticator app, and returns the backup codes.
   *
   * `POST /users/me/mfa/totp/verify` needs the access token of a session.
   * @throws JanuaError with `invalid_mfa_code`, `insufficient_permissions`, `mfa_required`, `account_locked` or a
   * common code.
   */
  verifyTotp(code: Body<'POST /users/me/mfa/totp/verify'>, options?: CallOptions) {
    return this.request('POST /users/me/mfa/totp/verify', { body: code }, options);
  }

  /**
   * Disables the authenticator app with a code.
   *
   * `DELETE /users/me/mfa/totp` needs the access token of a session.
   * @throws JanuaError with `invalid_credentials`, `invalid_mfa_code`, `insufficient_permissions`, `password_expired`,
   * `last_login_method`, `account_locked` or a common code.
   */
  removeTotp(confirmation: Body<'DELETE /users/me/mfa/totp'>, options?: CallOptions) {
    return this.request('DELETE /users/me/mfa/totp', { body: confirmation }, options);
  }

  /**
   * Replaces the backup codes.
   *
   * `POST /users/me/mfa/backup-codes` needs the access token of a session.
   * @throws JanuaError with `invalid_credentials`, `insufficient_permissions`, `mfa_required`, `password_expired`,
   * `account_locked` or a common code.
   */
  createBackupCodes(confirmation: Body<'POST /users/me/mfa/backup-codes'> = {}, options?: CallOptions) {
    return this.request('POST /users/me/mfa/backup-codes', { body: confirmation }, options);
  }

  /**
   * Confirms the current session with a code or a passkey, before a sensitive change.
   *
   * `POST /users/me/mfa/step-up` needs the access token of a session.
   * @throws JanuaError with `invalid_credentials`, `invalid_mfa_code`, `token_used`, `insufficient_permissions`,
   * `account_locked` or a common code.
   */
  stepUp(factor: Body<'POST /users/me/mfa/step-up'>, options?: CallOptions) {
    return this.request('POST /users/me/mfa/step-up', { body: factor }, options);
  }

  /**
   * Returns the options for `navigator.credentials.get`, for a step-up with a passkey.
   *
   * `POST /users/me/mfa/step-up/challenge` needs the access token of a session.
   * @throws JanuaError with `insufficient_permissions` or a common code.
   */
  beginStepUp(options?: CallOptions) {
    return this.request('POST /users/me/mfa/step-up/challenge', {}, options);
  }
}

/** Accounts at login providers that are linked to the user. `auth.oauth.link` adds one. */
export class Identities extends Resource {
  /**
   * Lists the linked provider accounts.
   *
   * `GET /users/me/identities` needs the access token of a session.
   * @throws JanuaError with `insufficient_permissions` or a common code.
   */
  list(options?: CallOptions) {
    return this.items('GET /users/me/identities', 'identities', {}, options);
  }

  /**
   * Unlinks a provider account, unless it is the last login method; requires a recent login.
   *
   * `DELETE /users/me/identities/{provider}` needs the access token of a session.
   * @throws JanuaError with `invalid_credentials`, `insufficient_permissions`, `password_expired`,
   * `resource_not_found`, `last_login_method`, `account_locked` or a common code.
   */
  unlink(provider: string, confirmation?: Body<'DELETE /users/me/identities/{provider}'>, options?: CallOptions) {
    const path = { provider };
    return this.request('DELETE /users/me/identities/{provider}', { path, body: confirmation }, options);
  }
}

/** Devices on which the user has signed in. */
export class Devices extends Resource {
  /**
   * Lists the devices of the current user.
   *
   * `GET /users/me/devices` needs the access token of a session.
   * @throws JanuaError with `insufficient_permissions` or a common code.
   */
  list(options?: CallOptions) {
    return this.items('GET /users/me/devices', 'devices', {}, options);
  }

  /**
   * Ends the token of a device. Its sessions continue.
   *
   * `DELETE /users/me/devices/{deviceId}` needs the access token of a session.
   * @throws JanuaError with `insufficient_permissions`, `resource_not_found` or a common code.
   */
  delete(deviceId: string, options?: CallOptions) {
    return this.request('DELETE /users/me/devices/{deviceId}', { path: [deviceId] }, options);
  }
}

/** Passkeys of the user. `auth.passkeys` adds one. */
export class Passkeys extends Resource {
  /**
   * Lists the passkeys of the current user.
   *
   * `GET /passkeys` needs the access token of a session.
   * @throws JanuaError with `insufficient_permissions` or a common code.
   */
  list(options?: CallOptions) {
    return this.items('GET /passkeys', 'passkeys', {}, options);
  }

  /**
   * Renames a passkey of the current user.
   *
   * `PATCH /passkeys/{credentialId}` needs the access token of a session.
   * @throws JanuaError with `insufficient_permissions`, `resource_not_found` or a common code.
   */
  rename(credentialId: string, name: Body<'PATCH /passkeys/{credentialId}'>, options?: CallOptions) {
    return this.request('PATCH /passkeys/{credentialId}', { path: [credentialId], body: name }, options);
  }

  /**
   * Removes a passkey of the current user.
   *
   * `DELETE /passkeys/{credentialId}` needs the access token of a session.
   * @throws JanuaError with `insufficient_permissions`, `mfa_required`, `resource_not_found`, `last_login_method` or a
   * common code.
   */
  delete(credentialId: string, options?: CallOptions) {
    return this.request('DELETE /passkeys/{credentialId}', { path: [credentialId] }, options);
  }
}
