import type { Body, UrlQuery } from '../api.js';
import { isSessionEnd, JanuaError } from '../errors.js';
import type { CallOptions } from '../transport.js';
import { Resource } from './resource.js';

/** Names of the hosted pages. */
export type Page =
  | 'account'
  | 'authenticator'
  | 'continue'
  | 'data'
  | 'email-code'
  | 'forgot'
  | 'identities'
  | 'invitation'
  | 'link'
  | 'magic-link'
  | 'mfa'
  | 'organization/audit'
  | 'organization/groups'
  | 'organization/member'
  | 'organization/members'
  | 'organization/roles'
  | 'organization/settings'
  | 'organizations'
  | 'passkeys'
  | 'password'
  | 'profile'
  | 'reset'
  | 'setup'
  | 'sign-in'
  | 'sign-up'
  | 'verify';

/** Parameters of a hosted page. */
export interface PageQuery {
  /** Id of the tenant; by default `tenantId` of the client. */
  tenant?: string;
  /** Page of the application that receives a code after the login: its callback, or one of `redirectUrls`. */
  redirectUri?: string;
  /** Application that the page links to: its callback, or one of `redirectUrls`. */
  application?: string;
  /** Organization of the login: an id, a slug or `none`. By default a member of several chooses one. */
  organization?: string;
  /** Shows the choice of the organization also to a member of only one. A user without one creates or joins one. */
  prompt?: 'select_organization';
  /** Initial value of the email field. */
  loginHint?: string;
  /** Opaque value that is returned to `redirectUri` with the code. */
  state?: string;
  /** PKCE code challenge for the exchange of the code (RFC 7636). */
  codeChallenge?: string;
  /** `S256`; required with a challenge. */
  codeChallengeMethod?: string;
  /** `en` or `es`. */
  lang?: string;
}

/** Registration, login and account recovery. After a login, the client sends its requests for that user. */
export class Auth extends Resource {
  readonly magicLinks = new MagicLinks(this.client);
  readonly emailCodes = new EmailCodes(this.client);
  readonly passkeys = new PasskeyLogin(this.client);
  readonly oauth = new OAuth(this.client);
  readonly sso = new SingleSignOn(this.client);

  /**
   * Creates an account and signs in.
   *
   * `POST /auth/register` needs no key where there is a default tenant.
   * @throws JanuaError with `denied_by_hook`, `email_domain_not_allowed`, `insufficient_permissions`,
   * `login_method_disabled`, `sso_required`, `email_already_exists`, `username_taken`, `password_breached`,
   * `weak_password`, `challenge_required`, `hook_failed` or a common code.
   */
  register(account: Body<'POST /auth/register'>, options?: CallOptions) {
    return this.request('POST /auth/register', { body: account }, options);
  }

  /**
   * Signs in. If the result has `requiresMfa`, `completeMfa` continues the login. `requiresAction` lists other steps.
   * With the `deviceToken` of this device's last login, failed logins of strangers do not lock the user out.
   *
   * `POST /auth/login` needs no key where there is a default tenant.
   * @throws JanuaError with `invalid_credentials`, `approval_required`, `denied_by_hook`, `email_not_verified`,
   * `login_method_disabled`, `password_expired`, `sso_required`, `account_locked`, `hook_failed` or a common code.
   */
  login(credentials: Body<'POST /auth/login'>, options?: CallOptions) {
    return this.request('POST /auth/login', { body: credentials }, options);
  }

  /**
   * Continues a login with a second factor, or with the first code after `enrollMfa`.
   *
   * `POST /auth/login/mfa` needs no key where there is a default tenant.
   * @throws JanuaError with `invalid_credentials`, `invalid_mfa_code`, `token_used`, `denied_by_hook`,
   * `email_not_verified`, `login_method_disabled`, `mfa_required`, `sso_required`, `account_locked`, `hook_failed` or a
   * common code.
   */
  completeMfa(factor: Body<'POST /auth/login/mfa'>, options?: CallOptions) {
    return this.request('POST /auth/login/mfa', { body: factor }, options);
  }

