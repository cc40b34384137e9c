/** The roles of an organization, as a matrix of their permissions. */

import {
  actionButton,
  Card,
  Icon,
  loaded,
  none,
  rowActions,
  SelectFilter,
  subject,
  table,
} from '../../components/index.js';
import { action, html, link, previewOf, request, t, useQuery } from '../../lib/index.js';

/** @type {Field<'name' | 'description' | 'permissions'>[]} */
export const ROLE_FIELDS = [
  { name: 'name', label: t('Name'), isRequired: true },
  { name: 'description', label: t('Description') },
  { name: 'permissions', label: t('Permissions'), type: 'checks', useChoices: usePermissionChoices },
];

const SYSTEM_ROLES = new Map([
  ['owner', t('Owner')],
  ['admin', t('Administrator')],
  ['member', t('Member')],
  ['viewer', t('Viewer')],
]);

/** The tenant's own permissions come first. Only they have `roles`. */
function usePermissionChoices() {
  const permissions = useQuery(request('GET /permissions', {})).data?.permissions ?? [];
  return permissions
    .toSorted((first, second) => Number(!first.roles) - Number(!second.roles))
    .map(({ id, name, description }) => ({ value: id, label: id, hint: description || name }));
}

/** @param {string} organization */
export function useRoles(organization) {
  return useQuery(request('GET /roles', { organization }));
}

/**
 * @param {string} role the key of a system role or tenant role, or an id
 * @param {Api.Role[]} [roles]
 */
export function roleName(role, roles) {
  const key = role.replace(/^role_/, '');
  return SYSTEM_ROLES.get(key) ?? roles?.find(({ id }) => id === `role_${key}`)?.name ?? role;
}

/**
 * @param {Api.Role[]} [roles]
 * @returns {Choice[]}
 */
export function roleChoices(roles = []) {
  const custom = roles.filter((role) => !role.isSystem).map(({ id, key, name }) => ({ value: key ?? id, label: name }));
  return [...[...SYSTEM_ROLES].map(([value, label]) => ({ value, label })), ...custom];
}

/** @param {Api.Role[]} [roles] */
export function roleFilter(roles) {
  const choices = [{ value: '', label: t('All roles') }, ...roleChoices(roles)];
  return html`<${SelectFilter} name="role" label=${t('Role')} choices=${choices} />`;
}

/** @param {import('./organizations.js').TabProps} props */
export function Roles({ organization: { id: organization } }) {
  const query = useRoles(organization);
  const catalogue = useQuery(request('GET /permissions', {}));
  const createRole = action({
    operation: 'POST /roles',
    organization,
    role: 'admin',
    label: t('Create role'),
    icon: 'plus',
    fields: ROLE_FIELDS,
    success: ({ name }) => t('Created {name}.', { name }),
  });
  const description = t('Every organization has four system roles. They cannot be changed.');
  return html`
    <${Card} title=${t('Permissions')} description=${description} actions=${actionButton(createRole, 'primary')}>
      ${loaded(catalogue, ({ permissions }) => query.data && matrix(query.data.roles, permissions))}
    <//>
    <${Card} title=${t('Tenant roles and custom roles')}>
      ${table({
        query,
        rows: query.data?.roles.filter((role) => !role.isSystem),
        columns: [
          { label: t('Role'), cell: ({ name, description }) => subject({ name, detail: description, icon: 'shield' }) },
          { label: t('Members'), cell: (role) => role.memberCount ?? none() },
          { label: t('Actions'), isActions: true, cell: (role) => roleActions(organization, role) },
        ],
        empty: {
          icon: 'shield',
          text: t('The organization has no custom roles.'),
          action: createRole,
          example: { name: 'Auditor', permissions: ['audit:read'] },
        },
      })}
    <//>`;
}

/**
 * @param {Api.Role[]} roles
 * @param {Api.DefinedPermission[]} permissions
 */
function matrix(roles, permissions) {
  /** @type {(role: Api.Role, permission: string) => Markup} */
  const cell = (role, permission) => {
    const wildcards = [...permission.matchAll(/:/g)].map(({ index }) => `${permission.slice(0, index)}:*`);
    const covering = ['*', permission, ...wildcards];
    return role.permissions.some((granted) => covering.includes(granted))
      ? html`<td class="granted"><${Icon} name="check" /><span class="unseen">${t('Granted')}</span></td>`
      : html`<td><${Icon} name="minus" /><span class="unseen">${t('Not granted')}</span></td>`;
  };
  return html`
    <div class="matrix" tabindex="0" role="group" aria-label=${t('Permissions')}>
      <table>
        <thead>
          <tr><th scope="col">${t('Permission')}</th>${roles.map(({ id }) => html`<th scope="col">${roleName(id, roles)}</th>`)}</tr>
        </thead>
        <tbody>
          ${permissions.map(
            ({ id, description }) => html`
              <tr>
                <th scope="row"><div><code>${id}</code> <span class="hint">${description}</span></div></th>
                ${roles.map((role) => cell(role, id))}
              </tr>`,
          )}
        </tbody>
      </table>
    </div>`;
}

/**
 * @param {string} organization
 * @param {Api.Role} role
 */
function roleActions(organization, role) {
  if (role.isTenantRole)
    return html`<a class="button ghost small" href=${link('roles', { search: role.name })}>${t('View tenant role')}</a>`;
  const path = { roleId: role.id };
  return rowActions(
    action({
      operation: 'PATCH /roles/{roleId}',
      path,
      organization,
      role: 'admin',
      label: t('Edit'),
      submitLabel: t('Save'),
      title: t('Edit role'),
      current: role,
      preview: (_, { permissions }) =>
        permissions && previewOf({ change: 'update_role', organizationId: organization, role: role.id, permissions }),
      fields: ROLE_FIELDS,
      success: t('Saved {name}.', { name: role.name }),
    }),
    action({
      operation: 'DELETE /roles/{roleId}',
      path,
      organization,
      role: 'admin',
      label: t('Delete'),
      title: t('Delete role'),
      isDestructive: true,
      description: t('Members with the role {name} lose its permissions at once.', { name: role.name }),
      preview: () => previewOf({ change: 'delete_role', organizationId: organization, role: role.id }),
      success: t('Deleted {name}.', { name: role.name }),
    }),
  );
}
