import type { Body, Query } from '../api.js';
import type { CallOptions } from '../transport.js';
import { Resource } from './resource.js';

/** Groups of the tenant, which grant access to applications. Requires a secret key. */
export class Groups extends Resource {
  readonly members = new GroupMembers(this.client);

  /**
   * Lists the groups of the tenant.
   *
   * `GET /groups` needs the permission `groups:read`.
   * @throws JanuaError with `insufficient_permissions` or a common code.
   */
  list(query: Query<'GET /groups'> = {}, options?: CallOptions) {
    return this.items('GET /groups', 'groups', { query }, options);
  }

  /**
   * Creates a group of the tenant.
   *
   * `POST /groups` needs the permission `groups:write`.
   * @throws JanuaError with `insufficient_permissions`, `name_taken` or a common code.
   */
  create(group: Body<'POST /groups'>, options?: CallOptions) {
    return this.request('POST /groups', { body: group }, options);
  }

  /**
   * Returns a group of the tenant.
   *
   * `GET /groups/{groupId}` needs the permission `groups:read`.
   * @throws JanuaError with `insufficient_permissions`, `resource_not_found` or a common code.
   */
  get(groupId: string, options?: CallOptions) {
    return this.request('GET /groups/{groupId}', { path: [groupId] }, options);
  }

  /**
   * Changes a group of the tenant.
   *
   * `PATCH /groups/{groupId}` needs the permission `groups:write`.
   * @throws JanuaError with `insufficient_permissions`, `resource_not_found`, `managed_resource`, `name_taken` or a
   * common code.
   */
  update(groupId: string, changes: Body<'PATCH /groups/{groupId}'>, options?: CallOptions) {
    return this.request('PATCH /groups/{groupId}', { path: [groupId], body: changes }, options);
  }

  /**
   * Deletes a group, and ends the access that it grants.
   *
   * `DELETE /groups/{groupId}` needs the permission `groups:write`.
   * @throws JanuaError with `insufficient_permissions`, `resource_not_found`, `managed_resource` or a common code.
   */
  delete(groupId: string, options?: CallOptions) {
    return this.request('DELETE /groups/{groupId}', { path: [groupId] }, options);
  }
}

/** Members of a group. */
export class GroupMembers extends Resource {
  /**
   * Lists the members of a group.
   *
   * `GET /groups/{groupId}/members` needs the permission `groups:read`.
   * @throws JanuaError with `insufficient_permissions`, `resource_not_found` or a common code.
   */
  list(groupId: string, query: Query<'GET /groups/{groupId}/members'> = {}, options?: CallOptions) {
    return this.items('GET /groups/{groupId}/members', 'members', { path: [groupId], query }, options);
  }

  /**
   * Adds a user to a group.
   *
   * `PUT /groups/{groupId}/members/{userId}` needs the permission `groups:write`.
   * @throws JanuaError with `insufficient_permissions`, `resource_not_found`, `managed_resource` or a common code.
   */
  add(groupId: string, userId: string, options?: CallOptions) {
    return this.request('PUT /groups/{groupId}/members/{userId}', { path: [groupId, userId] }, options);
  }

  /**
   * Removes a user from a group.
   *
   * `DELETE /groups/{groupId}/members/{userId}` needs the permission `groups:write`.
   * @throws JanuaError with `insufficient_permissions`, `resource_not_found`, `managed_resource` or a common code.
   */
  remove(groupId: string, userId: string, options?: CallOptions) {
    return this.request('DELETE /groups/{groupId}/members/{userId}', { path: [groupId, userId] }, options);
  }
}