  /**
   * Returns the secret for an authenticator app, for the step `enroll_mfa`.
   *
   * `POST /auth/login/mfa/enroll` needs no key where there is a default tenant.
   * @throws JanuaError with `token_used`, `denied_by_hook`, `email_not_verified`, `login_method_disabled`,
   * `mfa_required`, `sso_required`, `hook_failed` or a common code.
   */
  enrollMfa(login: Body<'POST /auth/login/mfa/enroll'>, options?: CallOptions) {
    return this.request('POST /auth/login/mfa/enroll', { body: login }, options);
  }

  /**
   * Continues a login with the step `set_password`, which replaces a temporary password.
   *
   * `POST /auth/login/password` needs no key where there is a default tenant.
   * @throws JanuaError with `token_used`, `denied_by_hook`, `email_not_verified`, `login_method_disabled`,
   * `mfa_required`, `sso_required`, `password_breached`, `weak_password`, `hook_failed` or a common code.
   */
  setPassword(login: Body<'POST /auth/login/password'>, options?: CallOptions) {
    return this.request('POST /auth/login/password', { body: login }, options);
  }

  /**
   * Continues a login with the step `accept_terms`.
   *
   * `POST /auth/login/terms` needs no key where there is a default tenant.
   * @throws JanuaError with `token_used`, `denied_by_hook`, `email_not_verified`, `login_method_disabled`,
   * `mfa_required`, `sso_required`, `hook_failed` or a common code.
   */
  acceptTerms(terms: Body<'POST /auth/login/terms'>, options?: CallOptions) {
    return this.request('POST /auth/login/terms', { body: terms }, options);
  }

  /**
   * Continues a login by email, and removes the second factors of a self-registered account that was never verified.
   *
   * `POST /auth/login/mfa/disown` needs no key where there is a default tenant.
   * @throws JanuaError with `token_used`, `denied_by_hook`, `email_not_verified`, `login_method_disabled`,
   * `mfa_required`, `sso_required`, `hook_failed` or a common code.
   */
  disownMfa(login: Body<'POST /auth/login/mfa/disown'>, options?: CallOptions) {
    return this.request('POST /auth/login/mfa/disown', { body: login }, options);
  }

  /**
   * Revokes the session, and removes it from the client.
   *
   * `POST /auth/logout` needs no key where there is a default tenant.
   * @throws JanuaError with `token_used` or a common code.
   */
  async logout(options?: CallOptions) {
    const { session } = this.client;
    try {
      const refreshToken = (await session.get())?.refreshToken;
      await this.request('POST /auth/logout', { body: { refreshToken } }, options);
    } catch (error) {
      // The session has ended before.
      const hadNoSession = error instanceof JanuaError && error.code === 'authentication_required';
      if (!isSessionEnd(error) && !hadNoSession) throw error;
    } finally {
      await session.set(undefined);
    }
  }

  /**
   * Replaces the tokens of a session. The client refreshes its own session itself.
   *
   * `POST /auth/refresh` needs no key where there is a default tenant.
   * @throws JanuaError with `token_used`, `insufficient_permissions`, `ip_not_allowed`, `mfa_required`, `sso_required`
   * or a common code.
   */
  refresh(session: Body<'POST /auth/refresh'>, options?: CallOptions) {
    return this.request('POST /auth/refresh', { body: session }, options);
  }

  /**
   * Sends a link to reset the password.
   *
   * `POST /auth/password/forgot` needs no key where there is a default tenant.
   * @throws JanuaError with `login_method_disabled`, `mail_not_configured`, `challenge_required` or a common code.
   */
  forgotPassword(account: Body<'POST /auth/password/forgot'>, options?: CallOptions) {
    return this.request('POST /auth/password/forgot', { body: account }, options);
  }

  /**
   * Sets a new password with the token of a mailed link, and revokes all sessions.
   *
   * `POST /auth/password/reset` needs no key where there is a default tenant.
   * @throws JanuaError with `token_used`, `login_method_disabled`, `sso_required`, `password_breached`, `weak_password`
   * or a common code.
   */
  resetPassword(reset: Body<'POST /auth/password/reset'>, options?: CallOptions) {
    return this.request('POST /auth/password/reset', { body: reset }, options);
  }

