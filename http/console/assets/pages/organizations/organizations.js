/**
 * Organizations: the list, and the members and invitations of one. Each tab loads its own data, which keeps
 * the page within five requests.
 */

import {
  actionButton,
  Avatar,
  Card,
  Id,
  loaded,
  Page,
  PAGE_SIZE,
  person,
  rowActions,
  SearchFilter,
  status,
  subject,
  table,
  tabs,
  time,
} from '../../components/index.js';
import {
  action,
  capitalize,
  formatNumber,
  html,
  link,
  loginName,
  plural,
  previewOf,
  request,
  t,
  useQuery,
} from '../../lib/index.js';
import { OrganizationKeys } from '../access-keys.js';
import { Directory } from './directory.js';
import { RoleMapping } from './role-mapping.js';
import { roleChoices, roleFilter, roleName, Roles, useRoles } from './roles.js';
import { Settings } from './settings.js';
import { SingleSignOn } from './single-sign-on.js';

/** @type {Column<Api.OrganizationSummary>[]} */
const COLUMNS = [
  {
    label: t('Organization'),
    cell: ({ id, name, slug, logo }) => subject({ name, detail: slug, logo, href: link(`organizations/${id}`) }),
  },
  { label: t('Members'), cell: (organization) => formatNumber(organization.memberCount) },
  { label: t('Plan'), cell: (organization) => capitalize(organization.plan) },
  { label: t('Created'), cell: (organization) => time(organization.createdAt) },
];

const createOrganization = action({
  operation: 'POST /organizations',
  role: 'admin',
  label: t('Create organization'),
  icon: 'plus',
  fields: [
    { name: 'name', label: t('Name'), isRequired: true },
    { name: 'slug', label: t('Slug'), hint: t('Optional. By default, it is derived from the name.') },
    {
      name: 'ownerId',
      label: t('Owner'),
      type: 'users',
      isSingle: true,
      hint: t('Optional. You can also invite the owner later.'),
    },
  ],
  success: ({ name }) => t('Created {name}.', { name }),
  next: ({ id }) => link(`organizations/${id}`),
});

/** @param {PageProps} props */
export function Organizations({ params: { search, cursor } }) {
  const query = useQuery(request('GET /organizations', { query: { search, cursor, limit: PAGE_SIZE } }));
  const lead = t('Your customers and their teams, with roles and single sign-on.');
  return html`
    <${Page} title=${t('Organizations')} lead=${lead} actions=${actionButton(createOrganization, 'primary')}>
      <div class="filters"><${SearchFilter} label=${t('Search organizations')} /></div>
      <${Card}>
        ${table({
          query,
          rows: query.data?.organizations,
          columns: COLUMNS,
          filters: ['search'],
          empty: {
            icon: 'building',
            text: t('There are no organizations yet.'),
            action: createOrganization,
            example: { name: 'Acme' },
          },
        })}
      <//>
    <//>`;
}

/** @typedef {{ organization: Api.Organization, tenant: Tenant, params: PageProps['params'] }} TabProps */

const TABS = [
  { name: 'members', label: t('Members'), component: Members },
  { name: 'invitations', label: t('Invitations'), component: Invitations },
  { name: 'roles', label: t('Roles'), component: Roles },
  { name: 'role-mapping', label: t('Role mapping'), component: RoleMapping },
  { name: 'single-sign-on', label: t('Single sign-on'), component: SingleSignOn },
  { name: 'directory', label: t('Directory sync'), component: Directory },
  { name: 'access-keys', label: t('Access keys'), component: OrganizationKeys },
  { name: 'settings', label: t('Settings'), component: Settings },
];

