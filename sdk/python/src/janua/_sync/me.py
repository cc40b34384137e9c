"""The current user, with sessions and login methods."""

import json
from contextlib import closing
from typing import Unpack

from .. import models, params
from .._requests import RECONNECTION_DELAY, Request
from .._sync_runtime import sleep
from .._wire import encode, segment
from ..errors import APIConnectionError, AuthenticationError, ServerError, is_session_end
from .oauth_clients import OwnGrants
from .resource import List, Resource
from .transport import Transport


class CurrentUser(Resource):
    """The user of the session."""

    def __init__(self, transport: Transport) -> None:
        super().__init__(transport)
        self.devices = Devices(transport)
        self.grants = OwnGrants(transport)
        self.identities = Identities(transport)
        self.mfa = SecondFactors(transport)

    def get(self) -> models.Profile:
        """Get the current user's profile.

        `GET /users/me` needs the access token of a session.
        Raises `APIError` with `insufficient_permissions` or a common code.
        """
        return self._call(models.Profile, "GET", "/users/me")

    def groups(self, **query: Unpack[params.UserGroupsQuery]) -> List[models.UserGroups, models.Group]:
        """List the groups of the tenant that count for the user.

        `GET /users/me/groups` needs the access token of a session.
        Raises `APIError` with `insufficient_permissions` or a common code.
        """
        return self._list(models.UserGroups, "groups", "/users/me/groups", encode(params.UserGroupsQuery, query))

    def update(self, **fields: Unpack[params.UpdateRequest]) -> models.UpdatedProfile:
        """Update the current user's profile.

        `PUT /users/me` needs the access token of a session.
        Raises `APIError` with `invalid_credentials`, `denied_by_hook`, `email_domain_not_allowed`,
        `insufficient_permissions`, `mfa_required`, `password_expired`, `sso_required`, `mail_not_configured`,
        `member_provisioned`, `account_locked`, `hook_failed` or a common code.
        """
        return self._call(models.UpdatedProfile, "PUT", "/users/me", encode(params.UpdateRequest, fields))

    def upload_avatar(self, **fields: Unpack[params.UploadPictureRequest]) -> models.Profile:
        """Upload the current user's picture: a PNG, JPEG or WebP file of at most 32 KiB, in Base64.

        `PUT /users/me/avatar` needs the access token of a session.
        Raises `APIError` with `insufficient_permissions` or a common code.
        """
        body = encode(params.UploadPictureRequest, fields)
        return self._call(models.Profile, "PUT", "/users/me/avatar", body)

    def delete_avatar(self) -> models.Profile:
        """Remove the current user's picture.

        `DELETE /users/me/avatar` needs the access token of a session.
        Raises `APIError` with `insufficient_permissions` or a common code.
        """
        return self._call(models.Profile, "DELETE", "/users/me/avatar")

    def delete(self, **fields: Unpack[params.DeleteRequest]) -> None:
        """Delete the current user's account.

        `DELETE /users/me` needs the access token of a session.
        Raises `APIError` with `invalid_credentials`, `insufficient_permissions`, `mfa_required`, `password_expired`,
        `last_owner`, `member_provisioned`, `account_locked` or a common code.
        """
        self._run("DELETE", "/users/me", encode(params.DeleteRequest, fields))

    def change_password(self, **fields: Unpack[params.ChangePasswordRequest]) -> models.PasswordChanged:
        """Change the current user's password.

        `POST /users/me/change-password` needs the access token of a session.
        Raises `APIError` with `invalid_credentials`, `insufficient_permissions`, `login_method_disabled`,
        `managed_by_directory`, `password_expired`, `password_breached`, `weak_password`, `account_locked` or a common
        code.
        """
        return self._call(
            models.PasswordChanged, "POST", "/users/me/change-password", encode(params.ChangePasswordRequest, fields)
        )

    def export(self, **query: Unpack[params.ExportQuery]) -> models.Exported:
        """Export all data about the current user.

        `GET /users/me/export` needs the access token of a session.
        Raises `APIError` with `insufficient_permissions` or a common code.
        """
        return self._call(models.Exported, "GET", "/users/me/export", query=encode(params.ExportQuery, query))

    def invitations(
        self, **query: Unpack[params.InvitationsQuery]
    ) -> List[models.OwnInvitations, models.OwnInvitation]:
        """List the invitations of the current user; none until the address is verified.

        `GET /users/me/invitations` needs the access token of a session.
        Raises `APIError` with `insufficient_permissions` or a common code.
        """
        return self._list(
            models.OwnInvitations, "invites", "/users/me/invitations", encode(params.InvitationsQuery, query)
        )

    def send_verification_email(self) -> None:
        """Send a verification mail to the current user.

        `POST /users/me/verify-email/send` needs the access token of a session.
        Raises `APIError` with `insufficient_permissions`, `mail_not_configured` or a common code.
        """
        self._run("POST", "/users/me/verify-email/send")

    def verify_email(self, **fields: Unpack[params.VerifyEmailRequest]) -> None:
        """Verify the current user's address with a mailed token.

        `POST /users/me/verify-email/confirm` needs the access token of a session.
        Raises `APIError` with `token_used`, `email_domain_not_allowed`, `insufficient_permissions`, `sso_required`,
        `member_provisioned` or a common code.
        """
        self._run("POST", "/users/me/verify-email/confirm", encode(params.VerifyEmailRequest, fields))

    def send_phone_code(self) -> None:
        """Send a code to the current user's phone number, at most 5 per hour.

        `POST /users/me/verify-phone/send` needs the access token of a session.
        Raises `APIError` with `insufficient_permissions` or a common code.
        """
        self._run("POST", "/users/me/verify-phone/send")

    def verify_phone(self, **fields: Unpack[params.ConfirmPhoneRequest]) -> None:
        """Verify the current user's phone number with a code.

        `POST /users/me/verify-phone/confirm` needs the access token of a session.
        Raises `APIError` with `insufficient_permissions` or a common code.
        """
        self._run("POST", "/users/me/verify-phone/confirm", encode(params.ConfirmPhoneRequest, fields))


