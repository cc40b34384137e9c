/** Tenants: search, create, open and delete. */

import {
  actionButton,
  Card,
  CopyField,
  Id,
  Page,
  PAGE_SIZE,
  rowActions,
  SearchFilter,
  Secret,
  spaceTag,
  status,
  subject,
  table,
  time,
} from '../components/index.js';
import {
  action,
  formatBytes,
  formatNumber,
  html,
  plural,
  request,
  route,
  t,
  tenantLink,
  useQuery,
} from '../lib/index.js';

/** @typedef {Output<'GET /admin/tenants'>['tenants'][number]} ListedTenant */

/** @type {Column<ListedTenant>[]} */
const COLUMNS = [
  {
    label: t('Tenant'),
    cell: ({ id, name, slug, status }) =>
      subject({ name, detail: slug, href: status === 'lost' ? undefined : tenantLink(id) }),
  },
  { label: t('ID'), cell: ({ id }) => html`<${Id} value=${id} />` },
  { label: t('Users'), cell: (tenant) => formatNumber(tenant.users) },
  { label: t('Storage'), cell: (tenant) => (tenant.status === 'lost' ? status('bad', t('Lost')) : storage(tenant)) },
  { label: t('Shard'), cell: (tenant) => tenant.shard },
  { label: t('Created'), cell: (tenant) => time(tenant.createdAt) },
  { label: t('Actions'), isActions: true, cell: tenantActions },
];

const createTenant = action({
  operation: 'POST /admin/tenants',
  role: 'operator',
  label: t('Create tenant'),
  icon: 'plus',
  fields: [
    { name: 'name', label: t('Name'), isRequired: true },
    { name: 'slug', label: t('Slug'), hint: t('Lowercase letters, digits and hyphens.'), isRequired: true },
  ],
  result: ({ publishableKey, secretKey }) => html`
    <${CopyField} label=${t('Publishable key')} value=${publishableKey} />
    <${Secret} label=${t('Secret key')} value=${secretKey} />`,
  next: ({ id }) => tenantLink(id),
});

/** @param {PageProps} props */
export function Tenants({ params: { search, cursor } }) {
  const query = useQuery(request('GET /admin/tenants', { query: { search, cursor, limit: PAGE_SIZE } }));
  const lead = t('Each tenant has its own users, keys and settings.');
  return html`
    <${Page} title=${t('Tenants')} lead=${lead} actions=${actionButton(createTenant, 'primary')}>
      <div class="filters"><${SearchFilter} label=${t('Search tenants')} /></div>
      <${Card}>
        ${table({
          query,
          rows: query.data?.tenants,
          columns: COLUMNS,
          filters: ['search'],
          empty: { icon: 'layers', text: t('There are no tenants.'), action: createTenant, example: { slug: 'acme' } },
        })}
      <//>
    <//>`;
}

/** @param {ListedTenant} tenant */
function storage({ storageUsed, storageQuota, storageState }) {
  const text = formatBytes(storageUsed) + (storageQuota == null ? '' : ` / ${formatBytes(storageQuota)}`);
  return html`<span class="amount">${text}</span> ${spaceTag(storageState)}`;
}

/** @param {ListedTenant} tenant */
function tenantActions(tenant) {
  const { id: tenantId, name, users } = tenant;
  const isLost = tenant.status === 'lost';
  return rowActions(
    !isLost &&
      action({
        operation: 'PATCH /admin/tenants/{tenantId}',
        path: { tenantId },
        role: 'operator',
        label: t('Rename'),
        current: tenant,
        fields: [{ name: 'name', label: t('Name'), isRequired: true }],
        success: (renamed) => t('Saved {name}.', { name: renamed.name }),
      }),
    !isLost &&
      action({
        operation: 'PATCH /admin/tenants/{tenantId}',
        path: { tenantId },
        role: 'operator',
        label: t('Set quota'),
        current: tenant,
        fields: [{ name: 'storageQuota', label: t('Storage quota in bytes'), type: 'number' }],
        success: t('Saved {name}.', { name }),
      }),
    action({
      operation: 'DELETE /admin/tenants/{tenantId}',
      path: { tenantId },
      role: 'operator',
      label: t('Delete'),
      title: t('Delete tenant'),
      isDestructive: true,
      obstacle: tenantId === 'default' && !isLost ? t('The default tenant cannot be deleted.') : undefined,
      description: isLost
        ? t('A recovery found no data of this tenant. Deleting it frees its ID and its slug.')
        : plural(
            users,
            'Erases {count} user, and all organizations, keys and events for good.',
            'Erases {count} users, and all organizations, keys and events for good.',
          ),
      confirmation: name,
      success: t('Deleted {name}.', { name }),
      next: tenantId === route.value.tenant ? () => tenantLink('default', 'tenants') : undefined,
    }),
  );
}
