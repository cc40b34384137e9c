/** Domains and connections of an organization, and the link that sets them up. */

import {
  actionButton,
  Card,
  CopyField,
  facts,
  Id,
  Notice,
  rowActions,
  Secret,
  status,
  subject,
  table,
  time,
} from '../../components/index.js';
import { action, fill, html, request, t, useQuery } from '../../lib/index.js';
import { TRUST_MFA } from '../settings/policy.js';

/** @param {import('./organizations.js').TabProps} props */
export function SingleSignOn({ organization: { id: orgId }, tenant, params }) {
  const path = { orgId };
  const domains = useQuery(request('GET /organizations/{orgId}/domains', { path, query: { cursor: params.domains } }));
  const connections = useQuery(
    request('GET /organizations/{orgId}/connections', { path, query: { cursor: params.cursor } }),
  );
  const setupLink = createSetupLink(orgId);
  const add = addDomain(orgId);
  const fields = samlFields(tenant);
  const actions = [
    actionButton(addOidc(orgId)),
    actionButton(addSaml(orgId, fields)),
    actionButton(setupLink, 'primary'),
  ];

  const aboutDomains = t('The organization manages the accounts in its verified domains.');
  const description = t('A setup link lets the IT administrator of the organization connect its identity provider.');
  return html`
    ${connections.data?.connections.flatMap(({ warnings }) => warnings.filter(isFault)).map(faultNotice)}
    <${Card} title=${t('Connections')} description=${description} actions=${actions}>
      ${table({
        query: connections,
        rows: connections.data?.connections,
        columns: [
          {
            label: t('Identity provider'),
            cell: ({ issuer, idpEntityId, type }) =>
              subject({
                icon: 'link',
                name: issuer ?? idpEntityId ?? t('Not connected yet'),
                detail: type.toUpperCase(),
              }),
          },
          {
            label: t('Status'),
            cell: ({ enabled, warnings }) => {
              if (!enabled) return status('neutral', t('Disabled'));
              if (warnings.some(isFault)) return status('bad', t('Failing'));
              return warnings.length > 0 ? status('warn', t('Warning'), 'alert') : status('good', t('Enabled'));
            },
          },
          { label: t('Actions'), isActions: true, cell: (connection) => connectionActions(orgId, connection, fields) },
        ],
        details: { id: (connection) => connection.id, content: connectionDetails },
        empty: { icon: 'link', text: t('No identity provider is connected.'), action: setupLink },
      })}
    <//>
    <${Card} title=${t('Domains')} description=${aboutDomains} actions=${actionButton(add)}>
      ${table({
        query: domains,
        rows: domains.data?.domains,
        cursor: 'domains',
        columns: [
          { label: t('Domain'), cell: ({ domain }) => subject({ icon: 'globe', name: domain }) },
          {
            label: t('Status'),
            cell: ({ verified }) => (verified ? status('good', t('Verified')) : status('warn', t('Unverified'))),
          },
          { label: t('Colleagues can join'), cell: ({ autoJoin }) => (autoJoin ? t('Yes') : t('No')) },
          { label: t('Actions'), isActions: true, cell: (domain) => domainActions(orgId, domain) },
        ],
        details: { id: ({ domain }) => domain, content: dnsRecord },
        empty: {
          icon: 'globe',
          text: t('The organization has no domain.'),
          action: add,
          example: { domain: 'example.com' },
        },
      })}
    <//>`;
}

/** @param {Api.ConnectionWarning} warning */
const isFault = ({ code }) => code === 'connection_failing';

/** @param {Api.ConnectionWarning} warning */
function faultNotice({ message }) {
  return html`
    <${Notice} tone="bad">
      <p>${message}</p>
      <p class="hint">${t('Send a new setup link to the IT administrator, or ask an owner to send one. This warning disappears after the next successful sign-in.')}</p>
    <//>`;
}

