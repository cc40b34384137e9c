/** The attributes of a SAML application, their presets, and the assertion for one user. */

import { actionButton } from '../../components/index.js';
import { action, html, t } from '../../lib/index.js';
import { Expressions, Preview } from './claims.js';

const OIDS = [
  ['uid', '0.9.2342.19200300.100.1.1', 'user.id'],
  ['mail', '0.9.2342.19200300.100.1.3', 'user.emailVerified ? user.email : null'],
  ['givenName', '2.5.4.42', 'user.firstName'],
  ['sn', '2.5.4.4', 'user.lastName'],
  ['isMemberOf', '1.3.6.1.4.1.5923.1.5.1.1', 'user.groups'],
].map(([friendlyName, id, value]) => ({ name: `urn:oid:${id}`, value, nameFormat: 'uri', friendlyName }));

const AWS = Object.entries({
  Role: "user.groups.filter(g, g.startsWith('aws-')).map(g, 'arn:aws:iam::ACCOUNT:role/' + g.substring(4) + ',arn:aws:iam::ACCOUNT:saml-provider/Janua')",
  RoleSessionName: 'user.emailVerified ? user.email : user.id',
}).map(([name, value]) => ({ name: `https://aws.amazon.com/SAML/Attributes/${name}`, value, nameFormat: 'uri' }));

const GOOGLE = { nameId: 'email', nameIdValue: null, attributes: [] };

/** @type {Record<string, [hint: string, saml: Values]>} */
const PRESETS = {
  Janua: ['id, email, firstName, lastName, groups', { attributes: null }],
  OIDs: [OIDS.map(({ friendlyName }) => friendlyName).join(', '), { attributes: OIDS }],
  AWS: [t('Untested. Then replace ACCOUNT in the attribute Role.'), { attributes: AWS }],
  'Google Workspace': [t('Untested. The NameID becomes the email address.'), GOOGLE],
};

const FORMATS = ['basic', 'uri', 'unspecified'].map((value) => ({ value, label: value }));

/** @type {Field[]} */
const FIELDS = [
  { name: 'nameFormat', label: 'NameFormat', type: 'select', choices: FORMATS, isHalf: true },
  { name: 'friendlyName', label: 'FriendlyName', isHalf: true },
];

/** @param {import('./application.js').TabProps} props */
export function SamlAttributes({ client: { id: clientId, saml } }) {
  const owner = /** @type {const} */ ({ operation: 'PATCH /clients/{clientId}', path: { clientId } });
  const choices = Object.entries(PRESETS).map(([value, [hint]]) => ({ value, label: value, hint }));
  const preset = action({
    ...owner,
    role: 'admin',
    label: t('Use preset'),
    fields: [{ name: 'local.preset', label: t('Replace all attributes'), type: 'radios', choices, isRequired: true }],
    body: ({ local }) => ({ saml: PRESETS[local?.preset]?.[1] }),
  });
  const card = { title: t('Attributes'), actions: actionButton(preset) };
  return html`
    <${Expressions} items=${saml?.attributes} path="saml.attributes" owner=${owner} fields=${FIELDS} initial=${{ nameFormat: 'basic' }} card=${card} addLabel=${t('Add attribute')} />
    <${Preview} clientId=${clientId} />`;
}
