/** The forms that create, change and delete an LDAP connection. */

import { actionCard, FormCard } from '../../components/index.js';
import { action, html, link, t } from '../../lib/index.js';

/** @typedef {Field<FieldOf<'POST /ldap-connections'>['name']>[]} Fields */

const BASE = 'dc=corp,dc=example';

/** @type {Record<string, { label: string, bindDn: string, users: string, groups: string }>} Names and example values. */
export const PRESETS = {
  activeDirectory: { label: 'Active Directory', bindDn: 'janua@corp.example', users: BASE, groups: `ou=Apps,${BASE}` },
  openLdap: { label: 'OpenLDAP', bindDn: `cn=janua,${BASE}`, users: `ou=people,${BASE}`, groups: `ou=groups,${BASE}` },
  freeIpa: {
    label: 'FreeIPA',
    bindDn: `uid=janua,cn=sysaccounts,cn=etc,${BASE}`,
    users: `cn=users,cn=accounts,${BASE}`,
    groups: `cn=groups,cn=accounts,${BASE}`,
  },
};

/** @type {(preset: string, isNew: boolean) => Fields} */
function serverFields(preset, isNew) {
  return [
    { name: 'name', label: t('Name'), isRequired: true },
    {
      name: 'urls',
      label: t('Server URLs'),
      type: 'lines',
      placeholder: 'ldaps://dc1.corp.example',
      hint: t('One per line. Janua uses the first one that answers.'),
      isRequired: true,
    },
    {
      name: 'caCertificate',
      label: t('CA certificate'),
      type: 'textarea',
      placeholder: '-----BEGIN CERTIFICATE-----',
      hint: t('Required if your own authority has issued the certificates of the servers.'),
    },
    {
      name: 'bindDn',
      label: t('Bind DN'),
      placeholder: PRESETS[preset]?.bindDn,
      hint: t('An account that may read users and groups.'),
      isRequired: true,
      isHalf: true,
    },
    {
      name: 'bindPassword',
      label: t('Bind password'),
      type: 'password',
      hint: !isNew && t('Enter it again if you change the URLs, the certificate or the bind DN.'),
      isRequired: isNew,
      isHalf: true,
    },
  ];
}

/** @type {(preset: string, isNew: boolean) => Fields} */
function entryFields(preset, isNew) {
  const placeholder = isNew ? t('Automatic') : '';
  return [
    {
      name: 'users.baseDn',
      label: t('Base DN of users'),
      placeholder: PRESETS[preset]?.users,
      isRequired: true,
      isHalf: true,
    },
    { name: 'users.filter', label: t('Filter of users'), placeholder, isRequired: !isNew, isHalf: true },
    {
      name: 'groups.baseDn',
      label: t('Base DN of groups'),
      placeholder: PRESETS[preset]?.groups,
      hint: t('Leave it empty to read no groups.'),
      isHalf: true,
    },
    {
      name: 'groups.filter',
      label: t('Filter of groups'),
      placeholder,
      isHalf: true,
      isShown: ({ groups }) => Boolean(groups.baseDn),
    },
    {
      name: 'local.emails',
      label: t('Can you trust the email addresses in the directory?'),
      type: 'radios',
      isRequired: true,
      choices: [
        {
          value: 'trusted',
          label: t('Yes, only administrators set them'),
          hint: t(
            'They count as verified. A directory user takes over any existing account with the same email address.',
          ),
        },
        {
          value: 'untrusted',
          label: t('No, users can edit their own'),
          hint: t('Users verify their address by email before they can open most applications.'),
        },
      ],
    },
  ];
}

/** @type {(values: Values) => Values} */
const withTrust = ({ local, ...values }) => ({ ...values, trustEmail: local && local.emails === 'trusted' });

/** @type {(name: 'id' | 'username' | 'email' | 'firstName' | 'lastName', label: string) => Fields[number]} */
const attribute = (name, label) => ({ name: `attributes.${name}`, label, isRequired: true, isHalf: true });

