"""Organizations, their members and invitations."""

from typing import Unpack

from .. import models, params
from .._wire import encode, segment
from .resource import List, Resource
from .single_sign_on import Connections, Domains, RoleMappings, ScimTokens, SetupLinks
from .transport import Transport


class Organizations(Resource):
    """Organizations and their settings."""

    def __init__(self, transport: Transport) -> None:
        super().__init__(transport)
        self.members = Members(transport)
        self.invites = Invites(transport)
        self.connections = Connections(transport)
        self.domains = Domains(transport)
        self.role_mapping = RoleMappings(transport)
        self.setup_links = SetupLinks(transport)
        self.scim_tokens = ScimTokens(transport)

    def list(
        self, **query: Unpack[params.OrganizationsQuery]
    ) -> List[models.Organizations, models.OrganizationSummary]:
        """List the organizations of the current user, or of the tenant for a server.

        `GET /organizations` needs the access token of a session, or a secret key with the permission
        `organizations:read`.
        Raises `APIError` with `insufficient_permissions` or a common code.
        """
        return self._list(
            models.Organizations, "organizations", "/organizations", encode(params.OrganizationsQuery, query)
        )

    def create(self, **fields: Unpack[params.CreateOrganizationRequest]) -> models.CreatedOrganization:
        """Create an organization; the current user becomes its owner.

        `POST /organizations` needs the access token of a session, or a secret key with the permission
        `organizations:write`.
        Raises `APIError` with `insufficient_permissions`, `external_id_taken`, `slug_taken` or a common code.
        """
        return self._call(
            models.CreatedOrganization, "POST", "/organizations", encode(params.CreateOrganizationRequest, fields)
        )

    def get(self, organization_id: str) -> models.Organization:
        """Get an organization.

        `GET /organizations/{orgId}` needs the permission `organizations:read` in the organization.
        Raises `APIError` with `insufficient_permissions`, `ip_not_allowed`, `mfa_required`, `sso_required`,
        `organization_not_found`, `resource_not_found` or a common code.
        """
        return self._call(models.Organization, "GET", f"/organizations/{segment(organization_id)}")

    def update(self, organization_id: str, **fields: Unpack[params.UpdateOrganizationRequest]) -> models.Organization:
        """Change an organization; absent fields stay unchanged.

        `PATCH /organizations/{orgId}` needs the permission `organizations:write` in the organization.
        Raises `APIError` with `insufficient_permissions`, `ip_not_allowed`, `mfa_required`, `sso_required`,
        `organization_not_found`, `resource_not_found`, `external_id_taken`, `slug_taken` or a common code.
        """
        return self._call(
            models.Organization,
            "PATCH",
            f"/organizations/{segment(organization_id)}",
            encode(params.UpdateOrganizationRequest, fields),
        )

    def upload_logo(self, organization_id: str, **fields: Unpack[params.UploadPictureRequest]) -> models.Organization:
        """Upload the logo of an organization: a PNG, JPEG or WebP file of at most 32 KiB, in Base64.

        `PUT /organizations/{orgId}/logo` needs the permission `organizations:write` in the organization.
        Raises `APIError` with `insufficient_permissions`, `ip_not_allowed`, `mfa_required`, `sso_required`,
        `organization_not_found`, `resource_not_found` or a common code.
        """
        body = encode(params.UploadPictureRequest, fields)
        return self._call(models.Organization, "PUT", f"/organizations/{segment(organization_id)}/logo", body)

    def delete_logo(self, organization_id: str) -> models.Organization:
        """Remove the logo of an organization.

        `DELETE /organizations/{orgId}/logo` needs the permission `organizations:write` in the organization.
        Raises `APIError` with `insufficient_permissions`, `ip_not_allowed`, `mfa_required`, `sso_required`,
        `organization_not_found`, `resource_not_found` or a common code.
        """
        return self._call(models.Organization, "DELETE", f"/organizations/{segment(organization_id)}/logo")

    def delete(self, organization_id: str) -> None:
        """Delete an organization; its members keep their accounts.

        `DELETE /organizations/{orgId}` needs the permission `organizations:delete` in the organization.
        Raises `APIError` with `insufficient_permissions`, `ip_not_allowed`, `mfa_required`, `sso_required`,
        `organization_not_found`, `resource_not_found` or a common code.
        """
        self._run("DELETE", f"/organizations/{segment(organization_id)}")

    def scim_state(self, organization_id: str) -> models.ScimState:
        """Get the state of an organization's directory.

        `GET /organizations/{orgId}/scim` needs the permission `scim:read` in the organization.
        Raises `APIError` with `insufficient_permissions`, `ip_not_allowed`, `mfa_required`, `sso_required`,
        `organization_not_found`, `resource_not_found` or a common code.
        """
        return self._call(models.ScimState, "GET", f"/organizations/{segment(organization_id)}/scim")

    def joinable(self) -> models.JoinableOrganizations:
        """List the organizations that the current user may join by the domain of their verified address.

        `GET /users/me/joinable-organizations` needs the access token of a session.
        Raises `APIError` with `insufficient_permissions` or a common code.
        """
        return self._call(models.JoinableOrganizations, "GET", "/users/me/joinable-organizations")

    def join(self, organization_id: str) -> models.CreatedOrganization:
        """Join an organization by the domain of the current user's verified address.

        `POST /organizations/{orgId}/join` needs the access token of a session.
        Raises `APIError` with `insufficient_permissions`, `sso_required`, `organization_not_found`,
        `resource_not_found`, `member_already_exists`, `member_limit_reached`, `email_domain_not_allowed` or a common
        code.
        """
        return self._call(models.CreatedOrganization, "POST", f"/organizations/{segment(organization_id)}/join")

    def leave(self, organization_id: str) -> None:
        """End the current user's membership.

        `POST /organizations/{orgId}/leave` needs the access token of a session.
        Raises `APIError` with `insufficient_permissions`, `organization_not_found`, `resource_not_found`, `last_owner`,
        `member_provisioned` or a common code.
        """
        self._run("POST", f"/organizations/{segment(organization_id)}/leave")

    def switch(self, organization_id: str) -> models.SwitchedSession:
        """Select the organization of the current session, and get an access token for it.

        `POST /organizations/{orgId}/switch` needs the access token of a session.
        Raises `APIError` with `insufficient_permissions`, `ip_not_allowed`, `mfa_required`, `sso_required`,
        `organization_not_found`, `resource_not_found` or a common code.
        """
        path = f"/organizations/{segment(organization_id)}/switch"
        switched = self._call(models.SwitchedSession, "POST", path)
        if session := self._transport.session:
            session.tokens = session.tokens.model_copy(update=dict(switched))
        return switched

    def transfer(self, organization_id: str, **fields: Unpack[params.TransferRequest]) -> models.Organization:
        """Make another member the owner.

        `POST /organizations/{orgId}/transfer` needs the permission `organizations:delete` in the organization.
        Raises `APIError` with `insufficient_permissions`, `ip_not_allowed`, `mfa_required`, `sso_required`,
        `organization_not_found`, `resource_not_found` or a common code.
        """
        return self._call(
            models.Organization,
            "POST",
            f"/organizations/{segment(organization_id)}/transfer",
            encode(params.TransferRequest, fields),
        )


