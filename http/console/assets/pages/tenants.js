/** Tenants: search, create, open, suspend, move, export and delete. */

import {
  actionButton,
  Card,
  CopyField,
  Page,
  PAGE_SIZE,
  rowActions,
  SearchFilter,
  Secret,
  SelectFilter,
  spaceTag,
  status,
  subject,
  table,
  time,
} from '../components/index.js';
import {
  action,
  fill,
  formatBytes,
  formatNumber,
  html,
  plural,
  request,
  route,
  send,
  t,
  tenantLink,
  today,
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
  {
    label: t('Status'),
    cell: (tenant) => [tenantStatus(tenant), ' ', isPaused(tenant) && status('warn', t('Paused'))],
  },
  { label: t('Users'), cell: (tenant) => formatNumber(tenant.users) },
  { label: t('Requests/s'), cell: (tenant) => formatNumber(tenant.requestsPerSecond ?? 0) },
  { label: t('Storage'), cell: storage },
  { label: t('Shard'), cell: ({ shard, movingTo }) => (movingTo == null ? shard : `${shard} → ${movingTo}`) },
  { label: t('Actions'), isActions: true, cell: tenantActions },
];

const ORDERS = [
  { value: '', label: t('By ID') },
  { value: 'load', label: t('Busiest first') },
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
export function Tenants({ params: { search, cursor, order } }) {
  const sorted = order === 'load' ? order : undefined;
  const query = useQuery(request('GET /admin/tenants', { query: { search, order: sorted, cursor, limit: PAGE_SIZE } }));
  const lead = t('Each tenant has its own users, keys and settings.');
  const commands = fill(t('To back up one tenant, run {backup}. To restore it, run {restore}.'), {
    backup: html`<code>janua backup FILE --tenant ID</code>`,
    restore: html`<code>janua tenant restore ID FILE</code>`,
  });
  return html`
    <${Page} title=${t('Tenants')} lead=${lead} actions=${actionButton(createTenant, 'primary')}>
      <div class="filters">
        <${SearchFilter} label=${t('Search tenants')} />
        <${SelectFilter} name="order" label=${t('Order')} choices=${ORDERS} />
      </div>
      <${Card}>
        ${table({
          query,
          rows: query.data?.tenants,
          columns: COLUMNS,
          filters: ['search'],
          empty: { icon: 'layers', text: t('There are no tenants.'), action: createTenant, example: { slug: 'acme' } },
        })}
      <//>
      <p class="hint">${commands}</p>
    <//>`;
}

/**
 * Returns true for a restored copy, which calls no receiver or directory.
 * @param {Values} tenant
 */
function isPaused({ paused }) {
  return paused === true;
}

/** @param {ListedTenant} tenant */
function tenantStatus(tenant) {
  if (tenant.status === 'lost') return status('bad', t('Lost'));
  if (tenant.purgeAt) return html`${status('bad', t('To be erased'))} ${time(tenant.purgeAt)}`;
  return tenant.status === 'suspended' ? status('warn', t('Suspended')) : status('good', t('Active'));
}

/** @param {ListedTenant} tenant */
function storage({ storageUsed, storageQuota, storageState }) {
  const text = formatBytes(storageUsed) + (storageQuota == null ? '' : ` / ${formatBytes(storageQuota)}`);
  return html`<span class="amount">${text}</span> ${spaceTag(storageState)}`;
}

/** @param {ListedTenant} tenant */
function tenantActions(tenant) {
  const { id: tenantId, name } = tenant;
  const isLost = tenant.status === 'lost';
  return rowActions(
    isPaused(tenant) && {
      operation: 'POST /admin/tenants/{tenantId}/resume',
      path: { tenantId },
      role: 'operator',
      label: t('Resume'),
      title: t('Resume {name}', { name }),
      description: t('This restored copy then calls the same receivers and directories as its original.'),
      success: t('Saved {name}.', { name }),
    },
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
        label: t('Set domain'),
        description: t('Applications then need the new issuer, and identity providers the new callback URL.'),
        current: tenant,
        fields: [
          { name: 'publicUrl', label: t('Public URL'), placeholder: 'https://login.example.com' },
          { name: 'issuerPath', label: t('Issuer path of Keycloak'), placeholder: '/realms/example' },
          {
            name: 'releaseHost',
            label: t('Release a former host'),
            isShown: () => Boolean(tenant.formerHosts),
            hint: t('Delete its DNS record first. Former hosts, which only redirect: {hosts}', {
              hosts: tenant.formerHosts?.join(', ') ?? '',
            }),
          },
          {
            name: 'force',
            label: t('Change it even if passkeys are removed, or connections or SAML logins fail'),
            type: 'checkbox',
          },
        ],
        success: t('Saved {name}.', { name }),
      }),
    !isLost &&
      action({
        operation: 'PATCH /admin/tenants/{tenantId}',
        path: { tenantId },
        role: 'operator',
        label: t('Set quota'),
        current: tenant,
        fields: [{ name: 'storageQuota', label: t('Storage quota'), type: 'bytes', placeholder: t('Unlimited') }],
        success: t('Saved {name}.', { name }),
      }),
    !isLost &&
      action({
        operation: 'POST /admin/tenants/{tenantId}/move',
        path: { tenantId },
        role: 'operator',
        label: t('Move'),
        title: t('Move {name} to another shard', { name }),
        description: t('The tenant stays online during the move. To cancel a move, enter its current shard.'),
        fields: [{ name: 'shard', label: t('Shard'), type: 'number', isRequired: true }],
        success: t('Saved {name}.', { name }),
      }),
    tenant.status === 'active' &&
      action({
        operation: 'POST /admin/tenants/{tenantId}/suspend',
        path: { tenantId },
        role: 'operator',
        label: t('Suspend'),
        isDestructive: true,
        description: t('Nobody can sign in to {name}, and it sends no webhooks or emails.', { name }),
        success: t('Saved {name}.', { name }),
      }),
    tenant.status === 'suspended' &&
      action({
        operation: 'POST /admin/tenants/{tenantId}/reactivate',
        path: { tenantId },
        role: 'operator',
        label: t('Reactivate'),
        description: t('The sessions and keys of {name} work again, and it will not be erased.', { name }),
        success: t('Saved {name}.', { name }),
      }),
    !isLost && exportUsers(tenant),
    deleteTenant(tenant),
  );
}

