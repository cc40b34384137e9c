/** Tenant roles: the roles that every organization has. */

import {
  actionButton,
  Card,
  listFilter,
  Page,
  rowActions,
  subject,
  table,
  tags,
  useList,
} from '../components/index.js';
import { action, html, previewOf, request, t } from '../lib/index.js';
import { ROLE_FIELDS } from './organizations/roles.js';

const create = action({
  operation: 'POST /tenant/roles',
  role: 'admin',
  label: t('Create role'),
  icon: 'plus',
  description: t('Every owner can give this role, so do not use it for your own staff.'),
  fields: [
    {
      name: 'key',
      label: t('Key'),
      placeholder: 'accountant',
      isRequired: true,
      hint: t('Your application receives it in tokens. It cannot be changed.'),
    },
    ...ROLE_FIELDS,
  ],
  success: ({ name }) => t('Created {name}.', { name }),
});

/** @type {Column<Api.Role>[]} */
const COLUMNS = [
  { label: t('Role'), cell: ({ name, description }) => subject({ icon: 'user', name, detail: description }) },
  { label: t('Key'), cell: ({ key }) => html`<code>${key}</code>` },
  { label: t('Permissions'), cell: ({ permissions }) => tags(permissions, 12) },
  { label: t('Actions'), isActions: true, cell: roleActions },
];

export function TenantRoles() {
  const list = useList('roles', ['key', 'name', 'description'], () => request('GET /tenant/roles', {}));
  const lead = t('Roles that you define once, and that every organization can give to its members.');
  const example = { key: 'accountant', name: 'Accountant', permissions: ['billing:read'] };
  return html`
    <${Page} title=${t('Tenant roles')} lead=${lead} actions=${actionButton(create, 'primary')}>
      ${listFilter()}
      <${Card}>
        ${table({
          ...list,
          columns: COLUMNS,
          empty: { icon: 'user', text: t('There are no tenant roles yet.'), action: create, example },
        })}
      <//>
    <//>`;
}

/** @param {Api.Role} role */
function roleActions(role) {
  const { key = '', name } = role;
  return rowActions(
    action({
      operation: 'PATCH /tenant/roles/{key}',
      path: { key },
      role: 'admin',
      label: t('Edit'),
      submitLabel: t('Save'),
      title: t('Edit role'),
      description: t('A change applies at once, in every organization.'),
      current: role,
      preview: (_, { permissions }) => permissions && previewOf({ change: 'update_role', role: key, permissions }),
      fields: ROLE_FIELDS,
      success: t('Saved {name}.', { name }),
    }),
    action({
      operation: 'DELETE /tenant/roles/{key}',
      path: { key },
      role: 'admin',
      label: t('Delete'),
      title: t('Delete role'),
      isDestructive: true,
      description: t('Members of all organizations lose the role {name}. Creating it again does not give it back.', {
        name,
      }),
      preview: () => previewOf({ change: 'delete_role', role: key }),
      success: t('Deleted {name}.', { name }),
    }),
  );
}
