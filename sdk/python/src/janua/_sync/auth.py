"""Login, registration and account recovery."""

from typing import Unpack

from .. import models, params
from .._requests import Request
from .._wire import encode, segment
from .resource import List, Resource, _data
from .transport import Transport


class Auth(Resource):
    """Login, registration and account recovery."""

    def __init__(self, transport: Transport) -> None:
        super().__init__(transport)
        self.magic_links = MagicLinks(transport)
        self.email_codes = EmailCodes(transport)
        self.passkeys = PasskeyLogins(transport)
        self.oauth = OAuth(transport)
        self.sso = SingleSignOn(transport)

    def register(self, **fields: Unpack[params.RegisterRequest]) -> models.Registration:
        """Create a new user account with email and password.

        `POST /auth/register` needs no key where there is a default tenant.
        Raises `APIError` with `denied_by_hook`, `email_domain_not_allowed`, `insufficient_permissions`,
        `login_method_disabled`, `sso_required`, `email_already_exists`, `username_taken`, `password_breached`,
        `weak_password`, `challenge_required`, `hook_failed` or a common code.
        """
        return self._call(models.Registration, "POST", "/auth/register", encode(params.RegisterRequest, fields))

    def login(self, **fields: Unpack[params.LogInRequest]) -> models.LogIn:
        """Authenticate with email and password.

        With the `device_token` of this device's last login, failed logins of strangers do not lock the user out.

        `POST /auth/login` needs no key where there is a default tenant.
        Raises `APIError` with `invalid_credentials`, `approval_required`, `denied_by_hook`, `email_not_verified`,
        `login_method_disabled`, `password_expired`, `sso_required`, `account_locked`, `hook_failed` or a common code.
        """
        return self._call(models.LogIn, "POST", "/auth/login", encode(params.LogInRequest, fields))

    def complete_mfa(self, **fields: Unpack[params.SecondFactorRequest]) -> models.CompletedLogIn:
        """Continue a login with a second factor, or with the first code after `enroll_mfa`.

        `POST /auth/login/mfa` needs no key where there is a default tenant.
        Raises `APIError` with `invalid_credentials`, `invalid_mfa_code`, `token_used`, `denied_by_hook`,
        `email_not_verified`, `login_method_disabled`, `mfa_required`, `sso_required`, `account_locked`, `hook_failed`
        or a common code.
        """
        return self._call(models.CompletedLogIn, "POST", "/auth/login/mfa", encode(params.SecondFactorRequest, fields))

    def enroll_mfa(self, **fields: Unpack[params.LoginStepRequest]) -> models.TotpEnrolment:
        """Get the secret for an authenticator app, for the step `enroll_mfa`.

        `POST /auth/login/mfa/enroll` needs no key where there is a default tenant.
        Raises `APIError` with `token_used`, `denied_by_hook`, `email_not_verified`, `login_method_disabled`,
        `mfa_required`, `sso_required`, `hook_failed` or a common code.
        """
        return self._call(
            models.TotpEnrolment, "POST", "/auth/login/mfa/enroll", encode(params.LoginStepRequest, fields)
        )

    def set_password(self, **fields: Unpack[params.SetPasswordRequest]) -> models.CompletedLogIn:
        """Continue a login with the step `set_password`, which replaces a temporary password.

        `POST /auth/login/password` needs no key where there is a default tenant.
        Raises `APIError` with `token_used`, `denied_by_hook`, `email_not_verified`, `login_method_disabled`,
        `mfa_required`, `sso_required`, `password_breached`, `weak_password`, `hook_failed` or a common code.
        """
        return self._call(
            models.CompletedLogIn, "POST", "/auth/login/password", encode(params.SetPasswordRequest, fields)
        )

    def accept_terms(self, **fields: Unpack[params.AcceptTermsRequest]) -> models.CompletedLogIn:
        """Continue a login with the step `accept_terms`.

        `POST /auth/login/terms` needs no key where there is a default tenant.
        Raises `APIError` with `token_used`, `denied_by_hook`, `email_not_verified`, `login_method_disabled`,
        `mfa_required`, `sso_required`, `hook_failed` or a common code.
        """
        return self._call(models.CompletedLogIn, "POST", "/auth/login/terms", encode(params.AcceptTermsRequest, fields))

    def disown_mfa(self, **fields: Unpack[params.LoginStepRequest]) -> models.CompletedLogIn:
        """Continue a login by email; remove the second factors of a self-registered account that was never verified.

        `POST /auth/login/mfa/disown` needs no key where there is a default tenant.
        Raises `APIError` with `token_used`, `denied_by_hook`, `email_not_verified`, `login_method_disabled`,
        `mfa_required`, `sso_required`, `hook_failed` or a common code.
        """
        return self._call(
            models.CompletedLogIn, "POST", "/auth/login/mfa/disown", encode(params.LoginStepRequest, fields)
        )

    def refresh(self, **fields: Unpack[params.RefreshTokenRequest]) -> models.SessionTokens:
        """Exchange a refresh token for a new refresh token and access token.

        `POST /auth/refresh` needs no key where there is a default tenant.
        Raises `APIError` with `token_used`, `insufficient_permissions`, `ip_not_allowed`, `mfa_required`,
        `sso_required` or a common code.
        """
        return self._call(models.SessionTokens, "POST", "/auth/refresh", encode(params.RefreshTokenRequest, fields))

    def logout(self, **fields: Unpack[params.LogOutRequest]) -> None:
        """End the session of a refresh token or of the access token.

        `POST /auth/logout` needs no key where there is a default tenant.
        Raises `APIError` with `token_used` or a common code.
        """
        self._run("POST", "/auth/logout", encode(params.LogOutRequest, fields))

    def forgot_password(self, **fields: Unpack[params.ForgotPasswordRequest]) -> None:
        """Send a mail with a link to reset the password, if the account exists.

        `POST /auth/password/forgot` needs no key where there is a default tenant.
        Raises `APIError` with `login_method_disabled`, `mail_not_configured`, `challenge_required` or a common code.
        """
        self._run("POST", "/auth/password/forgot", encode(params.ForgotPasswordRequest, fields))

    def reset_password(self, **fields: Unpack[params.ResetPasswordRequest]) -> models.PasswordChanged:
        """Set a new password with a mailed token; all sessions end.

        `POST /auth/password/reset` needs no key where there is a default tenant.
        Raises `APIError` with `token_used`, `login_method_disabled`, `sso_required`, `password_breached`,
        `weak_password` or a common code.
        """
        return self._call(
            models.PasswordChanged, "POST", "/auth/password/reset", encode(params.ResetPasswordRequest, fields)
        )

    def verify_email(self, **fields: Unpack[params.VerifyEmailLinkRequest]) -> None:
        """Verify an address with a mailed token. It needs the session of the account, or `password`.

        `POST /auth/verify-email` needs no key where there is a default tenant.
        Raises `APIError` with `invalid_credentials`, `token_used`, `email_domain_not_allowed`,
        `insufficient_permissions`, `sso_required`, `member_provisioned`, `account_locked` or a common code.
        """
        self._run("POST", "/auth/verify-email", encode(params.VerifyEmailLinkRequest, fields))

    def send_verification_email(self, **fields: Unpack[params.SendVerificationRequest]) -> None:
        """Send a verification mail to an unverified address, without a login.

        `POST /auth/verify-email/send` needs no key where there is a default tenant.
        Raises `APIError` with `mail_not_configured`, `challenge_required` or a common code.
        """
        self._run("POST", "/auth/verify-email/send", encode(params.SendVerificationRequest, fields))

    def tenant(self) -> models.SelectedTenant:
        """Get id and branding of the API key's tenant. Without `tenant_id`, pass the id to `page_url` as `tenant`.

        `GET /auth/tenant` needs no key where there is a default tenant.
        Raises `APIError` with a common code.
        """
        # With this header, the request does not count for a secret key.
        request = Request("GET", "/auth/tenant", headers={"Cache-Control": "no-cache"})
        return _data(models.SelectedTenant, self._transport.send(request))

    def page_url(self, page: str, **query: str) -> str:
        """Get the address of a hosted page such as `sign-in`. It redirects to `redirect_uri` with a code."""
        return self._url(f"/ui/{segment(page)}", {"tenant": self._transport.options.tenant_id, **query})


