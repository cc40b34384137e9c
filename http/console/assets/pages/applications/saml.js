/** SAML applications, and the tenant as their identity provider. */

import { actionButton, Card, CopyField, Id, Notice, rowActions, status, table, time } from '../../components/index.js';
import { action, html, link, request, t, useQuery } from '../../lib/index.js';
import { accessOf, AUDIENCE_FIELDS } from './audience.js';
import { RedirectPatterns } from './redirect-patterns.js';

export const SAML = { icon: /** @type {IconName} */ ('signIn'), label: t('SAML application') };

export const SAML_SESSIONS = t('Applies to new logins. Janua cannot end the sessions that the application keeps.');

const isShown = (/** @type {Values} */ values) => !values.saml.metadataXml;

const ENTITY_ID = /** @type {const} */ ({
  name: 'saml.entityId',
  label: t('Entity ID of the application'),
  isRequired: true,
});
const ACS_URLS = /** @type {const} */ ({
  name: 'saml.acsUrls',
  label: t('ACS URLs'),
  type: 'lines',
  hint: t('One per line.'),
});

/** @type {FieldOf<'POST /clients'>[]} */
const METADATA = [
  { name: 'saml.metadataXml', label: t('Metadata of the application (XML, optional)'), type: 'textarea' },
  { ...ENTITY_ID, isShown },
  { ...ACS_URLS, isRequired: true, isShown },
];

/**
 * The declarations in metadata that the saved application does not follow.
 * @param {Pick<import('./list.js').Client, 'saml'>} client
 */
function ignoredMetadata({ saml }) {
  const notes = saml?.ignoredMetadata;
  if (!notes?.length) return undefined;
  return html`
    <div class="stack">
      <p>${t('The application is saved, but Janua does not use these parts of its metadata.')}</p>
      ${notes.map((note) => html`<${Notice} tone="warn"><span lang="en">${note}</span><//>`)}
    </div>`;
}

const NAME_IDS = ['persistent', 'email', 'username', 'transient'].map((value) => ({ value, label: value }));

/** @type {FieldOf<'PATCH /clients/{clientId}'>[]} */
export const SAML_FIELDS = [
  ENTITY_ID,
  ACS_URLS,
  {
    name: 'saml.acsIndexes',
    label: t('ACS URLs by index'),
    type: 'json',
    placeholder: '{"1": "https://wiki.example.com/acs"}',
  },
  { name: 'saml.sloUrl', label: t('Logout URL'), type: 'url' },
  { name: 'saml.certificates', label: t('Signing certificates (PEM)'), type: 'pem' },
  { name: 'saml.requireSignedRequests', label: t('Require signed requests'), type: 'checkbox' },
  { name: 'saml.encryptionCertificate', label: t('Encryption certificate (PEM)'), type: 'textarea' },
  { name: 'saml.nameId', label: t('NameID format'), type: 'select', choices: NAME_IDS, isHalf: true },
  { name: 'saml.nameIdValue', label: t('CEL expression for the NameID'), placeholder: t('Automatic'), isHalf: true },
  { name: 'saml.strictNameIdFormat', label: t('Refuse requests for another NameID format'), type: 'checkbox' },
  {
    name: 'saml.sessionTtl',
    label: t('Maximum lifetime of its sessions'),
    type: 'seconds',
    hint: t('24 hours by default.'),
    isHalf: true,
  },
  { name: 'saml.mfaContext', label: t('Authentication context for a second factor'), isHalf: true },
  { name: 'saml.defaultRelayState', label: t('RelayState of the start URL'), isHalf: true },
  { name: 'saml.startName', label: t('Name in a second start URL'), placeholder: 'aws', isHalf: true },
];

/** @param {string} issuer */
export function connectSaml(issuer) {
  const hint = t('If the application needs the certificate first, see Applications → SAML.');
  const before = () =>
    html`<${CopyField} label=${t('Metadata URL of the identity provider')} value="${issuer}/saml/metadata" hint=${hint} />`;
  return action({
    ...SAML,
    operation: 'POST /clients',
    role: 'admin',
    submitLabel: t('Connect'),
    description: t('Janua signs your users in to an application that supports SAML 2.0.'),
    fields: [{ name: 'name', label: t('Name'), isRequired: true, before }, ...METADATA, ...AUDIENCE_FIELDS],
    body: (values) => ({ name: values.name, saml: values.saml, access: accessOf(values) }),
    result: ignoredMetadata,
    next: ({ id }) => link(`applications/${id}`),
  });
}

/** @param {{ issuer: string, certificate?: string | null }} props */
function ProviderValues({ issuer, certificate }) {
  return html`
    <${Card} title=${t('Identity provider')} description=${t('Enter the metadata URL in the application, or else the other values.')}>
      <div class="stack">
        <${CopyField} label=${t('Metadata URL')} value="${issuer}/saml/metadata" />
        <${CopyField} label=${t('Entity ID')} value=${issuer} />
        <${CopyField} label=${t('Login and logout URL')} value="${issuer}/saml" />
        ${certificate && html`<${CopyField} label=${t('Certificate')} value=${certificate} />`}
      </div>
    <//>`;
}