class Members(Resource):
    """Members of an organization."""

    def __init__(self, transport: Transport) -> None:
        super().__init__(transport)
        self.resources = ResourceGrants(transport)

    def list(self, organization_id: str, **query: Unpack[params.MembersQuery]) -> List[models.Members, models.Member]:
        """List the members of an organization.

        `GET /organizations/{orgId}/members` needs the permission `members:read` in the organization.
        Raises `APIError` with `insufficient_permissions`, `ip_not_allowed`, `mfa_required`, `sso_required`,
        `organization_not_found`, `resource_not_found` or a common code.
        """
        return self._list(
            models.Members,
            "members",
            f"/organizations/{segment(organization_id)}/members",
            encode(params.MembersQuery, query),
        )

    def add(self, organization_id: str, **fields: Unpack[params.AddMemberRequest]) -> models.Member:
        """Add a user to an organization without an invitation.

        `POST /organizations/{orgId}/members` needs the permission `members:write`.
        Raises `APIError` with `insufficient_permissions`, `organization_not_found`, `resource_not_found`,
        `member_already_exists`, `member_limit_reached`, `email_domain_not_allowed` or a common code.
        """
        return self._call(
            models.Member,
            "POST",
            f"/organizations/{segment(organization_id)}/members",
            encode(params.AddMemberRequest, fields),
        )

    def get(self, organization_id: str, user_id: str) -> models.Member:
        """Get a member of an organization.

        `GET /organizations/{orgId}/members/{userId}` needs the permission `members:read` in the organization.
        Raises `APIError` with `insufficient_permissions`, `ip_not_allowed`, `mfa_required`, `sso_required`,
        `organization_not_found`, `resource_not_found` or a common code.
        """
        return self._call(models.Member, "GET", f"/organizations/{segment(organization_id)}/members/{segment(user_id)}")

    def update_role(
        self, organization_id: str, user_id: str, **fields: Unpack[params.MemberRoleRequest]
    ) -> models.Member:
        """Replace all roles and direct permissions of a member. If groups decide them, it can only make an owner.

        `POST /organizations/{orgId}/members/{userId}/role` needs the permission `members:write` in the organization.
        Raises `APIError` with `insufficient_permissions`, `ip_not_allowed`, `managed_by_directory`, `mfa_required`,
        `sso_required`, `organization_not_found`, `resource_not_found`, `last_owner` or a common code.
        """
        return self._call(
            models.Member,
            "POST",
            f"/organizations/{segment(organization_id)}/members/{segment(user_id)}/role",
            encode(params.MemberRoleRequest, fields),
        )

    def remove(self, organization_id: str, user_id: str) -> None:
        """Remove a member from an organization.

        `DELETE /organizations/{orgId}/members/{userId}` needs the permission `members:write` in the organization.
        Raises `APIError` with `insufficient_permissions`, `ip_not_allowed`, `mfa_required`, `sso_required`,
        `organization_not_found`, `resource_not_found`, `last_owner`, `member_provisioned` or a common code.
        """
        self._run("DELETE", f"/organizations/{segment(organization_id)}/members/{segment(user_id)}")