class MagicLinks(Resource):
    """Logins by a mailed link."""

    def send(self, **fields: Unpack[params.SendLinkRequest]) -> models.SentLink:
        """Send a magic link, if the address may receive one.

        `POST /auth/magic-link/send` needs no key where there is a default tenant.
        Raises `APIError` with `login_method_disabled`, `mail_not_configured`, `challenge_required` or a common code.
        """
        return self._call(models.SentLink, "POST", "/auth/magic-link/send", encode(params.SendLinkRequest, fields))

    def verify(self, **fields: Unpack[params.VerifyLinkRequest]) -> models.LinkLogIn:
        """Sign in with the token of a magic link.

        `POST /auth/magic-link/verify` needs no key where there is a default tenant.
        Raises `APIError` with `token_used`, `approval_required`, `denied_by_hook`, `email_domain_not_allowed`,
        `login_method_disabled`, `managed_by_directory`, `sso_required`, `hook_failed` or a common code.
        """
        return self._call(models.LinkLogIn, "POST", "/auth/magic-link/verify", encode(params.VerifyLinkRequest, fields))

    def url(self, **query: Unpack[params.VerifyQuery]) -> str:
        """Get the address that signs a browser in, and redirects it to `redirect_uri` with a code."""
        return self._url("/auth/magic-link/verify", query)