/** @param {import('./application.js').TabProps} props */
export function SamlSetup({ client }) {
  const { id: clientId, name, saml } = client;
  const update = action({
    operation: 'PATCH /clients/{clientId}',
    path: { clientId },
    role: 'admin',
    label: t('Update from metadata'),
    submitLabel: t('Save'),
    fields: [
      { name: 'saml.metadataXml', label: t('Metadata of the application (XML)'), type: 'textarea', isRequired: true },
    ],
    result: ignoredMetadata,
    success: t('Saved {name}.', { name }),
  });
  const description = t('New metadata replaces its URLs and signing certificates, and adds required attributes.');
  return html`
    <${RedirectPatterns} client=${client} />
    <${ProviderValues} issuer=${saml?.idpEntityId} certificate=${saml?.idpCertificate} />
    <${Card} title=${t('Login that begins at Janua')}><${CopyField} label=${t('Start URL')} value=${saml?.startUrl} /><//>
    <${Card} title=${t('Application')} description=${description} actions=${actionButton(update)}>
      <${CopyField} label=${t('Entity ID of the application')} value=${saml?.entityId} />
    <//>`;
}

const addCertificate = action({
  operation: 'POST /tenant/saml/certificates',
  role: 'admin',
  label: t('Add certificate'),
  description: t('Leave both fields empty to generate one.'),
  fields: [
    { name: 'certificate', label: `${t('Certificate')} (PEM)`, type: 'textarea' },
    { name: 'privateKey', label: `${t('Private key')} (PEM)`, type: 'textarea', isSecret: true },
  ],
});

/** @param {string} certificateId */
function certificateActions(certificateId) {
  const shared = /** @type {const} */ ({ path: { certificateId }, role: 'admin' });
  return rowActions(
    action({
      ...shared,
      operation: 'POST /tenant/saml/certificates/{certificateId}/activate',
      label: t('Activate'),
      description: t('Logins fail at every application that does not have this certificate yet.'),
    }),
    action({
      ...shared,
      operation: 'DELETE /tenant/saml/certificates/{certificateId}',
      label: t('Delete'),
      isDestructive: true,
      description: t('Removes the certificate from the metadata, and deletes its private key.'),
    }),
  );
}

/** @param {{ issuer: string }} props */
export function SamlProvider({ issuer }) {
  const query = useQuery(request('GET /tenant/saml/certificates', {}));
  const rows = query.data?.certificates;
  const description = t('Give a new certificate to every application before you activate it.');
  return html`
    <${Card} title=${t('Certificates')} description=${description} actions=${actionButton(addCertificate)}>
      ${table({
        query,
        rows,
        columns: [
          { label: 'ID', cell: ({ id }) => html`<${Id} value=${id} />` },
          { label: t('Status'), cell: ({ active }) => (active ? status('good', t('Active')) : t('Inactive')) },
          { label: t('Expires'), cell: ({ expiresAt }) => time(expiresAt) },
          { label: t('Actions'), isActions: true, cell: ({ id, active }) => !active && certificateActions(id) },
        ],
        details: { id: ({ id }) => id, content: (row) => html`<${CopyField} label="PEM" value=${row.certificate} />` },
        empty: { icon: 'key', text: t('Add a certificate now, or let the first SAML application create one.') },
      })}
    <//>
    <${ProviderValues} issuer=${issuer} certificate=${rows?.find(({ active }) => active)?.certificate} />`;
}
