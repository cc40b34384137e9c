import type * as types from './generated/types.gen.js';

type Envelope = types.Events['events'][number];

/** Name of an event. Those of your product begin with `app.`. */
export type EventType = Envelope['type'] | `app.${string}`;

type Member = types.Member & { roles: string[]; directPermissions: string[] };
type Group = { displayName: string; externalId: string | null; addedMembers?: string[]; removedMembers?: string[] };
type Fields = { fields?: string };
type Reason = { reason?: string };
/** `omittedFields` names the values above 2 KiB that the object lacks. */
type Common = { id: string; omittedFields?: string[] };

/** `data.object` by the name of its event. `docs/behaviour/events.md` describes the objects. */
export interface EventObjects {
  'user.created': types.ManagedUser & { method?: string; provider?: string };
  'user.updated': types.ManagedUser & Fields;
  'user.email_verified': types.ManagedUser & { provider?: string };
  'user.password_changed': types.ManagedUser;
  'user.password_removed': types.ManagedUser & Reason;
  'user.suspended': types.ManagedUser;
  'user.reactivated': types.ManagedUser;
  'user.mail_sent': { kind: string };
  'user.deleted': { externalId?: string | null };
  'auth.mfa_enabled': types.ManagedUser & { method?: string };
  'auth.mfa_disabled': types.ManagedUser & { method?: string };
  'auth.login': { method?: string; success?: boolean; provider?: string };
  'auth.login_failed': { email?: string | null; username?: string | null; method?: string; success?: boolean } & Reason;
  'auth.logout': { sessionId?: string };
  'session.revoked': Reason;
  'organization.created': types.Organization;
  'organization.updated': types.Organization & Fields;
  'organization.deleted': { memberIds: string[]; memberCount: number };
  'organization.member_added': Member;
  'organization.member_suspended': Member;
  'organization.member_reactivated': Member;
  'organization.role_changed': Member & { previousRole?: string };
  'organization.role_mapping_changed': { group?: string; role?: string; previousRole?: string };
  'organization.invite_created': types.Invitation;
  'organization.domain_added': Omit<types.Domain, 'txtName'>;
  'organization.domain_verified': Omit<types.Domain, 'txtName'>;
  'organization.connection_created': Omit<types.Connection, 'redirectUri'>;
  'organization.connection_updated': Omit<types.Connection, 'redirectUri'>;
  'role.created': types.Role;
  'role.updated': types.Role;
  'permission.created': types.DefinedPermission;
  'permission.updated': types.DefinedPermission;
  'group.created': Group;
  'group.updated': Group;
  'api_key.created': types.ApiKey;
  'api_key.updated': types.ApiKey;
  'webhook.created': types.Webhook;
  'webhook.updated': types.Webhook;
  'tenant.created': Pick<types.Tenant, 'name' | 'slug'>;
  'tenant.updated': Pick<types.Tenant, 'name' | 'slug'> & Fields;
}

/**
 * An event in webhooks, lists and streams. A comparison of `type` narrows `data.object`.
 *
 * After the deletion of an account, its personal values are `null` in all events.
 */
export type JanuaEvent<T extends EventType | 'webhook.test' = EventType | 'webhook.test'> = T extends unknown
  ? Omit<Envelope, 'type' | 'data'> & {
      type: T;
      data: { object: Common & (T extends keyof EventObjects ? EventObjects[T] : Record<string, unknown>) };
    }
  : never;