/** @param {PageProps} props */
export function Organization({ tenant, id, tab, params }) {
  const query = useQuery(request('GET /organizations/{orgId}', { path: { orgId: id } }));
  const shown = query.data;
  const members = shown && plural(shown.memberCount, '{count} member', '{count} members');
  const seats = shown?.maxMembers && t('Seats used: {used} of {max}', { used: shown.seatsUsed, max: shown.maxMembers });
  const href = (/** @type {string} */ tab) => link(`organizations/${id}/${tab}`);
  return html`
    <${Page}
      title=${shown?.name ?? t('Organization')}
      lead=${shown && html`<div class="actions">${members}${seats && ` · ${seats}`}<${Id} value=${id} /></div>`}
      picture=${shown && html`<${Avatar} name=${shown.name} url=${shown.logo} kind="large square" />`}
      parent=${{ href: link('organizations'), label: t('Organizations') }}
      actions=${html`<a class="button plain" href=${link('audit', { organization: id })}>${t('View events')}</a>`}
    >
      ${loaded(query, (organization) => tabs(TABS, { selected: tab, href, props: { organization, tenant, params } }))}
    <//>`;
}

/** @param {TabProps} props */
function Members({ organization: { id: orgId }, params: { search, role, cursor } }) {
  const query = useQuery(
    request('GET /organizations/{orgId}/members', {
      path: { orgId },
      query: { search, role, cursor, limit: PAGE_SIZE },
    }),
  );
  const roles = useRoles(orgId).data?.roles;
  const inviteMember = invite(orgId, roles);
  return html`
    <div class="filters"><${SearchFilter} label=${t('Search members')} />${roleFilter(roles)}<div class="actions">${actionButton(addMember(orgId, roles))}${actionButton(inviteMember, 'primary')}</div></div>
    <${Card}>
      ${table({
        query,
        rows: query.data?.members,
        filters: ['search', 'role'],
        columns: [
          { label: t('Member'), cell: (member) => person(member, link(`users/${member.id}`)) },
          {
            label: t('Role'),
            cell: (member) => member.roles.map((role) => html`<div>${roleName(role, roles)}</div>`),
          },
          {
            label: t('Role source'),
            cell: ({ roleSource }) => (roleSource === 'groups' ? t('Groups') : t('Manual')),
          },
          {
            label: t('Status'),
            cell: (member) =>
              ({
                active: status('good', t('Active')),
                pending: status('warn', t('Awaiting approval'), 'clock'),
                suspended: status('bad', t('Suspended'), 'ban'),
              })[member.status],
          },
          { label: t('Joined'), cell: (member) => time(member.joinedAt) },
          { label: t('Actions'), isActions: true, cell: (member) => memberActions(orgId, member, roles) },
        ],
        empty: {
          icon: 'users',
          text: t('The organization has no members.'),
          action: inviteMember,
          example: { email: 'ada@example.com' },
        },
      })}
    <//>`;
}

/** @param {Api.Invitation} invitation */
function invitationStatus({ deliveryError }) {
  if (!deliveryError) return status('neutral', t('Pending'), 'clock');
  const { statusCode } = deliveryError;
  return status('bad', `${t('Not delivered')}${statusCode ? ` (${statusCode})` : ''}`);
}

/** @param {TabProps} props */
function Invitations({ organization: { id: orgId }, params: { search, role, cursor } }) {
  const query = useQuery(
    request('GET /organizations/{orgId}/invites', {
      path: { orgId },
      query: { search, role, cursor, limit: PAGE_SIZE },
    }),
  );
  const roles = useRoles(orgId).data?.roles;
  const inviteMember = invite(orgId, roles);
  return html`
    <div class="filters"><${SearchFilter} label=${t('Search invitations')} />${roleFilter(roles)}${actionButton(inviteMember, 'primary')}</div>
    <${Card}>
      ${table({
        query,
        rows: query.data?.invites,
        filters: ['search', 'role'],
        columns: [
          {
            label: t('Email address'),
            cell: ({ email, redirectUrl }) => subject({ name: email, detail: redirectUrl, icon: 'mail' }),
          },
          { label: t('Role'), cell: (invitation) => roleName(invitation.role, roles) },
          { label: t('Status'), cell: invitationStatus },
          { label: t('Created'), cell: (invitation) => time(invitation.createdAt) },
          { label: t('Expires'), cell: (invitation) => time(invitation.expiresAt) },
          { label: t('Actions'), isActions: true, cell: (invitation) => invitationActions(orgId, invitation) },
        ],
        empty: {
          icon: 'mail',
          text: t('No invitation is pending.'),
          action: inviteMember,
          example: { email: 'ada@example.com' },
        },
      })}
    <//>`;
}

