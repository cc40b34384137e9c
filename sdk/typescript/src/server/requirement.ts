import { assertName, type PermissionContext } from '../permissions.js';

const OPTIONS = ['group', 'feature', 'organizationId', 'resourceId'];
const FEATURE = /^(sso|scim|domains|webhooks|app:[a-z0-9_.-]{1,60})$/;

/** Conditions of a guard besides its permissions. All must hold. */
export interface GuardOptions extends PermissionContext {
  /** Name of a group of the tenant, such as `staff`. It needs no organization, and no access key has one. */
  group?: string;
  /** A feature of the visitor's organization, such as `app:reports`. */
  feature?: string;
}

/** The arguments of a guard: permissions, and then options. */
export type GuardArguments = string[] | [...string[], GuardOptions];

export interface Requirement extends GuardOptions {
  permissions: string[];
}

/** Validates the arguments of a guard. A missing or misspelled value is an error, because it would weaken the guard. */
export function parseRequirement(required: unknown[]): Requirement {
  const last = required.at(-1);
  const hasOptions = last?.constructor?.name === 'Object';
  const permissions = (hasOptions ? required.slice(0, -1) : required) as string[];
  for (const permission of permissions) assertName(permission, 'A permission');
  if (!hasOptions) return { permissions };

  const options: GuardOptions = last;
  if (Object.keys(options).length === 0) throw new TypeError('The options of a guard must not be empty');
  for (const [name, value] of Object.entries(options)) {
    if (!OPTIONS.includes(name)) throw new TypeError(`A guard has no option ${name}. It has ${OPTIONS.join(', ')}`);
    assertName(value, name);
  }
  const { feature, organizationId, resourceId } = options;
  if (feature) assertFeature(feature);
  if ((organizationId || resourceId) && permissions.length === 0) {
    throw new TypeError('organizationId and resourceId need a permission');
  }
  // The feature of one organization would otherwise open the data of another.
  if (feature && organizationId) {
    throw new TypeError("A feature applies to the visitor's own organization. Remove organizationId");
  }
  return { ...options, permissions };
}

/** Rejects a name that no feature can have. */
export function assertFeature(name: unknown): void {
  if (typeof name !== 'string' || !FEATURE.test(name)) {
    throw new TypeError(
      'A feature is sso, scim, domains, webhooks, or app: with 1 to 60 of a-z0-9_.- as in app:reports',
    );
  }
}