class Devices(Resource):
    """Devices on which the user has signed in."""

    def list(self) -> List[models.DeviceList, models.KnownDevice]:
        """List the devices, the most recent one first.

        `GET /users/me/devices` needs the access token of a session.
        Raises `APIError` with `insufficient_permissions` or a common code.
        """
        return self._list(models.DeviceList, "devices", "/users/me/devices")

    def delete(self, device_id: str) -> None:
        """End the token of a device; its sessions continue.

        `DELETE /users/me/devices/{deviceId}` needs the access token of a session.
        Raises `APIError` with `insufficient_permissions`, `resource_not_found` or a common code.
        """
        self._run("DELETE", f"/users/me/devices/{segment(device_id)}")


class Identities(Resource):
    """Linked accounts at identity providers."""

    def list(self) -> List[models.IdentityList, models.LinkedIdentity]:
        """List the linked provider accounts.

        `GET /users/me/identities` needs the access token of a session.
        Raises `APIError` with `insufficient_permissions` or a common code.
        """
        return self._list(models.IdentityList, "identities", "/users/me/identities")

    def unlink(self, provider: str, **fields: Unpack[params.UnlinkProviderRequest]) -> None:
        """Unlink a provider account, unless it is the last login method; requires a recent login.

        `DELETE /users/me/identities/{provider}` needs the access token of a session.
        Raises `APIError` with `invalid_credentials`, `insufficient_permissions`, `password_expired`,
        `resource_not_found`, `last_login_method`, `account_locked` or a common code.
        """
        self._run("DELETE", f"/users/me/identities/{segment(provider)}", encode(params.UnlinkProviderRequest, fields))


class SecondFactors(Resource):
    """Second factors of the current user."""

    def get(self) -> models.SecondFactorStatus:
        """Get the second factors of the current user.

        `GET /users/me/mfa` needs the access token of a session.
        Raises `APIError` with `insufficient_permissions` or a common code.
        """
        return self._call(models.SecondFactorStatus, "GET", "/users/me/mfa")

    def enroll_totp(self, **fields: Unpack[params.PasswordRequest]) -> models.TotpEnrolment:
        """Get a secret for an authenticator app.

        `POST /users/me/mfa/totp/enroll` needs the access token of a session.
        Raises `APIError` with `invalid_credentials`, `insufficient_permissions`, `mfa_required`, `password_expired`,
        `account_locked` or a common code.
        """
        return self._call(
            models.TotpEnrolment, "POST", "/users/me/mfa/totp/enroll", encode(params.PasswordRequest, fields)
        )

    def verify_totp(self, **fields: Unpack[params.CodeRequest]) -> models.BackupCodes:
        """Enable the authenticator app with its first code.

        `POST /users/me/mfa/totp/verify` needs the access token of a session.
        Raises `APIError` with `invalid_mfa_code`, `insufficient_permissions`, `mfa_required`, `account_locked` or a
        common code.
        """
        return self._call(models.BackupCodes, "POST", "/users/me/mfa/totp/verify", encode(params.CodeRequest, fields))

    def remove_totp(self, **fields: Unpack[params.PasswordAndCodeRequest]) -> None:
        """Disable the authenticator app with a code.

        `DELETE /users/me/mfa/totp` needs the access token of a session.
        Raises `APIError` with `invalid_credentials`, `invalid_mfa_code`, `insufficient_permissions`,
        `password_expired`, `last_login_method`, `account_locked` or a common code.
        """
        self._run("DELETE", "/users/me/mfa/totp", encode(params.PasswordAndCodeRequest, fields))

    def create_backup_codes(self, **fields: Unpack[params.PasswordRequest]) -> models.BackupCodes:
        """Replace the backup codes.

        `POST /users/me/mfa/backup-codes` needs the access token of a session.
        Raises `APIError` with `invalid_credentials`, `insufficient_permissions`, `mfa_required`, `password_expired`,
        `account_locked` or a common code.
        """
        return self._call(
            models.BackupCodes, "POST", "/users/me/mfa/backup-codes", encode(params.PasswordRequest, fields)
        )

    def step_up(self, **fields: Unpack[params.StepUpRequest]) -> models.SteppedUp:
        """Confirm the session with a code or a passkey, before a sensitive change.

        `POST /users/me/mfa/step-up` needs the access token of a session.
        Raises `APIError` with `invalid_credentials`, `invalid_mfa_code`, `token_used`, `insufficient_permissions`,
        `account_locked` or a common code.
        """
        return self._call(models.SteppedUp, "POST", "/users/me/mfa/step-up", encode(params.StepUpRequest, fields))

    def begin_step_up(self) -> models.RequestOptions:
        """Start a step-up with a passkey.

        `POST /users/me/mfa/step-up/challenge` needs the access token of a session.
        Raises `APIError` with `insufficient_permissions` or a common code.
        """
        return self._call(models.RequestOptions, "POST", "/users/me/mfa/step-up/challenge")