  /**
   * Sends a link to verify an email address.
   *
   * `POST /auth/verify-email/send` needs no key where there is a default tenant.
   * @throws JanuaError with `mail_not_configured`, `challenge_required` or a common code.
   */
  sendVerificationEmail(account: Body<'POST /auth/verify-email/send'>, options?: CallOptions) {
    return this.request('POST /auth/verify-email/send', { body: account }, options);
  }

  /**
   * Verifies an email address with the token of a mailed link. It needs the session of the account, or `password`.
   *
   * `POST /auth/verify-email` needs no key where there is a default tenant.
   * @throws JanuaError with `invalid_credentials`, `token_used`, `email_domain_not_allowed`,
   * `insufficient_permissions`, `sso_required`, `member_provisioned`, `account_locked` or a common code.
   */
  verifyEmail(link: Body<'POST /auth/verify-email'>, options?: CallOptions) {
    return this.request('POST /auth/verify-email', { body: link }, options);
  }

  /**
   * Returns the id of the tenant that the API key selects. `pageUrl` needs it in a client without `tenantId`.
   *
   * `GET /auth/tenant` needs no key where there is a default tenant.
   * @throws JanuaError with a common code.
   */
  tenant(options?: CallOptions) {
    return this.request('GET /auth/tenant', {}, options);
  }

  /** Returns the URL of a hosted page. After a login, the browser returns to `redirectUri` with a code. */
  pageUrl(page: Page, query?: PageQuery) {
    return this.client.url(`GET /ui/${page}`, { query: { tenant: this.client.tenantId, ...query } });
  }
}

/** Login with a mailed link. */
export class MagicLinks extends Resource {
  /**
   * Sends a magic link, if the address may receive one.
   *
   * `POST /auth/magic-link/send` needs no key where there is a default tenant.
   * @throws JanuaError with `login_method_disabled`, `mail_not_configured`, `challenge_required` or a common code.
   */
  send(link: Body<'POST /auth/magic-link/send'>, options?: CallOptions) {
    return this.request('POST /auth/magic-link/send', { body: link }, options);
  }

  /**
   * Signs in with the token of a link.
   *
   * `POST /auth/magic-link/verify` needs no key where there is a default tenant.
   * @throws JanuaError with `token_used`, `approval_required`, `denied_by_hook`, `email_domain_not_allowed`,
   * `login_method_disabled`, `managed_by_directory`, `sso_required`, `hook_failed` or a common code.
   */
  verify(link: Body<'POST /auth/magic-link/verify'>, options?: CallOptions) {
    return this.request('POST /auth/magic-link/verify', { body: link }, options);
  }

  /** Returns the URL that signs in with the token of a link. The browser returns to `redirectUri` with a code. */
  url(query: UrlQuery<'GET /auth/magic-link/verify'>) {
    return this.client.url('GET /auth/magic-link/verify', { query });
  }
}

/** Login with a mailed code. */
export class EmailCodes extends Resource {
  /**
   * Sends a code, and returns its `challenge`.
   *
   * `POST /auth/email-code/send` needs no key where there is a default tenant.
   * @throws JanuaError with `login_method_disabled`, `mail_not_configured`, `challenge_required` or a common code.
   */
  send(address: Body<'POST /auth/email-code/send'>, options?: CallOptions) {
    return this.request('POST /auth/email-code/send', { body: address }, options);
  }

  /**
   * Signs in with a challenge and its code.
   *
   * `POST /auth/email-code/verify` needs no key where there is a default tenant.
   * @throws JanuaError with `invalid_code`, `approval_required`, `denied_by_hook`, `email_domain_not_allowed`,
   * `login_method_disabled`, `managed_by_directory`, `sso_required`, `hook_failed` or a common code.
   */
  verify(code: Body<'POST /auth/email-code/verify'>, options?: CallOptions) {
    return this.request('POST /auth/email-code/verify', { body: code }, options);
  }
}