class ResourceGrants(Resource):
    """Permissions of a member for single resources. A check with `resource_id` in its context reads them."""

    def list(
        self, organization_id: str, user_id: str, **query: Unpack[params.ResourcesQuery]
    ) -> List[models.Resources, models.Resource]:
        """List the permissions of a member for single resources.

        `GET /organizations/{orgId}/members/{userId}/resources` needs the permission `members:read` in the organization.
        Raises `APIError` with `insufficient_permissions`, `ip_not_allowed`, `mfa_required`, `sso_required`,
        `organization_not_found`, `resource_not_found` or a common code.
        """
        path = f"/organizations/{segment(organization_id)}/members/{segment(user_id)}/resources"
        return self._list(models.Resources, "resources", path, encode(params.ResourcesQuery, query))

    def set(
        self, organization_id: str, user_id: str, resource_id: str, **fields: Unpack[params.GrantResourceRequest]
    ) -> models.Resource:
        """Replace the permissions of a member for a resource.

        `PUT /organizations/{orgId}/members/{userId}/resources/{resourceId}` needs the permission `members:write` in the
        organization.
        Raises `APIError` with `insufficient_permissions`, `ip_not_allowed`, `mfa_required`, `sso_required`,
        `organization_not_found`, `resource_not_found` or a common code.
        """
        path = f"/organizations/{segment(organization_id)}/members/{segment(user_id)}/resources/{segment(resource_id)}"
        return self._call(models.Resource, "PUT", path, encode(params.GrantResourceRequest, fields))

    def remove(self, organization_id: str, user_id: str, resource_id: str) -> None:
        """Remove the permissions of a member for a resource.

        `DELETE /organizations/{orgId}/members/{userId}/resources/{resourceId}` needs the permission `members:write` in
        the organization.
        Raises `APIError` with `insufficient_permissions`, `ip_not_allowed`, `mfa_required`, `sso_required`,
        `organization_not_found`, `resource_not_found` or a common code.
        """
        path = f"/organizations/{segment(organization_id)}/members/{segment(user_id)}/resources/{segment(resource_id)}"
        self._run("DELETE", path)


