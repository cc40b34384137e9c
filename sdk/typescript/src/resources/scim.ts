import type { Body, Query } from '../api.js';
import type { CallOptions } from '../transport.js';
import { Resource } from './resource.js';

/** Provisioning by directories (SCIM 2.0, RFC 7644). */
export class Scim extends Resource {
  readonly users = new ScimUsers(this.client);
  readonly groups = new ScimGroups(this.client);

  /**
   * Searches users and groups.
   *
   * `POST /scim/v2/.search` needs the SCIM token of an organization, or the permission `scim:read`.
   * @throws JanuaError with the `scimType` of RFC 7644 §3.12 as its code, or one such as `http_404`.
   */
  search(request: Body<'POST /scim/v2/.search'>, options?: CallOptions) {
    return this.request('POST /scim/v2/.search', { body: request }, options);
  }

  /**
   * Executes several operations: all of them or none.
   *
   * `POST /scim/v2/Bulk` needs the SCIM token of an organization, or the permission `scim:write`.
   * @throws JanuaError with the `scimType` of RFC 7644 §3.12 as its code, or one such as `http_404`.
   */
  bulk(request: Body<'POST /scim/v2/Bulk'>, options?: CallOptions) {
    return this.request('POST /scim/v2/Bulk', { body: request }, options);
  }

  /**
   * Returns the features of the SCIM service.
   *
   * `GET /scim/v2/ServiceProviderConfig` needs no credential.
   * @throws JanuaError with the `scimType` of RFC 7644 §3.12 as its code, or one such as `http_404`.
   */
  serviceProviderConfig(options?: CallOptions) {
    return this.request('GET /scim/v2/ServiceProviderConfig', {}, options);
  }

  /**
   * Lists the types of SCIM resources.
   *
   * `GET /scim/v2/ResourceTypes` needs no credential.
   * @throws JanuaError with the `scimType` of RFC 7644 §3.12 as its code, or one such as `http_404`.
   */
  resourceTypes(options?: CallOptions) {
    return this.request('GET /scim/v2/ResourceTypes', {}, options);
  }

  /**
   * Returns a type of SCIM resources.
   *
   * `GET /scim/v2/ResourceTypes/{name}` needs no credential.
   * @throws JanuaError with the `scimType` of RFC 7644 §3.12 as its code, or one such as `http_404`.
   */
  resourceType(name: string, options?: CallOptions) {
    return this.request('GET /scim/v2/ResourceTypes/{name}', { path: [name] }, options);
  }

  /**
   * Lists the schemas of SCIM resources.
   *
   * `GET /scim/v2/Schemas` needs no credential.
   * @throws JanuaError with the `scimType` of RFC 7644 §3.12 as its code, or one such as `http_404`.
   */
  schemas(options?: CallOptions) {
    return this.request('GET /scim/v2/Schemas', {}, options);
  }

  /**
   * Returns a schema of SCIM resources.
   *
   * `GET /scim/v2/Schemas/{urn}` needs no credential.
   * @throws JanuaError with the `scimType` of RFC 7644 §3.12 as its code, or one such as `http_404`.
   */
  schema(urn: string, options?: CallOptions) {
    return this.request('GET /scim/v2/Schemas/{urn}', { path: [urn] }, options);
  }
}

export class ScimUsers extends Resource {
  /**
   * Lists users.
   *
   * `GET /scim/v2/Users` needs the SCIM token of an organization, or the permission `scim:read`.
   * @throws JanuaError with the `scimType` of RFC 7644 §3.12 as its code, or one such as `http_404`.
   */
  list(query: Query<'GET /scim/v2/Users'> = {}, options?: CallOptions) {
    return this.request('GET /scim/v2/Users', { query }, options);
  }

  /**
   * Searches for users.
   *
   * `POST /scim/v2/Users/.search` needs the SCIM token of an organization, or the permission `scim:read`.
   * @throws JanuaError with the `scimType` of RFC 7644 §3.12 as its code, or one such as `http_404`.
   */
  search(request: Body<'POST /scim/v2/Users/.search'>, options?: CallOptions) {
    return this.request('POST /scim/v2/Users/.search', { body: request }, options);
  }

  /**
   * Creates a user, or adds an existing account to the organization.
   *
   * `POST /scim/v2/Users` needs the SCIM token of an organization, or the permission `scim:write`.
   * @throws JanuaError with the `scimType` of RFC 7644 §3.12 as its code, or one such as `http_404`.
   */
  create(user: Body<'POST /scim/v2/Users'>, options?: CallOptions) {
    return this.request('POST /scim/v2/Users', { body: user }, options);
  }

  /**
   * Returns a user.
   *
   * `GET /scim/v2/Users/{userId}` needs the SCIM token of an organization, or the permission `scim:read`.
   * @throws JanuaError with the `scimType` of RFC 7644 §3.12 as its code, or one such as `http_404`.
   */
  get(userId: string, query: Query<'GET /scim/v2/Users/{userId}'> = {}, options?: CallOptions) {
    return this.request('GET /scim/v2/Users/{userId}', { path: [userId], query }, options);
  }

