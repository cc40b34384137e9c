/** The rule that decides who may use an application, and its result for single users. */

import { useState } from 'preact/hooks';

import { Card, FormCard, person, status } from '../../components/index.js';
import { action, html, link, request, t, useDebounced, useQuery } from '../../lib/index.js';
import { failureNotices, useFailures } from '../failures.js';
import { AUDIENCE_FIELDS } from './audience.js';
import { SAML_SESSIONS } from './saml.js';
import { OfflineAccess } from './scope-groups.js';

/** @type {Record<string, string>} */
const REASONS = {
  everyone: t('Admitted like every user'),
  user: t('Admitted as a selected user'),
  group: t('Admitted by a group'),
  organization: t('Admitted by an organization'),
  not_allowed: t('Refused: not selected'),
  not_member: t('Refused: no member of its organization'),
  user_inactive: t('Refused: account not active'),
  email_not_verified: t('Refused: email address not verified'),
  mfa_required: t('Refused: second factor missing'),
  client_disabled: t('Refused: application disabled'),
};

/** @type {FieldOf<'PATCH /clients/{clientId}'>[]} */
const FIELDS = [
  ...AUDIENCE_FIELDS,
  {
    name: 'access.mfa',
    label: t('Second factor'),
    type: 'select',
    isHalf: true,
    choices: [
      { value: 'optional', label: t('Optional') },
      { value: 'required', label: t('Required') },
      { value: 'passkey', label: t('Passkey required') },
    ],
  },
  {
    name: 'access.allowedIpRanges',
    label: t('Allowed IP ranges'),
    type: 'lines',
    hint: t('One per line.'),
    isHalf: true,
  },
  {
    name: 'access.impersonation',
    label: t('Allow impersonation'),
    type: 'checkbox',
    hint: t('Only the claim “act” marks a token as impersonated. SAML assertions are not marked at all.'),
  },
];

/** @param {{ client: import('./list.js').Client }} props */
export function Access({ client }) {
  const { id: clientId, name, access: saved } = client;
  const failures = useFailures('application')?.filter((failure) => failure.id === clientId);
  // Nothing is selected without a rule, so that "Every user" is a change that can be saved.
  const withoutList = failures?.length ? undefined : 'all';
  const audience = saved.allow ? 'selected' : withoutList;
  const save = action({
    operation: 'PATCH /clients/{clientId}',
    path: { clientId },
    role: 'admin',
    label: t('Save'),
    title: t('Access rule'),
    description: client.saml
      ? SAML_SESSIONS
      : t('Saving revokes the tokens of everyone whose sign-in does not meet the rule.'),
    current: { access: saved, local: { audience } },
    fields: FIELDS,
    body({ local, access }) {
      // A list that is missing in `allow` would become empty.
      const allow = (local?.audience ?? audience) === 'all' ? null : { ...saved.allow, ...access?.allow };
      return { access: local || access?.allow ? { ...access, allow } : access };
    },
    success: t('Saved {name}.', { name }),
  });
  const hasTokens = !client.sdk && !client.saml && client.grantTypes.includes('refresh_token');
  return html`
    ${failureNotices(failures)}
    <${FormCard} action=${save} />
    <${Check} clientId=${clientId} />
    ${hasTokens && html`<${OfflineAccess} client=${client} />`}`;
}

/** @param {{ clientId: string }} props */
function Check({ clientId }) {
  const [text, setText] = useState('');
  const search = useDebounced(text.trim());
  const { data, error } = useQuery(search ? request('GET /users', { query: { search, limit: 5 } }) : undefined);
  const type = (/** @type {{ currentTarget: HTMLInputElement }} */ event) => setText(event.currentTarget.value);
  const title = t('Check a user');
  return html`
    <${Card} title=${title} description=${t('See whether the saved rule admits a user. This check ignores the allowed IP ranges.')}>
      <div class="stack">
        <input type="search" aria-label=${title} placeholder=${t('Search by email, name or ID')} value=${text} onInput=${type} />
        ${(error || data?.users.length === 0) && html`<p class="hint">${error?.message ?? t('Nothing found')}</p>`}
        ${data?.users.map((user) => html`<${Verdict} key=${user.id} clientId=${clientId} user=${user} />`)}
      </div>
    <//>`;
}

/** @param {{ clientId: string, user: Api.ManagedUser }} props */
function Verdict({ clientId, user }) {
  const { data, error } = useQuery(
    request('POST /clients/{clientId}/access/check', { path: { clientId }, body: { userId: user.id } }),
  );
  return html`
    <div class="actions" role="status">
      ${person(user, link(`users/${user.id}`))}<span class="grow" />
      ${data ? status(data.granted ? 'good' : 'bad', REASONS[data.reason] ?? data.reason) : error?.message}
    </div>`;
}
