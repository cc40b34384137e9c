import type { Body, Query } from '../api.js';
import type { CallOptions } from '../transport.js';
import { Resource } from './resource.js';

/** Groups of the tenant, which grant access to applications. Requires a secret key. */
export class Groups extends Resource {
  readonly members = new GroupMembers(this.client);

  list(query: Query<'GET /groups'> = {}, options?: CallOptions) {
    return this.items('GET /groups', 'groups', { query }, options);
  }

  create(group: Body<'POST /groups'>, options?: CallOptions) {
    return this.request('POST /groups', { body: group }, options);
  }

  get(groupId: string, options?: CallOptions) {
    return this.request('GET /groups/{groupId}', { path: { groupId } }, options);
  }

  update(groupId: string, changes: Body<'PATCH /groups/{groupId}'>, options?: CallOptions) {
    return this.request('PATCH /groups/{groupId}', { path: { groupId }, body: changes }, options);
  }

  /** Deletes a group, and ends the access that it grants. */
  delete(groupId: string, options?: CallOptions) {
    return this.request('DELETE /groups/{groupId}', { path: { groupId } }, options);
  }
}

/** Members of a group. */
export class GroupMembers extends Resource {
  list(groupId: string, query: Query<'GET /groups/{groupId}/members'> = {}, options?: CallOptions) {
    return this.items('GET /groups/{groupId}/members', 'members', { path: { groupId }, query }, options);
  }

  add(groupId: string, userId: string, options?: CallOptions) {
    return this.request('PUT /groups/{groupId}/members/{userId}', { path: { groupId, userId } }, options);
  }

  remove(groupId: string, userId: string, options?: CallOptions) {
    return this.request('DELETE /groups/{groupId}/members/{userId}', { path: { groupId, userId } }, options);
  }
}
