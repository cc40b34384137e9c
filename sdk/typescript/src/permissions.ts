import { covers } from './claims.js';
import type { JanuaClient } from './client.js';
import { isSessionEnd, JanuaError } from './errors.js';

/** Resources that one request can name. */
const MAX_RESOURCES = 200;

/** Subject of a guard. By default it is the organization of the session. */
export interface PermissionContext {
  organizationId?: string;
  resourceId?: string;
}

/** Subjects of `loadPermissions`. By default it is the organization of the session, without resources. */
export interface PermissionQuery {
  organizationId?: string;
  resourceIds?: string[];
}

/**
 * The permissions of a user in one organization, and for some of its resources.
 *
 * Decision: no check returns a promise of a boolean. Without `await`, such a promise would be true for everybody.
 */
export class PermissionSet {
  readonly #permissions: string[];
  /** The additional permissions for each loaded resource. */
  readonly #resources: Map<string, string[]>;

  /** @internal */
  constructor(permissions: string[], resourceIds: string[] = [], grants: [string, string[]][] = []) {
    this.#permissions = permissions;
    this.#resources = new Map([...resourceIds.map((id): [string, string[]] => [id, []]), ...grants]);
  }

  /**
   * True if the user has a permission in the organization, or for the resource.
   *
   * @throws TypeError for an empty permission, or a resource that was not in `resourceIds`.
   */
  has(permission: string, resourceId?: string): boolean {
    assertName(permission, 'A permission');
    const additional = arguments.length > 1 ? this.#resources.get(resourceId!) : [];
    if (!additional) throw new TypeError(`The resource ${resourceId} was not in resourceIds`);
    return covers(this.#permissions, permission) || covers(additional, permission);
  }
}

/** Requests the permissions of a client's user. A session that has ended, or that the organization rejects, has none. */
export async function requestPermissions(
  client: JanuaClient,
  userId: string,
  { organizationId, resourceIds = [] }: PermissionQuery,
): Promise<PermissionSet> {
  const grants: [string, string[]][] = [];
  try {
    for (let start = 0; ; start += MAX_RESOURCES) {
      const body = { organizationId, resourceIds: resourceIds.slice(start, start + MAX_RESOURCES) };
      const result = await client.users.listPermissions(userId, body, organizationId ? { organizationId } : {});
      grants.push(...Object.entries(result.resources));
      if (start + MAX_RESOURCES >= resourceIds.length)
        return new PermissionSet(result.permissions, resourceIds, grants);
    }
  } catch (error) {
    if (!(error instanceof JanuaError)) throw error;
    // A user of several organizations has selected none.
    const hasNoOrganization = !organizationId && error.status === 400;
    if (!hasNoOrganization && ![403, 404].includes(error.status) && !isSessionEnd(error)) throw error;
    return new PermissionSet([], resourceIds);
  }
}

/** Rejects an undefined or empty value, with which a check would apply to less than the caller has meant. */
export function assertName(value: unknown, name: string): void {
  if (typeof value !== 'string' || !value.trim()) throw new TypeError(`${name} must be a non-empty string`);
}

/** Validates the arguments of `has`. */
export function assertOnePermission(values: ArrayLike<unknown>): void {
  if (values.length > 1)
    throw new TypeError('has takes one permission. For a resource or organization, use loadPermissions');
  assertName(values[0], 'A permission');
}

/** Validates the argument of `loadPermissions`. */
export function assertQuery(query: PermissionQuery): void {
  for (const [name, value] of Object.entries(query)) {
    if (name === 'organizationId') assertName(value, name);
    else if (name === 'resourceIds' && Array.isArray(value)) value.forEach((id) => assertName(id, 'A resource id'));
    else throw new TypeError('loadPermissions takes { organizationId, resourceIds }');
  }
}
