/** The roles that an organization gives through single sign-on and its directory. */

import { FormCard, loaded } from '../../components/index.js';
import { action, html, previewOf, request, t, useQuery } from '../../lib/index.js';
import { roleChoices, useRoles } from './roles.js';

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
  return action({
    operation: 'PUT /organizations/{orgId}/role-mapping',
    path: { orgId },
    role: 'admin',
    label: t('Save'),
    title: t('Role mapping'),
    description:
      Object.keys(mapping.groups).length > 0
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
      },
    ],
    preview({ defaultRole: role, groups }, changed) {
      // A new entry has no role until the administrator selects one.
      const isComplete = Object.keys(changed).length > 0 && Object.values(groups).every(Boolean);
      return isComplete ? previewOf({ change: 'set_role_mapping', organizationId: orgId, role, groups }) : undefined;
    },
    success: t('Role mapping saved.'),
  });
}
