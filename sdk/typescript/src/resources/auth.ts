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

  /** Creates an account and signs in. */
  register(account: Body<'POST /auth/register'>, options?: CallOptions) {
    return this.request('POST /auth/register', { body: account }, options);
  }

  /**
   * Signs in. If the result has `requiresMfa`, `completeMfa` continues the login. `requiresAction` lists other steps.
   * With the `deviceToken` of this device's last login, failed logins of strangers do not lock the user out.
   */
  login(credentials: Body<'POST /auth/login'>, options?: CallOptions) {
    return this.request('POST /auth/login', { body: credentials }, options);
  }

  /** Continues a login with a second factor, or with the first code after `enrollMfa`. */
  completeMfa(factor: Body<'POST /auth/login/mfa'>, options?: CallOptions) {
    return this.request('POST /auth/login/mfa', { body: factor }, options);
  }

  /** Returns the secret for an authenticator app, for the step `enroll_mfa`. */
  enrollMfa(login: Body<'POST /auth/login/mfa/enroll'>, options?: CallOptions) {
    return this.request('POST /auth/login/mfa/enroll', { body: login }, options);
  }

  /** Continues a login with the step `set_password`, which replaces a temporary password. */
  setPassword(login: Body<'POST /auth/login/password'>, options?: CallOptions) {
    return this.request('POST /auth/login/password', { body: login }, options);
  }

  /** Continues a login with the step `accept_terms`. */
  acceptTerms(terms: Body<'POST /auth/login/terms'>, options?: CallOptions) {
    return this.request('POST /auth/login/terms', { body: terms }, options);
  }

  /** Continues a login by email, and removes the second factors of a self-registered account that was never verified. */
  disownMfa(login: Body<'POST /auth/login/mfa/disown'>, options?: CallOptions) {
    return this.request('POST /auth/login/mfa/disown', { body: login }, options);
  }

  /** Revokes the session, and removes it from the client. */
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

  /** Replaces the tokens of a session. The client refreshes its own session itself. */
  refresh(session: Body<'POST /auth/refresh'>, options?: CallOptions) {
    return this.request('POST /auth/refresh', { body: session }, options);
  }

  /** Sends a link to reset the password. */
  forgotPassword(account: Body<'POST /auth/password/forgot'>, options?: CallOptions) {
    return this.request('POST /auth/password/forgot', { body: account }, options);
  }

  /** Sets a new password with the token of a mailed link, and revokes all sessions. */
  resetPassword(reset: Body<'POST /auth/password/reset'>, options?: CallOptions) {
    return this.request('POST /auth/password/reset', { body: reset }, options);
  }

  /** Sends a link to verify an email address. */
  sendVerificationEmail(account: Body<'POST /auth/verify-email/send'>, options?: CallOptions) {
    return this.request('POST /auth/verify-email/send', { body: account }, options);
  }

  /** Verifies an email address with the token of a mailed link. It needs the session of the account, or `password`. */
  verifyEmail(link: Body<'POST /auth/verify-email'>, options?: CallOptions) {
    return this.request('POST /auth/verify-email', { body: link }, options);
  }

  /** Returns the URL of a hosted page. After a login, the browser returns to `redirectUri` with a code. */
  pageUrl(page: Page, query?: PageQuery) {
    return this.client.url(`GET /ui/${page}`, { query: { tenant: this.client.tenantId, ...query } });
  }
}

/** Login with a mailed link. */
export class MagicLinks extends Resource {
  send(link: Body<'POST /auth/magic-link/send'>, options?: CallOptions) {
    return this.request('POST /auth/magic-link/send', { body: link }, options);
  }

  /** Signs in with the token of a link. */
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
  /** Sends a code, and returns its `challenge`. */
  send(address: Body<'POST /auth/email-code/send'>, options?: CallOptions) {
    return this.request('POST /auth/email-code/send', { body: address }, options);
  }

