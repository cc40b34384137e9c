import type { Body } from '../api.js';
import type { CallOptions } from '../transport.js';
import { Resource } from './resource.js';

/** Roles of an organization. The option `organizationId` selects it. */
export class Roles extends Resource {
  /**
   * Lists the roles of the organization.
   *
   * `GET /roles` needs the permission `roles:read` in the organization.
   * @throws JanuaError with `insufficient_permissions`, `ip_not_allowed`, `mfa_required`, `sso_required`,
   * `organization_not_found` or a common code.
   */
  list(options?: CallOptions) {
    return this.items('GET /roles', 'roles', {}, options);
  }

  /**
   * Creates a role; nobody can grant a permission that they do not hold.
   *
   * `POST /roles` needs the permission `roles:write` in the organization.
   * @throws JanuaError with `insufficient_permissions`, `ip_not_allowed`, `mfa_required`, `sso_required`,
   * `organization_not_found`, `role_name_reserved` or a common code.
   */
  create(role: Body<'POST /roles'>, options?: CallOptions) {
    return this.request('POST /roles', { body: role }, options);
  }

  /**
   * Returns a role.
   *
   * `GET /roles/{roleId}` needs the permission `roles:read` in the organization.
   * @throws JanuaError with `insufficient_permissions`, `ip_not_allowed`, `mfa_required`, `sso_required`,
   * `organization_not_found`, `resource_not_found` or a common code.
   */
  get(roleId: string, options?: CallOptions) {
    return this.request('GET /roles/{roleId}', { path: [roleId] }, options);
  }

  /**
   * Changes a role; the change applies to its members at once.
   *
   * `PATCH /roles/{roleId}` needs the permission `roles:write` in the organization.
   * @throws JanuaError with `insufficient_permissions`, `ip_not_allowed`, `mfa_required`, `sso_required`,
   * `organization_not_found`, `resource_not_found`, `role_name_reserved` or a common code.
   */
  update(roleId: string, changes: Body<'PATCH /roles/{roleId}'>, options?: CallOptions) {
    return this.request('PATCH /roles/{roleId}', { path: [roleId], body: changes }, options);
  }

  /**
   * Deletes a role; its members lose it at once.
   *
   * `DELETE /roles/{roleId}` needs the permission `roles:write` in the organization.
   * @throws JanuaError with `insufficient_permissions`, `ip_not_allowed`, `mfa_required`, `sso_required`,
   * `organization_not_found`, `resource_not_found` or a common code.
   */
  delete(roleId: string, options?: CallOptions) {
    return this.request('DELETE /roles/{roleId}', { path: [roleId] }, options);
  }

  /**
   * Gives a member a role: a system role replaces the main role, a custom one is added.
   *
   * `POST /roles/{roleId}/members` needs the permission `roles:write` in the organization.
   * @throws JanuaError with `insufficient_permissions`, `ip_not_allowed`, `managed_by_directory`, `mfa_required`,
   * `sso_required`, `organization_not_found`, `resource_not_found`, `last_owner` or a common code.
   */
  addMember(roleId: string, member: Body<'POST /roles/{roleId}/members'>, options?: CallOptions) {
    return this.request('POST /roles/{roleId}/members', { path: [roleId], body: member }, options);
  }

  /**
   * Takes a role from a member; a member without a main role becomes a viewer.
   *
   * `DELETE /roles/{roleId}/members/{userId}` needs the permission `roles:write` in the organization.
   * @throws JanuaError with `insufficient_permissions`, `ip_not_allowed`, `managed_by_directory`, `mfa_required`,
   * `sso_required`, `organization_not_found`, `resource_not_found`, `last_owner` or a common code.
   */
  removeMember(roleId: string, userId: string, options?: CallOptions) {
    return this.request('DELETE /roles/{roleId}/members/{userId}', { path: [roleId, userId] }, options);
  }
}

/** Roles that every organization has. */
export class TenantRoles extends Resource {
  /**
   * Lists the tenant roles, which every organization has.
   *
   * `GET /tenant/roles` needs the permission `roles:read`.
   * @throws JanuaError with `insufficient_permissions` or a common code.
   */
  list(options?: CallOptions) {
    return this.items('GET /tenant/roles', 'roles', {}, options);
  }

  /**
   * Creates a tenant role; the owners of every organization can give it.
   *
   * `POST /tenant/roles` needs the permission `roles:write`.
   * @throws JanuaError with `insufficient_permissions`, `role_name_reserved` or a common code.
   */
  create(role: Body<'POST /tenant/roles'>, options?: CallOptions) {
    return this.request('POST /tenant/roles', { body: role }, options);
  }

  /**
   * Changes a role in every organization at once.
   *
   * `PATCH /tenant/roles/{key}` needs the permission `roles:write`.
   * @throws JanuaError with `insufficient_permissions`, `resource_not_found`, `managed_resource`, `role_name_reserved`
   * or a common code.
   */
  update(key: string, changes: Body<'PATCH /tenant/roles/{key}'>, options?: CallOptions) {
    return this.request('PATCH /tenant/roles/{key}', { path: [key], body: changes }, options);
  }

  /**
   * Deletes a role with all its grants.
   *
   * `DELETE /tenant/roles/{key}` needs the permission `roles:write`.
   * @throws JanuaError with `insufficient_permissions`, `resource_not_found`, `managed_resource` or a common code.
   */
  delete(key: string, options?: CallOptions) {
    return this.request('DELETE /tenant/roles/{key}', { path: [key] }, options);
  }
}

/** Permissions of the tenant. */
export class Permissions extends Resource {
  /**
   * Lists all permissions: those of every tenant, and those that the tenant defines.
   *
   * `GET /permissions` needs the access token of a session, or a secret key with the permission `roles:read`.
   * @throws JanuaError with `insufficient_permissions`, `ip_not_allowed`, `mfa_required`, `sso_required`,
   * `organization_not_found` or a common code.
   */
  list(options?: CallOptions) {
    return this.items('GET /permissions', 'permissions', {}, options);
  }

  /**
   * Defines a permission of the tenant's application.
   *
   * `POST /permissions` needs the permission `roles:write`.
   * @throws JanuaError with `insufficient_permissions`, `permission_already_exists` or a common code.
   */
  create(permission: Body<'POST /permissions'>, options?: CallOptions) {
    return this.request('POST /permissions', { body: permission }, options);
  }

  /**
   * Changes a permission. Its `roles` apply in every organization at once.
   *
   * `PATCH /permissions/{permissionId}` needs the permission `roles:write`.
   * @throws JanuaError with `insufficient_permissions`, `resource_not_found`, `managed_resource` or a common code.
   */
  update(permissionId: string, changes: Body<'PATCH /permissions/{permissionId}'>, options?: CallOptions) {
    return this.request('PATCH /permissions/{permissionId}', { path: [permissionId], body: changes }, options);
  }

  /**
   * Deletes a permission with all its grants.
   *
   * `DELETE /permissions/{permissionId}` needs the permission `roles:write`.
   * @throws JanuaError with `insufficient_permissions`, `resource_not_found`, `managed_resource` or a common code.
   */
  delete(permissionId: string, options?: CallOptions) {
    return this.request('DELETE /permissions/{permissionId}', { path: [permissionId] }, options);
  }
}
