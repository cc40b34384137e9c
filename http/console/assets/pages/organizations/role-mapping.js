/** The roles that an organization gives through single sign-on and its directory. */

import { FormCard, loaded, Notice } from '../../components/index.js';
import { action, html, loginName, request, t, useQuery } from '../../lib/index.js';
import { roleChoices, roleName, useRoles } from './roles.js';

/** The system roles that a mapping can give. Each includes those before it. */
const RANKS = ['viewer', 'member', 'admin'];

/** Maximum number of members that the warning names for each role. */
const MAX_NAMED = 10;

/** @param {import('./organizations.js').TabProps} props */
export function RoleMapping({ organization: { id: orgId } }) {
  const query = useQuery(request('GET /organizations/{orgId}/role-mapping', { path: { orgId } }));
  const roles = useRoles(orgId);
  return loaded(query, (mapping) =>
    loaded(roles, (list) => html`<${FormCard} action=${saveMapping(orgId, mapping, list.roles)} />`),
  );
}

/**
 * @param {string} orgId
 * @param {Api.RoleMapping} mapping
 * @param {Api.Role[]} roles
 */
function saveMapping(orgId, mapping, roles) {
  const choices = roleChoices(roles).filter(({ value }) => value !== 'owner');
  // An entry outlasts its role, and then gives nothing.
  const deleted = [...new Set(Object.values(mapping.groups))]
    .filter((role) => !choices.some(({ value }) => value === role))
    .map((value) => ({ value, label: t('Deleted role') }));
  const hasEntries = (/** @type {Values} */ { groups }) => Object.keys(groups).length > 0;
  return action({
    operation: 'PUT /organizations/{orgId}/role-mapping',
    path: { orgId },
    role: 'admin',
    label: t('Save'),
    title: t('Role mapping'),
    description: hasEntries(mapping)
      ? t('Groups decide the roles of members who use single sign-on or come from the directory, except owners.')
      : t('No group is mapped, so you can give each member any role.'),
    current: mapping,
    fields: [
      {
        name: 'defaultRole',
        label: t('Default role'),
        type: 'select',
        choices,
        hint: t('Members who join by single sign-on or the directory receive it.'),
      },
      {
        name: 'groups',
        label: t('Role by group'),
        keyLabel: t('Group at the provider'),
        type: 'mapping',
        choices: [...choices, ...deleted],
        hint: t('Each group adds its role to the default role. To give some members less, lower the default role.'),
        before: (values) =>
          !hasEntries(mapping) && hasEntries(values) && firstEntryWarning(orgId, roles, values.defaultRole),
      },
    ],
    // The form submits only its changed fields, but the request replaces the whole mapping.
    body: ({ defaultRole = mapping.defaultRole, groups = mapping.groups }) => ({ defaultRole, groups }),
    success: t('Role mapping saved.'),
  });
}

/**
 * Names the members who have more than the default role. They lose the rest when groups begin to decide.
 * @param {string} orgId
 * @param {Api.Role[]} roles
 * @param {string} defaultRole
 */
function firstEntryWarning(orgId, roles, defaultRole) {
  const kept = ['owner', defaultRole, ...RANKS.slice(0, RANKS.indexOf(defaultRole) + 1)];
  const atRisk = roleChoices(roles.filter((role) => role.memberCount !== 0))
    .map(({ value }) => value)
    .filter((role) => !kept.includes(role));
  return html`
    <${Notice} tone="warn">
      <p>${t('Once you map a group, members who use single sign-on or come from the directory keep only the default role and the roles of their groups. They lose other roles and direct permissions, and any invitations and access keys that depend on those. Owners keep their role.')}</p>
      ${atRisk.map((role) => html`<${RoleHolders} key=${role} orgId=${orgId} role=${role} roles=${roles} />`)}
    <//>`;
}

/** @param {{ orgId: string, role: string, roles: Api.Role[] }} props */
function RoleHolders({ orgId, role, roles }) {
  const query = { role, limit: MAX_NAMED };
  const page = useQuery(request('GET /organizations/{orgId}/members', { path: { orgId }, query })).data;
  const members = page?.members.filter((member) => member.role !== 'owner') ?? [];
  if (members.length === 0) return null;
  const names = [...members.map(loginName), ...(page?.hasMore ? ['…'] : [])].join(', ');
  return html`<p><strong>${t('May lose the role {role}: {names}', { role: roleName(role, roles), names })}</strong></p>`;
}
