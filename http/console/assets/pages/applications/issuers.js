/** The platforms whose workloads authenticate as applications. */

import { Card, Id, listFilter, rowActions, status, subject, table, useList } from '../../components/index.js';
import { action, html, request, t } from '../../lib/index.js';

const example = { issuer: 'https://token.actions.githubusercontent.com' };

/** @type {Field<'jwksUri' | 'jwks' | 'maxTtl' | 'enabled'>[]} */
const SETTINGS = [
  { name: 'jwksUri', label: t('JWKS URL'), type: 'url', hint: t('Only for an issuer without a discovery document.') },
  { name: 'jwks', label: t('Public keys'), type: 'json', hint: t('Only for an issuer that Janua cannot reach.') },
  { name: 'maxTtl', label: t('Maximum lifetime of its tokens'), type: 'seconds', isRequired: true },
  { name: 'enabled', label: t('Enabled'), type: 'checkbox' },
];

export const trustIssuer = action({
  operation: 'POST /trusted-issuers',
  role: 'admin',
  label: t('Trust an issuer'),
  icon: 'plus',
  description: t('Then add its workloads to an application, under Delegation.'),
  initial: { maxTtl: 3600, enabled: true },
  fields: [
    { name: 'issuer', label: t('Issuer'), type: 'url', placeholder: example.issuer, isRequired: true },
    ...SETTINGS,
  ],
  success: ({ issuer: name }) => t('Created {name}.', { name }),
});

/** @type {Column<Api.TrustedIssuer>[]} */
const COLUMNS = [
  {
    label: t('Issuer'),
    cell: ({ issuer, jwks, jwksUri }) =>
      subject({ icon: 'server', name: issuer, detail: jwks ? 'JWKS' : (jwksUri ?? t('Discovery document')) }),
  },
  {
    label: t('Status'),
    cell: ({ enabled }) => (enabled ? status('good', t('Enabled')) : status('neutral', t('Disabled'))),
  },
  { label: 'ID', cell: ({ id }) => html`<${Id} value=${id} />` },
  { label: t('Actions'), isActions: true, cell: issuerActions },
];

export function TrustedIssuers() {
  const list = useList('trustedIssuers', ['issuer'], (query) => request('GET /trusted-issuers', { query }));
  const text = t('Let Kubernetes pods and CI jobs authenticate without a secret.');
  return html`
    ${listFilter()}
    <${Card}>${table({ ...list, columns: COLUMNS, empty: { icon: 'server', text, action: trustIssuer, example } })}<//>`;
}

/** @param {Api.TrustedIssuer} current */
function issuerActions(current) {
  const name = current.issuer;
  const path = { issuerId: current.id };
  return rowActions(
    action({
      operation: 'PATCH /trusted-issuers/{issuerId}',
      path,
      role: 'admin',
      label: t('Edit'),
      submitLabel: t('Save'),
      title: name,
      current,
      fields: SETTINGS,
      success: t('Saved {name}.', { name }),
    }),
    action({
      operation: 'DELETE /trusted-issuers/{issuerId}',
      path,
      role: 'admin',
      label: t('Delete'),
      title: name,
      isDestructive: true,
      description: t('Removes its workloads, and revokes all tokens of their applications.'),
      success: t('Deleted {name}.', { name }),
    }),
  );
}