/** The steps of WebAuthn. In a browser, `registerPasskey` and `signInWithPasskey` of the client perform them. */
export class PasskeyLogin extends Resource {
  /**
   * Returns the options for `navigator.credentials.create`.
   *
   * `POST /auth/passkeys/register/begin` needs the access token of a session.
   * @throws JanuaError with `invalid_credentials`, `insufficient_permissions`, `login_method_disabled`, `mfa_required`,
   * `password_expired`, `account_locked` or a common code.
   */
  beginRegistration(passkey: Body<'POST /auth/passkeys/register/begin'> = {}, options?: CallOptions) {
    return this.request('POST /auth/passkeys/register/begin', { body: passkey }, options);
  }

  /**
   * Adds the credential from the browser to the user.
   *
   * `POST /auth/passkeys/register/complete` needs the access token of a session.
   * @throws JanuaError with `invalid_credentials`, `token_used`, `insufficient_permissions`, `login_method_disabled`,
   * `mfa_required` or a common code.
   */
  completeRegistration(credential: Body<'POST /auth/passkeys/register/complete'>, options?: CallOptions) {
    return this.request('POST /auth/passkeys/register/complete', { body: credential }, options);
  }

  /**
   * Returns the options for `navigator.credentials.get`.
   *
   * `POST /auth/passkeys/authenticate/begin` needs no key where there is a default tenant.
   * @throws JanuaError with `token_used`, `login_method_disabled` or a common code.
   */
  beginLogin(login: Body<'POST /auth/passkeys/authenticate/begin'> = {}, options?: CallOptions) {
    return this.request('POST /auth/passkeys/authenticate/begin', { body: login }, options);
  }

  /**
   * Signs in with the credential from the browser.
   *
   * `POST /auth/passkeys/authenticate/complete` needs no key where there is a default tenant.
   * @throws JanuaError with `invalid_credentials`, `token_used`, `approval_required`, `denied_by_hook`,
   * `email_not_verified`, `login_method_disabled`, `sso_required`, `hook_failed` or a common code.
   */
  completeLogin(credential: Body<'POST /auth/passkeys/authenticate/complete'>, options?: CallOptions) {
    return this.request('POST /auth/passkeys/authenticate/complete', { body: credential }, options);
  }
}

/** Login with providers such as Google. */
export class OAuth extends Resource {
  /**
   * Lists the identity providers.
   *
   * `GET /auth/oauth/providers` needs no key where there is a default tenant.
   * @throws JanuaError with a common code.
   */
  providers(options?: CallOptions) {
    return this.items('GET /auth/oauth/providers', 'providers', {}, options);
  }

  /** Returns the URL that starts a login. The browser returns to `redirectUri` with a code for `exchange`. */
  authorizationUrl(provider: string, query: UrlQuery<'GET /auth/oauth/{provider}'>) {
    return this.client.url('GET /auth/oauth/{provider}', { path: { provider }, query });
  }

  /**
   * Exchanges the code that `redirectUri` has received for a session.
   *
   * `POST /auth/oauth/exchange` needs no key where there is a default tenant.
   * @throws JanuaError with `token_used`, `access_denied`, `denied_by_hook`, `email_not_verified`,
   * `insufficient_permissions`, `ip_not_allowed`, `mfa_required`, `sso_required`, `identity_already_linked`,
   * `hook_failed` or a common code.
   */
  exchange(code: Body<'POST /auth/oauth/exchange'>, options?: CallOptions) {
    return this.request('POST /auth/oauth/exchange', { body: code }, options);
  }

  /** Returns the redirect URI of the server, which the provider must allow. */
  callbackUrl(provider: string) {
    return this.client.url('GET /auth/oauth/{provider}/callback', { path: { provider } });
  }

