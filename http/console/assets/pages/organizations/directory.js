/** The SCIM directory of an organization. */

import {
  actionButton,
  actionCard,
  Card,
  CopyField,
  facts,
  Id,
  loaded,
  none,
  Notice,
  PAGE_SIZE,
  Secret,
  status,
  subject,
  table,
  time,
} from '../../components/index.js';
import { action, formatNumber, html, request, t, useQuery } from '../../lib/index.js';

/** @param {import('./organizations.js').TabProps} props */
export function Directory({ organization, params }) {
  const path = { orgId: organization.id };
  const query = useQuery(request('GET /organizations/{orgId}/scim', { path }));
  const hasToken = Boolean(query.data?.tokenIssuedAt);

  const issueToken = action({
    operation: 'POST /organizations/{orgId}/scim/token',
    path,
    role: 'admin',
    label: t('Issue SCIM token'),
    description: t('The directory creates, changes and deactivates members with this token.'),
    initial: { gracePeriod: 3600 },
    fields: [
      { name: 'gracePeriod', label: t('Previous token stays valid for'), type: 'seconds', isShown: () => hasToken },
    ],
    result: ({ baseUrl, token }) =>
      html`<${CopyField} label=${t('SCIM URL')} value=${baseUrl} /><${Secret} label=${t('Token')} value=${token} />`,
  });
  const revokeToken = action({
    operation: 'DELETE /organizations/{orgId}/scim/token',
    path,
    role: 'admin',
    label: t('Revoke SCIM token'),
    isDestructive: true,
    description: t('The directory can no longer change members. Existing members remain.'),
    success: t('Token revoked.'),
  });

  const description = t('Entra ID, Okta and other directories keep the members up to date by SCIM.');
  return html`
    <${Card} title=${t('Directory sync')} description=${description} actions=${actionButton(issueToken, 'primary')}>
      ${loaded(
        query,
        ({ url, tokenIssuedAt, lastRequestAt, failure, users, groups }) => html`
          <div class="stack">
            ${failure && html`<${Notice} tone="bad"><p>${failure}</p><//>`}
            ${facts([
              [t('Status'), failure ? status('bad', t('Failing')) : directoryStatus(hasToken, Boolean(lastRequestAt))],
              [t('Token issued'), time(tokenIssuedAt)],
              [t('Last request'), time(lastRequestAt)],
              [t('Users'), formatNumber(users)],
              [t('Groups'), formatNumber(groups)],
            ])}
            <${CopyField} label=${t('SCIM URL')} value=${url} />
          </div>`,
      )}
    <//>
    <${DirectoryGroups} orgId=${organization.id} cursor=${params.cursor} />
    ${hasToken && actionCard(t('Danger zone'), [revokeToken])}`;
}

/** @type {Column<Values>[]} */
const GROUP_COLUMNS = [
  { label: t('Group'), cell: ({ displayName }) => subject({ icon: 'users', name: displayName }) },
  { label: t('External ID'), cell: ({ externalId }) => (externalId ? html`<${Id} value=${externalId} />` : none()) },
  { label: t('Changed'), cell: ({ meta }) => time(meta.lastModified) },
];

/** @param {{ orgId: string, cursor?: string }} props */
function DirectoryGroups({ orgId, cursor }) {
  const startIndex = Number(cursor) || 1;
  const page = { startIndex, count: PAGE_SIZE, excludedAttributes: 'members' };
  /** @type {Query<Values>} */
  const query = useQuery(request('GET /scim/v2/Groups', { organization: orgId, query: page }));
  const { Resources: rows, totalResults: totalCount } = query.data ?? {};
  const next = startIndex + PAGE_SIZE;
  const description = t('To give a group a role, open the tab “Role mapping”.');
  return html`
    <${Card} title=${t('Groups')} description=${description}>
      ${table({
        query: { ...query, data: rows && { totalCount, nextCursor: next <= totalCount ? String(next) : undefined } },
        rows,
        columns: GROUP_COLUMNS,
        empty: { icon: 'users', text: t('The directory has sent no groups.') },
      })}
    <//>`;
}

/**
 * @param {boolean} hasToken
 * @param {boolean} hasRequests
 */
function directoryStatus(hasToken, hasRequests) {
  if (!hasToken) return status('neutral', t('No token'));
  return hasRequests ? status('good', t('Connected')) : status('warn', t('Waiting for the directory'));
}