  /** Signs in with a challenge and its code. */
  verify(code: Body<'POST /auth/email-code/verify'>, options?: CallOptions) {
    return this.request('POST /auth/email-code/verify', { body: code }, options);
  }
}

/** The steps of WebAuthn. In a browser, `registerPasskey` and `signInWithPasskey` of the client perform them. */
export class PasskeyLogin extends Resource {
  /** Returns the options for `navigator.credentials.create`. */
  beginRegistration(passkey: Body<'POST /auth/passkeys/register/begin'> = {}, options?: CallOptions) {
    return this.request('POST /auth/passkeys/register/begin', { body: passkey }, options);
  }

  /** Adds the credential from the browser to the user. */
  completeRegistration(credential: Body<'POST /auth/passkeys/register/complete'>, options?: CallOptions) {
    return this.request('POST /auth/passkeys/register/complete', { body: credential }, options);
  }

  /** Returns the options for `navigator.credentials.get`. */
  beginLogin(login: Body<'POST /auth/passkeys/authenticate/begin'> = {}, options?: CallOptions) {
    return this.request('POST /auth/passkeys/authenticate/begin', { body: login }, options);
  }

  /** Signs in with the credential from the browser. */
  completeLogin(credential: Body<'POST /auth/passkeys/authenticate/complete'>, options?: CallOptions) {
    return this.request('POST /auth/passkeys/authenticate/complete', { body: credential }, options);
  }
}

/** Login with providers such as Google. */
export class OAuth extends Resource {
  providers(options?: CallOptions) {
    return this.items('GET /auth/oauth/providers', 'providers', {}, options);
  }

  /** Returns the URL that starts a login. The browser returns to `redirectUri` with a code for `exchange`. */
  authorizationUrl(provider: string, query: UrlQuery<'GET /auth/oauth/{provider}'>) {
    return this.client.url('GET /auth/oauth/{provider}', { path: { provider }, query });
  }

  /** Exchanges the code that `redirectUri` has received for a session. */
  exchange(code: Body<'POST /auth/oauth/exchange'>, options?: CallOptions) {
    return this.request('POST /auth/oauth/exchange', { body: code }, options);
  }

  /** Returns the redirect URI of the server, which the provider must allow. */
  callbackUrl(provider: string) {
    return this.client.url('GET /auth/oauth/{provider}/callback', { path: { provider } });
  }

  /** Completes a login whose `redirectUri` receives the code of the provider itself. */
  complete(provider: string, login: Body<'POST /auth/oauth/{provider}/callback'>, options?: CallOptions) {
    return this.request('POST /auth/oauth/{provider}/callback', { path: { provider }, body: login }, options);
  }

  /** Returns the URL at which the user links an account of the provider. */
  link(provider: string, link: Body<'POST /auth/oauth/{provider}/link'>, options?: CallOptions) {
    return this.request('POST /auth/oauth/{provider}/link', { path: { provider }, body: link }, options);
  }
}

/** Login with the identity provider of an organization. */
export class SingleSignOn extends Resource {
  /** Returns the connection of the organization to which an email address belongs. */
  discover(account: Body<'POST /auth/sso/discover'>, options?: CallOptions) {
    return this.request('POST /auth/sso/discover', { body: account }, options);
  }

  /** Returns the URL that starts a login. The browser returns to `redirectUri` with a code for `oauth.exchange`. */
  authorizationUrl(connectionId: string, query: UrlQuery<'GET /auth/sso/{connectionId}'>) {
    return this.client.url('GET /auth/sso/{connectionId}', { path: { connectionId }, query });
  }

  /** Returns the XML at the `spMetadataUrl` of a SAML connection, for identity providers that need a file. */
  samlMetadata(tenantId: string, connectionId: string, options?: CallOptions) {
    const path = { tenantId, connectionId };
    return this.request('GET /auth/saml/{tenantId}/{connectionId}/metadata', { path }, options);
  }
}