/**
 * The message of a failed login. A stranger may have chosen the received value, so it is shortened and quoted.
 * @param {string} message
 */
export function failureText(message) {
  return message.replace(/, received (.*)/s, (_, value) => `, received "${value.replaceAll('"', "'").slice(0, 120)}"`);
}

/** @param {Api.Connection} connection */
function connectionDetails(connection) {
  const { id, type, warnings, lastFailure, certificates } = connection;
  return html`
    <div class="stack">
      ${warnings.map(({ message }) => html`<${Notice} tone="warn">${message}<//>`)}
      ${
        lastFailure &&
        html`
          <${Notice} tone="bad">
            <p>${t('Last error')}: <code>${lastFailure.reason}</code> · ${time(lastFailure.at)}</p>
            <p>${failureText(lastFailure.message)}</p>
          <//>`
      }
      <${Id} value=${id} />
      ${type === 'saml' ? serviceProvider(connection) : relyingParty(connection)}
      ${certificates.map(({ fingerprint, expiresAt }) =>
        facts([
          [t('Certificate expires'), time(expiresAt)],
          ['SHA-256', html`<${Id} value=${fingerprint} />`],
        ]),
      )}
    </div>`;
}

/** @param {Api.Connection} connection */
function serviceProvider({ spEntityId, acsUrl, spMetadataUrl }) {
  return html`
    <p>${t('Enter these values at the identity provider.')}</p>
    <${CopyField} label=${t('Entity ID')} value=${spEntityId} />
    <${CopyField} label=${t('ACS URL')} value=${acsUrl} />
    <${CopyField} label=${t('Metadata URL')} value=${spMetadataUrl} />`;
}

/** @param {Api.Connection} connection */
function relyingParty({ redirectUri }) {
  return html`<${CopyField} label=${t('Redirect URI')} value=${redirectUri} hint=${t('Register it at the identity provider.')} />`;
}

/** @typedef {Field<keyof Api.ConnectionRequest | `attributeMapping.${keyof Api.AttributeMapping}`>[]} Fields */

/** @type {Fields} */
const OIDC_FIELDS = [
  { name: 'issuer', label: t('Issuer'), type: 'url', hint: t('After a change, enter the client secret again.') },
  { name: 'clientId', label: t('Client ID'), isHalf: true },
  { name: 'clientSecret', label: t('Client secret'), type: 'password', isHalf: true },
  { name: 'groupsClaim', label: t('Groups claim'), placeholder: t('Automatic') },
  { name: 'trustedAudiences', label: t('Further audiences of ID tokens'), type: 'lines', hint: t('One per line.') },
];

/** @param {string} orgId */
function addOidc(orgId) {
  return action({
    operation: 'POST /organizations/{orgId}/connections',
    path: { orgId },
    role: 'admin',
    label: t('Add OIDC connection'),
    icon: 'plus',
    description: t('Without issuer and client ID, the connection stays disabled.'),
    fields: OIDC_FIELDS.map((field) => ({ ...field, hint: undefined })),
    body: (values) => ({ ...values, type: 'oidc', enabled: Boolean(values.issuer && values.clientId) }),
    result: relyingParty,
  });
}

/** @type {(tenant: Tenant) => Fields} */
function samlFields({ settings }) {
  /** @type {(name: keyof Api.AttributeMapping, label: string) => Fields[number]} */
  const attribute = (name, label) => ({
    name: `attributeMapping.${name}`,
    label: t('Attribute: {name}', { name: label }),
    placeholder: t('Automatic'),
    isHalf: true,
  });
  return [
    { name: 'metadataUrl', label: t('Metadata URL of the identity provider'), type: 'url' },
    {
      name: 'metadataXml',
      label: t('Or its metadata XML'),
      type: 'textarea',
      isShown: (values) => !values.metadataUrl,
    },
    attribute('email', t('Email address')),
    attribute('groups', t('Groups')),
    attribute('firstName', t('First name')),
    attribute('lastName', t('Last name')),
    {
      name: 'idpInitiatedRedirectUri',
      label: t('Redirect URL for IdP-initiated logins'),
      hint: t('These logins have no protection against CSRF.'),
      type: 'select',
      choices: ['', ...settings.redirectUrls].map((value) => ({ value, label: value || t('Disabled') })),
    },
    {
      name: 'spEntityId',
      label: t('Entity ID'),
      placeholder: t('Automatic'),
      hint: t('Change it only to keep the entity ID of a product that you are migrating from.'),
      isHalf: true,
    },
    {
      name: 'acsAlias',
      label: t('Former ACS URL'),
      type: 'url',
      hint: t('Your proxy must forward it to the ACS URL.'),
      isHalf: true,
    },
  ];
}

/**
 * @param {string} orgId
 * @param {Fields} fields
 */
function addSaml(orgId, fields) {
  return action({
    operation: 'POST /organizations/{orgId}/connections',
    path: { orgId },
    role: 'admin',
    label: t('Add SAML connection'),
    icon: 'plus',
    description: t('Without metadata, the connection stays disabled.'),
    fields,
    body: (values) => ({ ...values, type: 'saml', enabled: Boolean(values.metadataUrl || values.metadataXml) }),
    result: serviceProvider,
  });
}

/** @param {Api.Domain} domain */
function dnsRecord({ txtName, txtValue }) {
  return html`
    <div class="stack">
      <p>${t('Publish this TXT record, and then verify the domain.')}</p>
      <${CopyField} label=${t('Name')} value=${txtName} /><${CopyField} label=${t('Value')} value=${txtValue} />
    </div>`;
}

/** @param {string} orgId */
function createSetupLink(orgId) {
  return action({
    operation: 'POST /organizations/{orgId}/setup-links',
    path: { orgId },
    role: 'admin',
    label: t('Create setup link'),
    description: t('Whoever has the link can set up single sign-on and directory sync for this organization.'),
    fields: [
      { name: 'email', label: t('Email address'), type: 'email', hint: t('Optional. The link is also emailed to it.') },
    ],
    result: ({ url, expiresAt }) => html`
      <${Secret} label=${t('Setup link')} value=${url} />
      <p class="hint">${fill(t('The link expires {time}.'), { time: time(expiresAt) })}</p>`,
  });
}

/** @param {string} orgId */
function addDomain(orgId) {
  return action({
    operation: 'POST /organizations/{orgId}/domains',
    path: { orgId },
    role: 'admin',
    label: t('Add domain'),
    icon: 'plus',
    fields: [
      { name: 'domain', label: t('Domain'), placeholder: 'example.com', isRequired: true },
      {
        name: 'verified',
        label: t('Verify without a DNS record'),
        type: 'checkbox',
        hint: t('The organization can then sign in as every member with an address in this domain.'),
      },
    ],
    success: ({ domain }) => t('Added {name}.', { name: domain }),
    result: (domain) => !domain.verified && dnsRecord(domain),
  });
}

/**
 * @param {string} orgId
 * @param {Api.Domain} domain
 */
function domainActions(orgId, { domain, verified, autoJoin }) {
  return rowActions(
    !verified &&
      action({
        operation: 'POST /organizations/{orgId}/domains/{domain}/verify',
        path: { orgId, domain },
        role: 'admin',
        label: t('Verify'),
        description: t('Looks up the TXT record of {name}.', { name: domain }),
        isImmediate: true,
        success: t('Verified {name}.', { name: domain }),
      }),
    verified &&
      action({
        operation: 'PATCH /organizations/{orgId}/domains/{domain}',
        path: { orgId, domain },
        role: 'admin',
        label: t('Edit'),
        submitLabel: t('Save'),
        title: domain,
        current: { autoJoin },
        fields: [
          {
            name: 'autoJoin',
            label: t('Colleagues can join'),
            type: 'checkbox',
            hint: t('Each user with a verified address in this domain can join, and receives the default role.'),
          },
        ],
        body: (values) => ({ autoJoin: values.autoJoin ?? autoJoin }),
        success: t('Saved {name}.', { name: domain }),
      }),
    action({
      operation: 'DELETE /organizations/{orgId}/domains/{domain}',
      path: { orgId, domain },
      role: 'admin',
      label: t('Remove'),
      title: t('Remove domain'),
      isDestructive: true,
      description: t('Members with an address at {name} become guests and lose single sign-on.', { name: domain }),
      success: t('Removed {name}.', { name: domain }),
      alternative: ({ code, details }) => (code === 'domain_in_use' ? forceRemoval(orgId, domain, details) : undefined),
    }),
  );
}

/**
 * The removal of a domain that is in use.
 * @param {string} orgId
 * @param {string} domain
 * @param {{ field?: string, message?: string }[]} details
 */
function forceRemoval(orgId, domain, details) {
  const number = details.find(({ field }) => field === 'members')?.message ?? '0';
  const members = t('Members who still have an address at {name}: {number}.', { name: domain, number });
  const rule = t('The organization requires single sign-on. Its removed members could sign in again.');
  return action({
    operation: 'DELETE /organizations/{orgId}/domains/{domain}',
    path: { orgId, domain },
    query: { force: true },
    role: 'admin',
    label: t('Remove anyway'),
    title: t('Remove {name} anyway', { name: domain }),
    isDestructive: true,
    description: details.some(({ field }) => field === 'ssoRequired') ? `${members} ${rule}` : members,
    success: t('Removed {name}.', { name: domain }),
  });
}

/**
 * @param {string} orgId
 * @param {Api.Connection} connection
 * @param {Fields} fields
 */
function connectionActions(orgId, connection, fields) {
  const { id: connectionId, enabled } = connection;
  return rowActions(
    action({
      operation: 'PATCH /organizations/{orgId}/connections/{connectionId}',
      path: { orgId, connectionId },
      role: 'admin',
      label: t('Edit'),
      submitLabel: t('Save'),
      title: connection.idpEntityId ?? connection.issuer ?? connection.type.toUpperCase(),
      current: connection,
      fields: [
        ...(connection.type === 'saml' ? fields : OIDC_FIELDS),
        {
          name: 'jitProvisioning',
          label: t('Add new members at their first login'),
          type: 'checkbox',
          hint: t('Otherwise, only members and invited people can sign in.'),
        },
        { name: 'trustMfa', ...TRUST_MFA },
      ],
      body: (values) => ({
        ...values,
        // The API ignores `null` for these two.
        ...(values.issuer === null && { issuer: '' }),
        ...(values.clientId === null && { clientId: '' }),
        // The XML replaces the URL, and a mapping replaces the whole mapping.
        metadataUrl: values.metadataXml ? undefined : values.metadataUrl,
        attributeMapping: values.attributeMapping && { ...connection.attributeMapping, ...values.attributeMapping },
      }),
      success: t('Connection saved.'),
    }),
    action({
      operation: 'PATCH /organizations/{orgId}/connections/{connectionId}',
      path: { orgId, connectionId },
      role: 'admin',
      label: enabled ? t('Disable') : t('Enable'),
      description: enabled
        ? t('Members can no longer sign in with this connection.')
        : t('Members can sign in with this connection.'),
      body: () => ({ enabled: !enabled }),
      success: t('Connection saved.'),
    }),
    action({
      operation: 'DELETE /organizations/{orgId}/connections/{connectionId}',
      path: { orgId, connectionId },
      role: 'admin',
      label: t('Delete'),
      title: t('Delete connection'),
      isDestructive: true,
      description: t('Members can no longer sign in with this connection.'),
      success: t('Connection deleted.'),
    }),
  );
}