/** @type {Fields} */
const ATTRIBUTE_FIELDS = [
  attribute('username', t('Username')),
  attribute('email', t('Email address')),
  attribute('firstName', t('First name')),
  attribute('lastName', t('Last name')),
  {
    ...attribute('id', t('ID')),
    hint: t('If you change this, Janua treats every directory user as a different person.'),
  },
  {
    name: 'attributes.appMetadata',
    label: t('Application metadata'),
    type: 'json',
    hint: t('Maps each metadata key to the name of an LDAP attribute.'),
    isHalf: true,
  },
];

/** @type {Fields} */
const TIME_FIELDS = [
  { name: 'syncInterval', label: t('Time between runs'), type: 'seconds', isRequired: true, isHalf: true },
  {
    name: 'maxStaleness',
    label: t('Passkeys and sessions work during an outage for'),
    type: 'seconds',
    isRequired: true,
    isHalf: true,
  },
];

export const createConnection = action({
  operation: 'POST /ldap-connections',
  role: 'admin',
  label: t('Connect directory'),
  icon: 'plus',
  description: t('Your choice supplies the filters and attributes. You can change them later.'),
  body: (values) => values,
  variants: [
    {
      label: t('Directory'),
      actions: Object.entries(PRESETS).map(([preset, { label }]) =>
        action({
          operation: 'POST /ldap-connections',
          role: 'admin',
          label,
          submitLabel: t('Connect directory'),
          icon: 'server',
          description: t('Registration stays as it is. While it is open, anybody can create a local account.'),
          initial: { name: label, enabled: true },
          fields: [
            ...serverFields(preset, true),
            ...entryFields(preset, true),
            {
              name: 'enabled',
              label: t('Enable now'),
              type: 'checkbox',
              hint: t('The first run starts at once, and creates the accounts.'),
            },
          ],
          body: (values) => ({ ...withTrust(values), preset }),
          next: ({ id }) => link(`ldap/${id}`),
        }),
      ),
    },
  ],
});

/** @param {Api.LdapConnection} connection */
export function toggleConnection({ id: ldapId, enabled }) {
  return action({
    operation: 'PATCH /ldap-connections/{ldapId}',
    path: { ldapId },
    role: 'admin',
    label: enabled ? t('Disable') : t('Enable'),
    isDestructive: enabled,
    worksWhenManaged: enabled,
    description: enabled
      ? t('Blocks all users of the directory, and ends their sessions.')
      : t('The users of the directory can sign in.'),
    body: () => ({ enabled: !enabled }),
    success: t('Connection saved.'),
  });
}

/** @param {import('./connections.js').TabProps} props */
export function Settings({ connection }) {
  const { id: ldapId, name, preset } = connection;
  /** @type {(title: string, fields: Fields) => Markup} */
  const section = (title, fields) => {
    const save = action({
      operation: 'PATCH /ldap-connections/{ldapId}',
      path: { ldapId },
      role: 'admin',
      label: t('Save'),
      title,
      current: { ...connection, local: { emails: connection.trustEmail ? 'trusted' : 'untrusted' } },
      fields,
      body: ({ groups, ...values }) => ({
        ...withTrust(values),
        // The API would ignore a filter of `null`, but names an empty one as missing.
        groups: groups?.baseDn === null ? null : groups?.filter === null ? { ...groups, filter: '' } : groups,
      }),
      success: t('Connection saved.'),
    });
    return html`<${FormCard} action=${save} />`;
  };
  const remove = action({
    operation: 'DELETE /ldap-connections/{ldapId}',
    path: { ldapId },
    role: 'admin',
    label: t('Delete connection'),
    isDestructive: true,
    description: t('The accounts of the directory remain, but nobody can sign in to them.'),
    confirmation: name,
    success: t('Connection deleted.'),
    next: () => link('ldap'),
  });
  return [
    section(t('Servers'), serverFields(preset, false)),
    section(t('Users and groups'), entryFields(preset, false)),
    section(t('Attributes'), ATTRIBUTE_FIELDS),
    section(t('Synchronization'), TIME_FIELDS),
    actionCard(t('Danger zone'), [connection.enabled && toggleConnection(connection), remove]),
  ];
}