/**
 * Downloads all pages of the export as one file, with one user on each line.
 * @param {ListedTenant} tenant
 */
function exportUsers({ id: tenantId, slug }) {
  const operation = 'POST /admin/tenants/{tenantId}/users/export';
  const path = { tenantId };
  return action({
    operation,
    path,
    role: 'operator',
    label: t('Export users'),
    description: [
      html`<b>${t('The file contains password hashes and authenticator secrets. Keep it secret.')}</b>`,
      ' ',
      t('You can import it into another tenant.'),
    ],
    body: () => ({}),
    async run() {
      const chunks = [];
      /** @type {string | undefined} */
      let cursor;
      do {
        const page = await send(request(operation, { path, body: { cursor } }));
        chunks.push(page.users.map((user) => `${JSON.stringify(user)}\n`).join(''));
        cursor = page.nextCursor ?? undefined;
      } while (cursor);
      return new Blob(chunks);
    },
    download: `users-${slug}-${today()}.ndjson`,
    success: t('Users exported.'),
  });
}

/**
 * Deletes a tenant with a waiting time, or erases one that is deleted or lost.
 * @param {ListedTenant} tenant
 */
function deleteTenant({ id: tenantId, name, users, status, purgeAt }) {
  const erasure = plural(
    users,
    'Permanently erases {count} user, and all organizations, keys and events.',
    'Permanently erases {count} users, and all organizations, keys and events.',
  );
  const deletion = t('Suspends the tenant, and erases it after a waiting time. Until then, you can reactivate it.');
  const loss = t(
    'This tenant’s data was lost, and the cluster recovery could not find it. Deleting it frees its ID and its slug.',
  );
  const isErased = Boolean(purgeAt) || status === 'lost';
  return action({
    operation: 'DELETE /admin/tenants/{tenantId}',
    path: { tenantId },
    query: { purge: isErased },
    role: 'operator',
    label: purgeAt ? t('Erase now') : t('Delete'),
    title: t('Delete tenant'),
    isDestructive: true,
    obstacle: tenantId === 'default' && !isErased ? t('The default tenant cannot be deleted.') : undefined,
    description: status === 'lost' ? loss : isErased ? erasure : deletion,
    confirmation: name,
    success: t('Deleted {name}.', { name }),
    next: isErased && tenantId === route.value.tenant ? () => tenantLink('default', 'tenants') : undefined,
  });
}