  /**
   * Completes a login with the `code` and `state` that its `redirectUri` has received.
   *
   * `POST /auth/oauth/{provider}/callback` needs no key where there is a default tenant.
   * @throws JanuaError with `invalid_credentials`, `token_used`, `approval_required`, `denied_by_hook`,
   * `email_domain_not_allowed`, `email_not_verified`, `insufficient_permissions`, `ip_not_allowed`,
   * `login_method_disabled`, `managed_by_directory`, `mfa_required`, `sso_required`, `resource_not_found`,
   * `account_link_required`, `identity_already_linked`, `member_limit_reached`, `email_domain_not_allowed`,
   * `email_required`, `hook_failed` or a common code.
   */
  complete(provider: string, login: Body<'POST /auth/oauth/{provider}/callback'>, options?: CallOptions) {
    return this.request('POST /auth/oauth/{provider}/callback', { path: [provider], body: login }, options);
  }

  /**
   * Creates the nonce that a mobile app passes to the dialog of Apple or Google.
   *
   * `POST /auth/oauth/{provider}/nonce` needs no key where there is a default tenant.
   * @throws JanuaError with `login_method_disabled`, `resource_not_found` or a common code.
   */
  createNonce(provider: string, options?: CallOptions) {
    return this.request('POST /auth/oauth/{provider}/nonce', { path: [provider] }, options);
  }

  /**
   * Logs in with the ID token from that dialog.
   *
   * `POST /auth/oauth/{provider}/id-token` needs no key where there is a default tenant.
   * @throws JanuaError with `invalid_credentials`, `token_used`, `approval_required`, `denied_by_hook`,
   * `email_domain_not_allowed`, `email_not_verified`, `insufficient_permissions`, `ip_not_allowed`,
   * `login_method_disabled`, `managed_by_directory`, `mfa_required`, `sso_required`, `resource_not_found`,
   * `account_link_required`, `identity_already_linked`, `member_limit_reached`, `email_domain_not_allowed`,
   * `email_required`, `hook_failed` or a common code.
   */
  loginWithIdToken(provider: string, login: Body<'POST /auth/oauth/{provider}/id-token'>, options?: CallOptions) {
    return this.request('POST /auth/oauth/{provider}/id-token', { path: [provider], body: login }, options);
  }

  /**
   * Returns the URL at which the user links an account of the provider.
   *
   * `POST /auth/oauth/{provider}/link` needs the access token of a session.
   * @throws JanuaError with `invalid_credentials`, `insufficient_permissions`, `login_method_disabled`,
   * `managed_by_directory`, `mfa_required`, `password_expired`, `resource_not_found`, `account_locked` or a common
   * code.
   */
  link(provider: string, link: Body<'POST /auth/oauth/{provider}/link'>, options?: CallOptions) {
    return this.request('POST /auth/oauth/{provider}/link', { path: [provider], body: link }, options);
  }
}

/** Login with the identity provider of an organization. */
export class SingleSignOn extends Resource {
  /**
   * Returns the connection of the organization to which an email address belongs.
   *
   * `POST /auth/sso/discover` needs no key where there is a default tenant.
   * @throws JanuaError with a common code.
   */
  discover(account: Body<'POST /auth/sso/discover'>, options?: CallOptions) {
    return this.request('POST /auth/sso/discover', { body: account }, options);
  }

  /** Returns the URL that starts a login. The browser returns to `redirectUri` with a code for `oauth.exchange`. */
  authorizationUrl(connectionId: string, query: UrlQuery<'GET /auth/sso/{connectionId}'>) {
    return this.client.url('GET /auth/sso/{connectionId}', { path: { connectionId }, query });
  }

  /**
   * Returns the XML at the `spMetadataUrl` of a SAML connection, for identity providers that need a file.
   *
   * `GET /auth/saml/{tenantId}/{connectionId}/metadata` needs no key where there is a default tenant.
   * @throws JanuaError with `resource_not_found` or a common code.
   */
  samlMetadata(tenantId: string, connectionId: string, options?: CallOptions) {
    const path = { tenantId, connectionId };
    return this.request('GET /auth/saml/{tenantId}/{connectionId}/metadata', { path }, options);
  }
}
