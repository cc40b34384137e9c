/** Permissions: those of the tenant's product, which roles of organizations grant. */

import {
  actionButton,
  Card,
  listFilter,
  none,
  Page,
  rowActions,
  subject,
  table,
  tags,
  useList,
} from '../components/index.js';
import { action, html, request, t } from '../lib/index.js';
import { roleChoices, roleName } from './organizations/roles.js';

/** The built-in permissions that a tenant may delete. */
const OPTIONAL = /^(analytics|billing|campaigns|content):/;

/** @type {Field<'name' | 'description' | 'category' | 'roles'>[]} */
const FIELDS = [
  { name: 'name', label: t('Name'), isRequired: true },
  { name: 'description', label: t('Description') },
  { name: 'category', label: t('Category'), placeholder: 'Application' },
  {
    name: 'roles',
    label: t('Roles'),
    type: 'checks',
    choices: roleChoices(),
    hint: t('Higher roles have it too, and owners have every permission. For your own staff, use a group.'),
  },
];

const create = action({
  operation: 'POST /permissions',
  role: 'admin',
  label: t('Create permission'),
  icon: 'plus',
  fields: [{ name: 'id', label: t('Identifier'), placeholder: 'projects:read', isRequired: true }, ...FIELDS],
  initial: { roles: ['admin'] },
  success: ({ name }) => t('Created {name}.', { name }),
});

/** @type {Column<Api.DefinedPermission>[]} */
const COLUMNS = [
  { label: t('Permission'), cell: ({ name, description }) => subject({ icon: 'lock', name, detail: description }) },
  { label: t('Identifier'), cell: ({ id }) => html`<code>${id}</code>` },
  {
    label: t('Roles'),
    cell: ({ roles }) => (roles ? tags(roles.map((role) => roleName(role))) : none(t('Built in'))),
  },
  { label: t('Actions'), isActions: true, cell: permissionActions },
];

export function Permissions() {
  const list = useList('permissions', ['id', 'name', 'description'], () => request('GET /permissions', {}));
  const lead = t('What members of organizations may do in your product. Delete those that it does not need.');
  const example = { id: 'projects:read', name: 'Read projects' };
  return html`
    <${Page} title=${t('Permissions')} lead=${lead} actions=${actionButton(create, 'primary')}>
      ${listFilter()}
      <${Card}>
        ${table({
          ...list,
          rows: list.rows?.filter(({ id, roles }) => roles || OPTIONAL.test(id)),
          columns: COLUMNS,
          empty: { icon: 'lock', text: t('Your product has no permissions.'), action: create, example },
        })}
      <//>
    <//>`;
}

/** @param {Api.DefinedPermission} permission */
function permissionActions(permission) {
  const { id, name, roles } = permission;
  const path = { permissionId: id };
  return rowActions(
    roles &&
      action({
        operation: 'PATCH /permissions/{permissionId}',
        path,
        role: 'admin',
        label: t('Edit'),
        submitLabel: t('Save'),
        title: id,
        current: permission,
        fields: FIELDS,
        success: t('Saved {name}.', { name }),
      }),
    action({
      operation: 'DELETE /permissions/{permissionId}',
      path,
      role: 'admin',
      label: t('Delete'),
      title: t('Delete {name}', { name: id }),
      isDestructive: true,
      description: t('All roles and members lose it at once, in every organization.'),
      success: t('Deleted {name}.', { name }),
    }),
  );
}
