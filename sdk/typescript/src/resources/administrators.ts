import type { Body, Query } from '../api.js';
import { list, type Position } from '../list.js';
import type { CallOptions } from '../transport.js';
import { Resource } from './resource.js';

/** The accounts of the console. */
export class Administrators extends Resource {
  /**
   * Lists the administrators.
   *
   * `GET /admin/administrators` needs the operator token, or at least the console's role `admin`.
   * @throws JanuaError with `insufficient_permissions` or a common code.
   */
  list(query: Query<'GET /admin/administrators'> = {}, options?: CallOptions) {
    return this.items('GET /admin/administrators', 'administrators', { query }, options);
  }

  /**
   * Invites an administrator, or adds roles to the account of an address.
   *
   * `POST /admin/administrators` needs the operator token, or at least the console's role `admin`.
   * @throws JanuaError with `insufficient_permissions`, `mail_not_configured` or a common code.
   */
  invite(invitation: Body<'POST /admin/administrators'>, options?: CallOptions) {
    return this.request('POST /admin/administrators', { body: invitation }, options);
  }

  /**
   * Changes the name or the roles of an administrator.
   *
   * `PATCH /admin/administrators/{administratorId}` needs the operator token, or at least the console's role `admin`.
   * @throws JanuaError with `insufficient_permissions`, `resource_not_found`, `last_owner`, `precondition_failed` or a
   * common code.
   */
  update(id: string, changes: Body<'PATCH /admin/administrators/{administratorId}'>, options?: CallOptions) {
    const path = { administratorId: id };
    return this.request('PATCH /admin/administrators/{administratorId}', { path, body: changes }, options);
  }

  /**
   * Removes the roles of an administrator, and with the last one the account.
   *
   * `DELETE /admin/administrators/{administratorId}` needs the operator token, or at least the console's role `admin`.
   * @throws JanuaError with `insufficient_permissions`, `resource_not_found`, `last_owner` or a common code.
   */
  delete(administratorId: string, options?: CallOptions) {
    return this.request('DELETE /admin/administrators/{administratorId}', { path: [administratorId] }, options);
  }

  /**
   * Creates a link that replaces the login methods of an administrator.
   *
   * `POST /admin/administrators/{administratorId}/link` needs the operator token, or the console's role `operator`.
   * @throws JanuaError with `insufficient_permissions`, `resource_not_found` or a common code.
   */
  createLink(administratorId: string, options?: CallOptions) {
    return this.request('POST /admin/administrators/{administratorId}/link', { path: [administratorId] }, options);
  }

  /**
   * Finds events about administrators, tenants and the cluster, newest first.
   *
   * `POST /admin/audit/events` needs the operator token, or the console's role `operator`.
   * @throws JanuaError with `insufficient_permissions` or a common code.
   */
  events(filter: Body<'POST /admin/audit/events'> = {}, options?: CallOptions) {
    const load = (position: Position) =>
      this.request('POST /admin/audit/events', { body: { ...filter, ...position } }, options);
    return list(load, 'events', filter.offset ?? 0);
  }
}
