/** Members and invitations of an organization. */

import {
  actionButton,
  Card,
  PAGE_SIZE,
  person,
  rowActions,
  SearchFilter,
  status,
  subject,
  table,
  time,
} from '../../components/index.js';
import { action, html, link, request, t, useQuery } from '../../lib/index.js';
import { roleChoices, roleName, useRoles } from './roles.js';

/** @import { TabProps } from './organization.js' */

/** @param {TabProps} props */
export function Members({ organization: { id: orgId }, params: { search, cursor } }) {
  const query = useQuery(
    request('GET /organizations/{orgId}/members', { path: { orgId }, query: { search, cursor, limit: PAGE_SIZE } }),
  );
  const roles = useRoles(orgId).data?.roles;
  const inviteMember = invite(orgId, roles);
  return html`
    <div class="filters"><${SearchFilter} label=${t('Search members')} />${actionButton(inviteMember, 'primary')}</div>
    <${Card}>
      ${table({
        query,
        rows: query.data?.members,
        filters: ['search'],
        columns: [
          { label: t('Member'), cell: (member) => person(member, link(`users/${member.id}`)) },
          { label: t('Role'), cell: (member) => roleName(member.role, roles) },
          {
            label: t('Status'),
            cell: (member) =>
              member.status === 'active' ? status('good', t('Active')) : status('bad', t('Suspended'), 'ban'),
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

/** @param {TabProps} props */
export function Invitations({ organization: { id: orgId }, params: { search, cursor } }) {
  const query = useQuery(
    request('GET /organizations/{orgId}/invites', { path: { orgId }, query: { search, cursor, limit: PAGE_SIZE } }),
  );
  const roles = useRoles(orgId).data?.roles;
  const inviteMember = invite(orgId, roles);
  return html`
    <div class="filters"><${SearchFilter} label=${t('Search invitations')} />${actionButton(inviteMember, 'primary')}</div>
    <${Card}>
      ${table({
        query,
        rows: query.data?.invites,
        filters: ['search'],
        columns: [
          { label: t('Email address'), cell: ({ email }) => subject({ name: email, icon: 'mail' }) },
          { label: t('Role'), cell: (invitation) => roleName(invitation.role, roles) },
          { label: t('Sent'), cell: (invitation) => time(invitation.createdAt) },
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
      { name: 'message', label: t('Message'), type: 'textarea', hint: t('Optional. It appears in the mail.') },
    ],
    success: ({ email }) => t('Invitation sent to {email}.', { email }),
  });
}

/**
 * @param {string} orgId
 * @param {Api.Member} member
 * @param {Api.Role[] | undefined} roles
 */
function memberActions(orgId, member, roles) {
  const path = { orgId, userId: member.id };
  return rowActions(
    action({
      operation: 'POST /organizations/{orgId}/members/{userId}/role',
      path,
      role: 'admin',
      label: t('Change role'),
      description: member.email,
      current: member,
      fields: [{ name: 'role', label: t('Role'), type: 'select', choices: roleChoices(roles) }],
      success: t('Changed the role of {name}.', { name: member.email }),
    }),
    action({
      operation: 'DELETE /organizations/{orgId}/members/{userId}',
      path,
      role: 'admin',
      label: t('Remove'),
      title: t('Remove member'),
      isDestructive: true,
      description: t('{name} loses access to this organization. The account remains.', { name: member.email }),
      success: t('Removed {name}.', { name: member.email }),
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
      success: t('Invitation sent to {email}.', { email }),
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
