"""Roles and permissions."""

from typing import Unpack

from .. import models, params
from .._wire import encode, segment
from .resource import List, Resource


class Roles(Resource):
    """Roles of an organization."""

    def list(self) -> List[models.Roles, models.Role]:
        """List the roles of the organization.

        `GET /roles` needs the permission `roles:read` in the organization.
        Raises `APIError` with `insufficient_permissions`, `ip_not_allowed`, `mfa_required`, `sso_required`,
        `organization_not_found` or a common code.
        """
        return self._list(models.Roles, "roles", "/roles")

    def create(self, **fields: Unpack[params.CreateRoleRequest]) -> models.Role:
        """Create a role; nobody can grant a permission that they do not hold.

        `POST /roles` needs the permission `roles:write` in the organization.
        Raises `APIError` with `insufficient_permissions`, `ip_not_allowed`, `mfa_required`, `sso_required`,
        `organization_not_found`, `role_name_reserved` or a common code.
        """
        return self._call(models.Role, "POST", "/roles", encode(params.CreateRoleRequest, fields))

    def get(self, role_id: str) -> models.Role:
        """Get a role.

        `GET /roles/{roleId}` needs the permission `roles:read` in the organization.
        Raises `APIError` with `insufficient_permissions`, `ip_not_allowed`, `mfa_required`, `sso_required`,
        `organization_not_found`, `resource_not_found` or a common code.
        """
        return self._call(models.Role, "GET", f"/roles/{segment(role_id)}")

    def update(self, role_id: str, **fields: Unpack[params.UpdateRoleRequest]) -> models.Role:
        """Change a role; the change applies to its members at once.

        `PATCH /roles/{roleId}` needs the permission `roles:write` in the organization.
        Raises `APIError` with `insufficient_permissions`, `ip_not_allowed`, `mfa_required`, `sso_required`,
        `organization_not_found`, `resource_not_found`, `role_name_reserved` or a common code.
        """
        return self._call(models.Role, "PATCH", f"/roles/{segment(role_id)}", encode(params.UpdateRoleRequest, fields))

    def delete(self, role_id: str) -> None:
        """Delete a role; its members lose it at once.

        `DELETE /roles/{roleId}` needs the permission `roles:write` in the organization.
        Raises `APIError` with `insufficient_permissions`, `ip_not_allowed`, `mfa_required`, `sso_required`,
        `organization_not_found`, `resource_not_found` or a common code.
        """
        self._run("DELETE", f"/roles/{segment(role_id)}")

    def add_member(self, role_id: str, **fields: Unpack[params.AssignRoleRequest]) -> models.Member:
        """Give a member a role: a system role replaces the main role, a custom one is added.

        `POST /roles/{roleId}/members` needs the permission `roles:write` in the organization.
        Raises `APIError` with `insufficient_permissions`, `ip_not_allowed`, `managed_by_directory`, `mfa_required`,
        `sso_required`, `organization_not_found`, `resource_not_found`, `last_owner` or a common code.
        """
        return self._call(
            models.Member, "POST", f"/roles/{segment(role_id)}/members", encode(params.AssignRoleRequest, fields)
        )

    def remove_member(self, role_id: str, user_id: str) -> models.Member:
        """Take a role from a member; a member without a main role becomes a viewer.

        `DELETE /roles/{roleId}/members/{userId}` needs the permission `roles:write` in the organization.
        Raises `APIError` with `insufficient_permissions`, `ip_not_allowed`, `managed_by_directory`, `mfa_required`,
        `sso_required`, `organization_not_found`, `resource_not_found`, `last_owner` or a common code.
        """
        return self._call(models.Member, "DELETE", f"/roles/{segment(role_id)}/members/{segment(user_id)}")


class TenantRoles(Resource):
    """Roles that every organization has."""

    def list(self) -> List[models.Roles, models.Role]:
        """List the tenant roles.

        `GET /tenant/roles` needs the permission `roles:read`.
        Raises `APIError` with `insufficient_permissions` or a common code.
        """
        return self._list(models.Roles, "roles", "/tenant/roles")

    def create(self, **fields: Unpack[params.CreateTenantRoleRequest]) -> models.Role:
        """Create a tenant role; the owners of every organization can give it.

        `POST /tenant/roles` needs the permission `roles:write`.
        Raises `APIError` with `insufficient_permissions`, `role_name_reserved` or a common code.
        """
        return self._call(models.Role, "POST", "/tenant/roles", encode(params.CreateTenantRoleRequest, fields))

    def update(self, role_key: str, **fields: Unpack[params.UpdateTenantRoleRequest]) -> models.Role:
        """Change a tenant role; the change applies in every organization at once.

        `PATCH /tenant/roles/{key}` needs the permission `roles:write`.
        Raises `APIError` with `insufficient_permissions`, `resource_not_found`, `managed_resource`,
        `role_name_reserved` or a common code.
        """
        path = f"/tenant/roles/{segment(role_key)}"
        return self._call(models.Role, "PATCH", path, encode(params.UpdateTenantRoleRequest, fields))

    def delete(self, role_key: str) -> None:
        """Delete a tenant role; all its grants end at once.

        `DELETE /tenant/roles/{key}` needs the permission `roles:write`.
        Raises `APIError` with `insufficient_permissions`, `resource_not_found`, `managed_resource` or a common code.
        """
        self._run("DELETE", f"/tenant/roles/{segment(role_key)}")


class Permissions(Resource):
    """Permissions that roles can grant."""

    def list(self) -> List[models.PermissionList, models.DefinedPermission]:
        """List all permissions: those of every tenant, and those that the tenant defines.

        `GET /permissions` needs the access token of a session, or a secret key with the permission `roles:read`.
        Raises `APIError` with `insufficient_permissions`, `ip_not_allowed`, `mfa_required`, `sso_required`,
        `organization_not_found` or a common code.
        """
        return self._list(models.PermissionList, "permissions", "/permissions")

    def create(self, **fields: Unpack[params.DefinePermissionRequest]) -> models.DefinedPermission:
        """Define a permission of the tenant's application.

        `POST /permissions` needs the permission `roles:write`.
        Raises `APIError` with `insufficient_permissions`, `permission_already_exists` or a common code.
        """
        return self._call(
            models.DefinedPermission, "POST", "/permissions", encode(params.DefinePermissionRequest, fields)
        )

    def update(self, permission_id: str, **fields: Unpack[params.UpdatePermissionRequest]) -> models.DefinedPermission:
        """Change a permission; its roles apply in every organization at once.

        `PATCH /permissions/{permissionId}` needs the permission `roles:write`.
        Raises `APIError` with `insufficient_permissions`, `resource_not_found`, `managed_resource` or a common code.
        """
        path = f"/permissions/{segment(permission_id)}"
        return self._call(models.DefinedPermission, "PATCH", path, encode(params.UpdatePermissionRequest, fields))

    def delete(self, permission_id: str) -> None:
        """Delete a permission; all its grants end at once.

        `DELETE /permissions/{permissionId}` needs the permission `roles:write`.
        Raises `APIError` with `insufficient_permissions`, `resource_not_found`, `managed_resource` or a common code.
        """
        self._run("DELETE", f"/permissions/{segment(permission_id)}")