class Invites(Resource):
    """Invitations to an organization."""

    def list(
        self, organization_id: str, **query: Unpack[params.InvitesQuery]
    ) -> List[models.Invitations, models.Invitation]:
        """List the invitations that were not accepted yet.

        `GET /organizations/{orgId}/invites` needs the permission `invites:read` in the organization.
        Raises `APIError` with `insufficient_permissions`, `ip_not_allowed`, `mfa_required`, `sso_required`,
        `organization_not_found`, `resource_not_found` or a common code.
        """
        return self._list(
            models.Invitations,
            "invites",
            f"/organizations/{segment(organization_id)}/invites",
            encode(params.InvitesQuery, query),
        )

    def create(self, organization_id: str, **fields: Unpack[params.InviteRequest]) -> models.SentInvitation:
        """Invite an email address to an organization.

        `POST /organizations/{orgId}/invites` needs the permission `invites:write` in the organization.
        Raises `APIError` with `insufficient_permissions`, `ip_not_allowed`, `mfa_required`, `sso_required`,
        `organization_not_found`, `resource_not_found`, `member_already_exists`, `member_limit_reached`,
        `email_domain_not_allowed` or a common code.
        """
        return self._call(
            models.SentInvitation,
            "POST",
            f"/organizations/{segment(organization_id)}/invites",
            encode(params.InviteRequest, fields),
        )

    def revoke(self, organization_id: str, invite_id: str) -> None:
        """Revoke an invitation.

        `DELETE /organizations/{orgId}/invites/{inviteId}` needs the permission `invites:write` in the organization.
        Raises `APIError` with `insufficient_permissions`, `ip_not_allowed`, `mfa_required`, `sso_required`,
        `organization_not_found`, `resource_not_found` or a common code.
        """
        self._run("DELETE", f"/organizations/{segment(organization_id)}/invites/{segment(invite_id)}")

    def resend(self, organization_id: str, invite_id: str) -> models.SentInvitation:
        """Send an invitation again, with another link.

        `POST /organizations/{orgId}/invites/{inviteId}/resend` needs the permission `invites:write` in the
        organization.
        Raises `APIError` with `insufficient_permissions`, `ip_not_allowed`, `mfa_required`, `sso_required`,
        `organization_not_found`, `resource_not_found`, `mail_not_configured` or a common code.
        """
        return self._call(
            models.SentInvitation,
            "POST",
            f"/organizations/{segment(organization_id)}/invites/{segment(invite_id)}/resend",
        )

    def get(self, token: str) -> models.ShownInvitation:
        """Get the invitation of a mailed token; the token stays valid.

        `GET /organizations/invites/{token}` needs no key where there is a default tenant.
        Raises `APIError` with `token_used`, `organization_not_found`, `resource_not_found` or a common code.
        """
        return self._call(models.ShownInvitation, "GET", f"/organizations/invites/{segment(token)}")

    def accept(self, **fields: Unpack[params.AcceptInvitationRequest]) -> models.JoinedOrganization:
        """Accept an invitation as the current user, or register by it.

        `POST /organizations/invites/accept` needs no key where there is a default tenant.
        Raises `APIError` with `token_used`, `denied_by_hook`, `email_domain_not_allowed`, `insufficient_permissions`,
        `login_method_disabled`, `sso_required`, `organization_not_found`, `email_already_exists`,
        `member_already_exists`, `member_limit_reached`, `username_taken`, `email_domain_not_allowed`,
        `password_breached`, `weak_password`, `hook_failed` or a common code.
        """
        return self._call(
            models.JoinedOrganization,
            "POST",
            "/organizations/invites/accept",
            encode(params.AcceptInvitationRequest, fields),
        )
