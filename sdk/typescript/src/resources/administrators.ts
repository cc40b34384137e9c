import type { Body, Query } from '../api.js';
import { list, type Position } from '../list.js';
import type { CallOptions } from '../transport.js';
import { Resource } from './resource.js';

/** The accounts of the console. */
export class Administrators extends Resource {
  list(query: Query<'GET /admin/administrators'> = {}, options?: CallOptions) {
    return this.items('GET /admin/administrators', 'administrators', { query }, options);
  }

  /** Invites an administrator, or adds roles to the account of an address. */
  invite(invitation: Body<'POST /admin/administrators'>, options?: CallOptions) {
    return this.request('POST /admin/administrators', { body: invitation }, options);
  }

  update(id: string, changes: Body<'PATCH /admin/administrators/{administratorId}'>, options?: CallOptions) {
    const path = { administratorId: id };
    return this.request('PATCH /admin/administrators/{administratorId}', { path, body: changes }, options);
  }

  delete(administratorId: string, options?: CallOptions) {
    return this.request('DELETE /admin/administrators/{administratorId}', { path: { administratorId } }, options);
  }

  /** Creates a link that replaces the login methods of an administrator. */
  createLink(administratorId: string, options?: CallOptions) {
    return this.request('POST /admin/administrators/{administratorId}/link', { path: { administratorId } }, options);
  }

  /** Finds events about administrators, tenants and the cluster, newest first. */
  events(filter: Body<'POST /admin/audit/events'> = {}, options?: CallOptions) {
    const load = (position: Position) =>
      this.request('POST /admin/audit/events', { body: { ...filter, ...position } }, options);
    return list(load, 'events', filter.offset ?? 0);
  }
}