class EmailCodes(Resource):
    """Logins by a mailed code."""

    def send(self, **fields: Unpack[params.SendEmailCodeRequest]) -> models.SentEmailCode:
        """Send a code, if the address may receive one.

        `POST /auth/email-code/send` needs no key where there is a default tenant.
        Raises `APIError` with `login_method_disabled`, `mail_not_configured`, `challenge_required` or a common code.
        """
        body = encode(params.SendEmailCodeRequest, fields)
        return self._call(models.SentEmailCode, "POST", "/auth/email-code/send", body)

    def verify(self, **fields: Unpack[params.VerifyEmailCodeRequest]) -> models.LogIn:
        """Sign in with a challenge and its code.

        `POST /auth/email-code/verify` needs no key where there is a default tenant.
        Raises `APIError` with `invalid_code`, `approval_required`, `denied_by_hook`, `email_domain_not_allowed`,
        `login_method_disabled`, `managed_by_directory`, `sso_required`, `hook_failed` or a common code.
        """
        body = encode(params.VerifyEmailCodeRequest, fields)
        return self._call(models.LogIn, "POST", "/auth/email-code/verify", body)


class PasskeyLogins(Resource):
    """Registration of passkeys, and logins with them."""

    def begin_registration(self, **fields: Unpack[params.BeginRegistrationRequest]) -> models.CreationOptions:
        """Start the registration of a passkey.

        `POST /auth/passkeys/register/begin` needs the access token of a session.
        Raises `APIError` with `invalid_credentials`, `insufficient_permissions`, `login_method_disabled`,
        `mfa_required`, `password_expired`, `account_locked` or a common code.
        """
        return self._call(
            models.CreationOptions,
            "POST",
            "/auth/passkeys/register/begin",
            encode(params.BeginRegistrationRequest, fields),
        )

    def complete_registration(self, **fields: Unpack[params.AttestedCredential]) -> models.Registered:
        """Complete the registration of a passkey.

        `POST /auth/passkeys/register/complete` needs the access token of a session.
        Raises `APIError` with `invalid_credentials`, `token_used`, `insufficient_permissions`, `login_method_disabled`,
        `mfa_required` or a common code.
        """
        return self._call(
            models.Registered, "POST", "/auth/passkeys/register/complete", encode(params.AttestedCredential, fields)
        )

    def begin_login(self, **fields: Unpack[params.BeginLogInRequest]) -> models.RequestOptions:
        """Start a login with a passkey.

        `POST /auth/passkeys/authenticate/begin` needs no key where there is a default tenant.
        Raises `APIError` with `token_used`, `login_method_disabled` or a common code.
        """
        return self._call(
            models.RequestOptions, "POST", "/auth/passkeys/authenticate/begin", encode(params.BeginLogInRequest, fields)
        )

    def complete_login(self, **fields: Unpack[params.SignedCredential]) -> models.PasskeyLogIn:
        """Complete a login with a passkey.

        `POST /auth/passkeys/authenticate/complete` needs no key where there is a default tenant.
        Raises `APIError` with `invalid_credentials`, `token_used`, `approval_required`, `denied_by_hook`,
        `email_not_verified`, `login_method_disabled`, `sso_required`, `hook_failed` or a common code.
        """
        return self._call(
            models.PasskeyLogIn, "POST", "/auth/passkeys/authenticate/complete", encode(params.SignedCredential, fields)
        )