/**
 * @param {string} orgId
 * @param {Api.Role[] | undefined} roles
 */
function invite(orgId, roles) {
  return action({
    operation: 'POST /organizations/{orgId}/invites',
    path: { orgId },
    role: 'admin',
    label: t('Invite member'),
    icon: 'plus',
    initial: { role: 'member' },
    fields: [
      { name: 'email', label: t('Email address'), type: 'email', isRequired: true },
      { name: 'role', label: t('Role'), type: 'select', choices: roleChoices(roles) },
      { name: 'message', label: t('Message'), type: 'textarea', hint: t('Optional. It appears in the email.') },
      {
        name: 'redirectUrl',
        label: t('Redirect URL'),
        type: 'url',
        hint: t('Optional. The page of your application to open after the invitation is accepted.'),
      },
    ],
    success: ({ email }) => t('Invited {email}. The email is queued.', { email }),
  });
}

/** @type {typeof invite} */
function addMember(orgId, roles) {
  return action({
    operation: 'POST /organizations/{orgId}/members',
    path: { orgId },
    role: 'admin',
    label: t('Add member'),
    description: t('An existing user joins at once, without an invitation.'),
    initial: { role: 'member' },
    fields: [
      { name: 'userId', label: t('User'), type: 'users', isSingle: true, isRequired: true },
      { name: 'role', label: t('Role'), type: 'select', choices: roleChoices(roles) },
    ],
    success: t('Member added.'),
  });
}

/**
 * @param {string} orgId
 * @param {Api.Member} member
 * @param {Api.Role[] | undefined} roles
 */
function memberActions(orgId, member, roles) {
  const path = { orgId, userId: member.id };
  const name = loginName(member);
  const changeRole = action({
    operation: 'POST /organizations/{orgId}/members/{userId}/role',
    path,
    role: 'admin',
    label: t('Change role'),
    description: t('The new role replaces all roles and direct permissions of {name}.', { name }),
    current: member,
    preview: (_, { role }) =>
      role && previewOf({ change: 'set_member_role', organizationId: orgId, userId: member.id, role }),
    fields: [{ name: 'role', label: t('Role'), type: 'select', choices: roleChoices(roles) }],
    success: t('Changed the role of {name}.', { name }),
  });
  // Where groups decide, the API refuses every other role.
  const makeOwner = action({
    operation: 'POST /organizations/{orgId}/members/{userId}/role',
    path,
    role: 'admin',
    label: t('Make owner'),
    description: t(
      'Groups decide the roles of {name}, unless you make them an owner. For any other role, change the group or the role mapping.',
      { name },
    ),
    body: () => ({ role: 'owner' }),
    success: t('Changed the role of {name}.', { name }),
  });
  return rowActions(
    member.roleSource === 'groups' ? makeOwner : changeRole,
    action({
      operation: 'DELETE /organizations/{orgId}/members/{userId}',
      path,
      role: 'admin',
      label: t('Remove'),
      title: t('Remove member'),
      isDestructive: true,
      description: t(
        '{name} loses access to this organization and keeps the account. They cannot join again by single sign-on until they are invited. A directory that manages them can add them again.',
        { name },
      ),
      preview: () => previewOf({ change: 'remove_member', organizationId: orgId, userId: member.id }),
      success: t('Removed {name}.', { name }),
    }),
  );
}

/**
 * @param {string} orgId
 * @param {Api.Invitation} invitation
 */
function invitationActions(orgId, { inviteId, email }) {
  return rowActions(
    action({
      operation: 'POST /organizations/{orgId}/invites/{inviteId}/resend',
      path: { orgId, inviteId },
      role: 'admin',
      label: t('Resend'),
      description: t('Sends a new link to {email}.', { email }),
      success: t('Invited {email}. The email is queued.', { email }),
    }),
    action({
      operation: 'DELETE /organizations/{orgId}/invites/{inviteId}',
      path: { orgId, inviteId },
      role: 'admin',
      label: t('Revoke'),
      title: t('Revoke invitation'),
      isDestructive: true,
      description: t('The link that {email} has received stops working.', { email }),
      success: t('Invitation revoked.'),
    }),
  );
}