  /**
   * Replaces a user.
   *
   * `PUT /scim/v2/Users/{userId}` needs the SCIM token of an organization, or the permission `scim:write`.
   * @throws JanuaError with the `scimType` of RFC 7644 §3.12 as its code, or one such as `http_404`.
   */
  replace(userId: string, user: Body<'PUT /scim/v2/Users/{userId}'>, options?: CallOptions) {
    return this.request('PUT /scim/v2/Users/{userId}', { path: [userId], body: user }, options);
  }

  /**
   * Changes attributes of a user; `active: false` ends all sessions at once.
   *
   * `PATCH /scim/v2/Users/{userId}` needs the SCIM token of an organization, or the permission `scim:write`.
   * @throws JanuaError with the `scimType` of RFC 7644 §3.12 as its code, or one such as `http_404`.
   */
  patch(userId: string, operations: Body<'PATCH /scim/v2/Users/{userId}'>, options?: CallOptions) {
    return this.request('PATCH /scim/v2/Users/{userId}', { path: [userId], body: operations }, options);
  }

  /**
   * Deletes a user.
   *
   * `DELETE /scim/v2/Users/{userId}` needs the SCIM token of an organization, or the permission `scim:write`.
   * @throws JanuaError with the `scimType` of RFC 7644 §3.12 as its code, or one such as `http_404`.
   */
  delete(userId: string, options?: CallOptions) {
    return this.request('DELETE /scim/v2/Users/{userId}', { path: [userId] }, options);
  }
}

export class ScimGroups extends Resource {
  /**
   * Lists groups.
   *
   * `GET /scim/v2/Groups` needs the SCIM token of an organization, or the permission `scim:read`.
   * @throws JanuaError with the `scimType` of RFC 7644 §3.12 as its code, or one such as `http_404`.
   */
  list(query: Query<'GET /scim/v2/Groups'> = {}, options?: CallOptions) {
    return this.request('GET /scim/v2/Groups', { query }, options);
  }

  /**
   * Searches for groups.
   *
   * `POST /scim/v2/Groups/.search` needs the SCIM token of an organization, or the permission `scim:read`.
   * @throws JanuaError with the `scimType` of RFC 7644 §3.12 as its code, or one such as `http_404`.
   */
  search(request: Body<'POST /scim/v2/Groups/.search'>, options?: CallOptions) {
    return this.request('POST /scim/v2/Groups/.search', { body: request }, options);
  }

  /**
   * Creates a group; its members get the role with the same name.
   *
   * `POST /scim/v2/Groups` needs the SCIM token of an organization, or the permission `scim:write`.
   * @throws JanuaError with the `scimType` of RFC 7644 §3.12 as its code, or one such as `http_404`.
   */
  create(group: Body<'POST /scim/v2/Groups'>, options?: CallOptions) {
    return this.request('POST /scim/v2/Groups', { body: group }, options);
  }

  /**
   * Returns a group.
   *
   * `GET /scim/v2/Groups/{groupId}` needs the SCIM token of an organization, or the permission `scim:read`.
   * @throws JanuaError with the `scimType` of RFC 7644 §3.12 as its code, or one such as `http_404`.
   */
  get(groupId: string, query: Query<'GET /scim/v2/Groups/{groupId}'> = {}, options?: CallOptions) {
    return this.request('GET /scim/v2/Groups/{groupId}', { path: [groupId], query }, options);
  }

  /**
   * Replaces a group.
   *
   * `PUT /scim/v2/Groups/{groupId}` needs the SCIM token of an organization, or the permission `scim:write`.
   * @throws JanuaError with the `scimType` of RFC 7644 §3.12 as its code, or one such as `http_404`.
   */
  replace(groupId: string, group: Body<'PUT /scim/v2/Groups/{groupId}'>, options?: CallOptions) {
    return this.request('PUT /scim/v2/Groups/{groupId}', { path: [groupId], body: group }, options);
  }

  /**
   * Changes attributes and members of a group.
   *
   * `PATCH /scim/v2/Groups/{groupId}` needs the SCIM token of an organization, or the permission `scim:write`.
   * @throws JanuaError with the `scimType` of RFC 7644 §3.12 as its code, or one such as `http_404`.
   */
  patch(groupId: string, operations: Body<'PATCH /scim/v2/Groups/{groupId}'>, options?: CallOptions) {
    return this.request('PATCH /scim/v2/Groups/{groupId}', { path: [groupId], body: operations }, options);
  }

  /**
   * Deletes a group.
   *
   * `DELETE /scim/v2/Groups/{groupId}` needs the SCIM token of an organization, or the permission `scim:write`.
   * @throws JanuaError with the `scimType` of RFC 7644 §3.12 as its code, or one such as `http_404`.
   */
  delete(groupId: string, options?: CallOptions) {
    return this.request('DELETE /scim/v2/Groups/{groupId}', { path: [groupId] }, options);
  }
}