class OAuth(Resource):
    """Logins with identity providers."""

    def providers(self) -> List[models.ProviderList, models.ListedProvider]:
        """List the identity providers.

        `GET /auth/oauth/providers` needs no key where there is a default tenant.
        Raises `APIError` with a common code.
        """
        return self._list(models.ProviderList, "providers", "/auth/oauth/providers")

    def authorization_url(self, provider: str, **query: Unpack[params.OauthQuery]) -> str:
        """Get the address that starts a login. The browser returns to `redirect_uri` with a code."""
        return self._url(f"/auth/oauth/{segment(provider)}", query)

    def callback_url(self, provider: str) -> str:
        """Get the redirect URI to register at the provider."""
        return self._url(f"/auth/oauth/{segment(provider)}/callback", {})

    def complete(self, provider: str, **fields: Unpack[params.CallbackRequest]) -> models.FederatedLogIn:
        """Complete a login with an identity provider.

        `POST /auth/oauth/{provider}/callback` needs no key where there is a default tenant.
        Raises `APIError` with `invalid_credentials`, `token_used`, `approval_required`, `denied_by_hook`,
        `email_domain_not_allowed`, `email_not_verified`, `insufficient_permissions`, `ip_not_allowed`,
        `login_method_disabled`, `managed_by_directory`, `mfa_required`, `sso_required`, `resource_not_found`,
        `account_link_required`, `identity_already_linked`, `member_limit_reached`, `email_domain_not_allowed`,
        `email_required`, `hook_failed` or a common code.
        """
        return self._call(
            models.FederatedLogIn,
            "POST",
            f"/auth/oauth/{segment(provider)}/callback",
            encode(params.CallbackRequest, fields),
        )

    def create_nonce(self, provider: str) -> models.NativeNonce:
        """Create the nonce that a mobile app passes to the dialog of Apple or Google.

        `POST /auth/oauth/{provider}/nonce` needs no key where there is a default tenant.
        Raises `APIError` with `login_method_disabled`, `resource_not_found` or a common code.
        """
        return self._call(models.NativeNonce, "POST", f"/auth/oauth/{segment(provider)}/nonce")

    def login_with_id_token(self, provider: str, **fields: Unpack[params.IdTokenRequest]) -> models.FederatedLogIn:
        """Log in with the ID token from that dialog.

        `POST /auth/oauth/{provider}/id-token` needs no key where there is a default tenant.
        Raises `APIError` with `invalid_credentials`, `token_used`, `approval_required`, `denied_by_hook`,
        `email_domain_not_allowed`, `email_not_verified`, `insufficient_permissions`, `ip_not_allowed`,
        `login_method_disabled`, `managed_by_directory`, `mfa_required`, `sso_required`, `resource_not_found`,
        `account_link_required`, `identity_already_linked`, `member_limit_reached`, `email_domain_not_allowed`,
        `email_required`, `hook_failed` or a common code.
        """
        return self._call(
            models.FederatedLogIn,
            "POST",
            f"/auth/oauth/{segment(provider)}/id-token",
            encode(params.IdTokenRequest, fields),
        )

    def exchange(self, **fields: Unpack[params.ExchangeRequest]) -> models.ExchangedLogIn:
        """Exchange the single-use code of a redirect for a session.

        `POST /auth/oauth/exchange` needs no key where there is a default tenant.
        Raises `APIError` with `token_used`, `access_denied`, `denied_by_hook`, `email_not_verified`,
        `insufficient_permissions`, `ip_not_allowed`, `mfa_required`, `sso_required`, `identity_already_linked`,
        `hook_failed` or a common code.
        """
        return self._call(models.ExchangedLogIn, "POST", "/auth/oauth/exchange", encode(params.ExchangeRequest, fields))

    def link(self, provider: str, **fields: Unpack[params.LinkProviderRequest]) -> models.StartedLink:
        """Start to link a provider account; requires a recent login.

        `POST /auth/oauth/{provider}/link` needs the access token of a session.
        Raises `APIError` with `invalid_credentials`, `insufficient_permissions`, `login_method_disabled`,
        `managed_by_directory`, `mfa_required`, `password_expired`, `resource_not_found`, `account_locked` or a common
        code.
        """
        return self._call(
            models.StartedLink,
            "POST",
            f"/auth/oauth/{segment(provider)}/link",
            encode(params.LinkProviderRequest, fields),
        )


class SingleSignOn(Resource):
    """Logins with an organization's own identity provider."""

    def discover(self, **fields: Unpack[params.DiscoverRequest]) -> models.Discovered:
        """Find the identity provider with which the owner of an address signs in.

        `POST /auth/sso/discover` needs no key where there is a default tenant.
        Raises `APIError` with a common code.
        """
        return self._call(models.Discovered, "POST", "/auth/sso/discover", encode(params.DiscoverRequest, fields))

    def authorization_url(self, connection_id: str, **query: Unpack[params.SsoQuery]) -> str:
        """Get the address that starts a login. The browser returns to `redirect_uri` with a code."""
        return self._url(f"/auth/sso/{segment(connection_id)}", query)

    def saml_metadata(self, tenant_id: str, connection_id: str) -> str:
        """Get the XML at the `sp_metadata_url` of a SAML connection, for identity providers that need a file.

        `GET /auth/saml/{tenantId}/{connectionId}/metadata` needs no key where there is a default tenant.
        Raises `APIError` with `resource_not_found` or a common code.
        """
        return self._text(f"/auth/saml/{segment(tenant_id)}/{segment(connection_id)}/metadata")
