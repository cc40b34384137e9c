import type { Body } from '../api.js';
import type { CallOptions } from '../transport.js';
import { Resource } from './resource.js';

/** Roles of an organization. The option `organizationId` selects it. */
export class Roles extends Resource {
  list(options?: CallOptions) {
    return this.items('GET /roles', 'roles', {}, options);
  }

  create(role: Body<'POST /roles'>, options?: CallOptions) {
    return this.request('POST /roles', { body: role }, options);
  }

  get(roleId: string, options?: CallOptions) {
    return this.request('GET /roles/{roleId}', { path: { roleId } }, options);
  }

  update(roleId: string, changes: Body<'PATCH /roles/{roleId}'>, options?: CallOptions) {
    return this.request('PATCH /roles/{roleId}', { path: { roleId }, body: changes }, options);
  }

  delete(roleId: string, options?: CallOptions) {
    return this.request('DELETE /roles/{roleId}', { path: { roleId } }, options);
  }

  addMember(roleId: string, member: Body<'POST /roles/{roleId}/members'>, options?: CallOptions) {
    return this.request('POST /roles/{roleId}/members', { path: { roleId }, body: member }, options);
  }

  removeMember(roleId: string, userId: string, options?: CallOptions) {
    return this.request('DELETE /roles/{roleId}/members/{userId}', { path: { roleId, userId } }, options);
  }
}

/** Roles that every organization has. */
export class TenantRoles extends Resource {
  list(options?: CallOptions) {
    return this.items('GET /tenant/roles', 'roles', {}, options);
  }

  create(role: Body<'POST /tenant/roles'>, options?: CallOptions) {
    return this.request('POST /tenant/roles', { body: role }, options);
  }

  /** Changes a role in every organization at once. */
  update(key: string, changes: Body<'PATCH /tenant/roles/{key}'>, options?: CallOptions) {
    return this.request('PATCH /tenant/roles/{key}', { path: { key }, body: changes }, options);
  }

  /** Deletes a role with all its grants. */
  delete(key: string, options?: CallOptions) {
    return this.request('DELETE /tenant/roles/{key}', { path: { key } }, options);
  }
}

/** Permissions of the tenant. */
export class Permissions extends Resource {
  list(options?: CallOptions) {
    return this.items('GET /permissions', 'permissions', {}, options);
  }

  create(permission: Body<'POST /permissions'>, options?: CallOptions) {
    return this.request('POST /permissions', { body: permission }, options);
  }

  /** Changes a permission. Its `roles` apply in every organization at once. */
  update(permissionId: string, changes: Body<'PATCH /permissions/{permissionId}'>, options?: CallOptions) {
    return this.request('PATCH /permissions/{permissionId}', { path: { permissionId }, body: changes }, options);
  }

  /** Deletes a permission with all its grants. */
  delete(permissionId: string, options?: CallOptions) {
    return this.request('DELETE /permissions/{permissionId}', { path: { permissionId } }, options);
  }
}
