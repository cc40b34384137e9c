/** All pages, in the order of the navigation. */

import { t } from '../lib/index.js';
import { Administrators } from './administrators/list.js';
import { ApiKeys } from './api-keys.js';
import { Application } from './applications/application.js';
import { applicationPlaces, Applications } from './applications/list.js';
import { AuditLog } from './audit/log.js';
import { Backups } from './backups.js';
import { Cluster } from './cluster.js';
import { Configuration } from './configuration.js';
import { Email, emailPlaces } from './email/email.js';
import { Group, Groups } from './groups.js';
import { Hooks } from './hooks.js';
import { LdapConnection, LdapConnections } from './ldap/connections.js';
import { Organization, Organizations } from './organizations/organizations.js';
import { Overview } from './overview/overview.js';
import { Permissions } from './permissions.js';
import { Branding, brandingPlaces } from './settings/branding.js';
import { SignIn, signInPlaces } from './settings/sign-in.js';
import { Texts } from './settings/texts.js';
import { TenantRoles } from './tenant-roles.js';
import { Tenants } from './tenants.js';
import { Users } from './users/list.js';
import { User } from './users/user.js';
import { Webhook, Webhooks } from './webhooks.js';

/**
 * @typedef {object} PageEntry
 * @property {string} name segment of the address
 * @property {string} help path of a page in `docs`, without `.md`
 * @property {string} label
 * @property {IconName} icon
 * @property {AdminRole} role
 * @property {(props: PageProps) => Markup} component
 * @property {(props: PageProps) => Markup} [detail] the page for an address with an id
 * @property {(tenant: Tenant) => Place[]} [places] the settings on the page, for the search
 *
 * @typedef {{ label: string, section?: string, keywords?: string, tab?: string, params?: Record<string, string> }} Place
 *
 * @typedef {{ label?: string, pages: PageEntry[] }} PageGroup
 */

/** @type {PageGroup[]} */
export const NAVIGATION = [
  {
    pages: [
      { name: 'overview', help: 'console', label: t('Overview'), icon: 'home', role: 'viewer', component: Overview },
      {
        name: 'users',
        help: 'concepts/users',
        label: t('Users'),
        icon: 'users',
        role: 'viewer',
        component: Users,
        detail: User,
        places: () => [{ label: t('Awaiting approval'), params: { status: 'pending' } }],
      },
      {
        name: 'groups',
        help: 'concepts/groups',
        label: t('Groups'),
        icon: 'layers',
        role: 'viewer',
        component: Groups,
        detail: Group,
      },
      {
        name: 'organizations',
        help: 'concepts/organizations',
        label: t('Organizations'),
        icon: 'building',
        role: 'viewer',
        component: Organizations,
        detail: Organization,
        places: () => [
          { label: t('Single sign-on'), keywords: 'SSO SAML OIDC Okta Entra' },
          { label: t('Directory sync'), keywords: 'SCIM provisioning' },
        ],
      },
      {
        name: 'audit',
        help: 'behaviour/audit',
        label: t('Audit log'),
        icon: 'list',
        role: 'viewer',
        component: AuditLog,
      },
    ],
  },
  {
    label: t('Configure'),
    pages: [
      {
        name: 'applications',
        help: 'concepts/applications',
        label: t('Applications'),
        icon: 'apps',
        role: 'viewer',
        component: Applications,
        detail: Application,
        places: applicationPlaces,
      },
      {
        name: 'sign-in',
        help: 'behaviour/sign-up',
        label: t('Sign-in'),
        icon: 'signIn',
        role: 'viewer',
        component: SignIn,
        places: signInPlaces,
      },
      {
        name: 'ldap',
        help: 'guides/ldap',
        label: 'LDAP',
        icon: 'server',
        role: 'viewer',
        component: LdapConnections,
        detail: LdapConnection,
        places: () => [{ label: t('Connect directory'), keywords: 'Active Directory OpenLDAP FreeIPA' }],
      },
      {
        name: 'branding',
        help: 'guides/branding',
        label: t('Branding'),
        icon: 'brush',
        role: 'viewer',
        component: Branding,
        places: brandingPlaces,
      },
      {
        name: 'texts',
        help: 'behaviour/texts',
        label: t('Texts'),
        icon: 'globe',
        role: 'viewer',
        component: Texts,
        places: () => [{ label: t('Default language') }],
      },
      {
        name: 'email',
        help: 'guides/smtp',
        label: t('Email'),
        icon: 'mail',
        role: 'viewer',
        component: Email,
        places: emailPlaces,
      },
      {
        name: 'permissions',
        help: 'behaviour/roles',
        label: t('Permissions'),
        icon: 'lock',
        role: 'viewer',
        component: Permissions,
      },
      {
        name: 'roles',
        help: 'behaviour/roles',
        label: t('Tenant roles'),
        icon: 'user',
        role: 'viewer',
        component: TenantRoles,
        places: () => [{ label: t('Create role'), keywords: 'RBAC' }],
      },
      {
        name: 'api-keys',
        help: 'behaviour/api-keys',
        label: t('API keys'),
        icon: 'key',
        role: 'viewer',
        component: ApiKeys,
        places: () => [{ label: t('Rate limit') }],
      },
      {
        name: 'webhooks',
        help: 'guides/webhooks',
        label: t('Webhooks'),
        icon: 'send',
        role: 'viewer',
        component: Webhooks,
        detail: Webhook,
      },
      {
        name: 'hooks',
        help: 'guides/hooks',
        label: t('Hooks'),
        icon: 'code',
        role: 'admin',
        component: Hooks,
        places: () => [{ label: t('Hook'), keywords: 'registration login password migration' }],
      },
      {
        name: 'configuration',
        help: 'guides/configuration-file',
        label: t('Configuration'),
        icon: 'terminal',
        role: 'viewer',
        component: Configuration,
        places: () => [{ label: t('Apply a document'), keywords: 'export import YAML JSON git' }],
      },
      {
        name: 'administrators',
        help: 'behaviour/administrators',
        label: t('Administrators'),
        icon: 'shield',
        role: 'viewer',
        component: Administrators,
      },
    ],
  },
  {
    label: t('Operate'),
    pages: [
      {
        name: 'tenants',
        help: 'concepts/tenants',
        label: t('Tenants'),
        icon: 'layers',
        role: 'operator',
        component: Tenants,
      },
      {
        name: 'cluster',
        help: 'operations/cluster',
        label: t('Cluster'),
        icon: 'server',
        role: 'operator',
        component: Cluster,
      },
      {
        name: 'backups',
        help: 'operations/backups',
        label: t('Backups'),
        icon: 'archive',
        role: 'operator',
        component: Backups,
      },
    ],
  },
];