class Passkeys(Resource):
    """Passkeys of the current user."""

    def list(self) -> List[models.Passkeys, models.Passkey]:
        """List the passkeys of the current user.

        `GET /passkeys` needs the access token of a session.
        Raises `APIError` with `insufficient_permissions` or a common code.
        """
        return self._list(models.Passkeys, "passkeys", "/passkeys")

    def rename(self, credential_id: str, **fields: Unpack[params.RenameRequest]) -> models.Passkey:
        """Rename a passkey of the current user.

        `PATCH /passkeys/{credentialId}` needs the access token of a session.
        Raises `APIError` with `insufficient_permissions`, `resource_not_found` or a common code.
        """
        return self._call(
            models.Passkey, "PATCH", f"/passkeys/{segment(credential_id)}", encode(params.RenameRequest, fields)
        )

    def delete(self, credential_id: str) -> None:
        """Remove a passkey of the current user.

        `DELETE /passkeys/{credentialId}` needs the access token of a session.
        Raises `APIError` with `insufficient_permissions`, `mfa_required`, `resource_not_found`, `last_login_method` or
        a common code.
        """
        self._run("DELETE", f"/passkeys/{segment(credential_id)}")


class Sessions(Resource):
    """Sessions of the current user."""

    def list(self) -> List[models.OwnSessions, models.Session]:
        """List the sessions of the current user.

        `GET /sessions` needs the access token of a session.
        Raises `APIError` with `insufficient_permissions` or a common code.
        """
        return self._list(models.OwnSessions, "sessions", "/sessions")

    def current(self, **query: Unpack[params.CurrentQuery]) -> models.CurrentSession:
        """Get the user and organization of the session, and a new access token if its claims have changed.

        `GET /sessions/current` needs the access token of a session.
        Raises `APIError` with `insufficient_permissions`, `ip_not_allowed`, `mfa_required`, `sso_required` or a common
        code.
        """
        return self._call(models.CurrentSession, "GET", "/sessions/current", query=encode(params.CurrentQuery, query))

    def check(self, **fields: Unpack[params.CheckSessionRequest]) -> models.SessionCheck:
        """With a secret key, get the rights of the session of a refresh token or an access token, which stays valid.

        `POST /sessions/check` needs no key where there is a default tenant.
        Raises `APIError` with `token_used`, `insufficient_permissions`, `ip_not_allowed`, `mfa_required`,
        `sso_required`, `organization_not_found` or a common code.
        """
        body = encode(params.CheckSessionRequest, fields)
        return self._call(models.SessionCheck, "POST", "/sessions/check", body)

    def revoke(self, session_id: str) -> None:
        """Revoke one session of the current user.

        `DELETE /sessions/{sessionId}` needs the access token of a session.
        Raises `APIError` with `insufficient_permissions`, `resource_not_found` or a common code.
        """
        self._run("DELETE", f"/sessions/{segment(session_id)}")

    def revoke_others(self) -> models.Revoked:
        """Revoke all other sessions of the current user.

        `DELETE /sessions` needs the access token of a session.
        Raises `APIError` with `insufficient_permissions` or a common code.
        """
        return self._call(models.Revoked, "DELETE", "/sessions")

    def watch(self) -> str:
        """Wait until the current session ends. The request continues after an interruption.

        The result is a reason of the event `session.revoked`, or `expired`. It is `unknown` if the session has ended
        while there was no connection.

        `GET /sessions/current/stream` needs the access token of a session.
        Raises `APIError` with `insufficient_permissions` or a common code.
        """
        request = Request("GET", "/sessions/current/stream", is_stream=True)
        while True:
            try:
                with closing(self._transport.lines(request)) as lines:
                    for line in lines:
                        if line.startswith("data: "):
                            return str(json.loads(line.removeprefix("data: "))["reason"])
            except AuthenticationError as error:
                if not is_session_end(error):
                    raise
                return "unknown"
            except APIConnectionError, ServerError:
                pass
            sleep(RECONNECTION_DELAY)
