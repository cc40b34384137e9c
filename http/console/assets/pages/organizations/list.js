/** Organizations: search and create. */

import { actionButton, Card, Page, PAGE_SIZE, SearchFilter, subject, table, time } from '../../components/index.js';
import { action, formatNumber, html, link, request, t, useQuery } from '../../lib/index.js';

/** @type {Column<Api.OrganizationSummary>[]} */
const COLUMNS = [
  {
    label: t('Organization'),
    cell: ({ id, name, slug, logo }) =>
      subject({ name, detail: slug, picture: logo, href: link(`organizations/${id}`) }),
  },
  { label: t('Members'), cell: (organization) => formatNumber(organization.memberCount) },
  { label: t('Plan'), cell: (organization) => organization.plan },
  { label: t('Created'), cell: (organization) => time(organization.createdAt) },
];

const createOrganization = action({
  operation: 'POST /organizations',
  role: 'admin',
  label: t('Create organization'),
  icon: 'plus',
  fields: [
    { name: 'name', label: t('Name'), isRequired: true },
    { name: 'slug', label: t('Slug'), hint: t('Optional. It follows from the name.') },
    {
      name: 'ownerId',
      label: t('User ID of the owner'),
      placeholder: 'usr_…',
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
