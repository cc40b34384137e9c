/** The administrator's own passkeys, sessions and preferences. */

import { useId } from 'preact/hooks';

import { GuardedButton } from '../../components/action.js';
import { Card } from '../../components/layout.js';
import { passkeyColumns, sessionColumns } from '../../components/sessions.js';
import { table } from '../../components/table.js';
import { action } from '../../lib/actions.js';
import { request } from '../../lib/api.js';
import { deviceName } from '../../lib/format.js';
import { html } from '../../lib/html.js';
import { t } from '../../lib/i18n.js';
import { applyScheme, preference, setPreference } from '../../lib/preferences.js';
import { useQuery } from '../../lib/query.js';
import { returningLink } from '../../lib/session.js';

const LANGUAGES = { '': t('Automatic'), en: 'English', es: 'Español' };
const SCHEMES = { '': t('Automatic'), light: t('Light'), dark: t('Dark') };

const PASSKEY_COLUMNS = passkeyColumns(({ id, name }) =>
  action({
    operation: 'DELETE /admin/me/passkeys/{credentialId}',
    path: { credentialId: id },
    role: 'viewer',
    label: t('Remove'),
    title: t('Remove passkey'),
    isDestructive: true,
    description: t('You can no longer sign in with {name}.', { name }),
    success: t('Removed {name}.', { name }),
  }),
);

const SESSION_COLUMNS = sessionColumns(({ id, userAgent }) =>
  action({
    operation: 'DELETE /admin/me/sessions/{sessionId}',
    path: { sessionId: id },
    role: 'viewer',
    label: t('End session'),
    isDestructive: true,
    description: t('Signs out {device}.', { device: deviceName(userAgent) }),
    success: t('Session ended.'),
  }),
);

export function Account() {
  const passkeys = useQuery(request('GET /admin/me/passkeys', {}));
  const sessions = useQuery(request('GET /admin/me/sessions', {}));
  const add = html`
    <${GuardedButton}
      action=${{ role: 'viewer', label: t('Add passkey'), icon: 'plus' }}
      kind="primary"
      onClick=${() => location.assign(returningLink('passkey'))}
    />`;
  return html`
    <${Card} title=${t('Passkeys')} description=${t('A second passkey keeps you from being locked out.')} actions=${add}>
      ${table({
        query: passkeys,
        rows: passkeys.data?.passkeys,
        columns: PASSKEY_COLUMNS,
        empty: { icon: 'key', text: t('You have no passkey.') },
      })}
    <//>
    <${Card} title=${t('Sessions')}>
      ${table({
        query: sessions,
        rows: sessions.data?.sessions,
        columns: SESSION_COLUMNS,
        empty: { icon: 'monitor', text: t('You have no session.') },
      })}
    <//>
    <${Card} title=${t('Preferences')} description=${t('They apply to this browser.')}>
      <div class="fields">
        <${Preference} name="language" label=${t('Language')} choices=${LANGUAGES} apply=${() => location.reload()} />
        <${Preference} name="scheme" label=${t('Appearance')} choices=${SCHEMES} apply=${applyScheme} />
      </div>
    <//>`;
}

/** @param {{ name: 'language' | 'scheme', label: string, choices: Record<string, string>, apply: () => void }} props */
function Preference({ name, label, choices, apply }) {
  const id = useId();
  /** @param {{ currentTarget: HTMLSelectElement }} event */
  function select({ currentTarget }) {
    setPreference(name, currentTarget.value);
    apply();
  }
  return html`
    <div class="field half">
      <label for=${id}>${label}</label>
      <select id=${id} value=${preference(name)} onChange=${select}>
        ${Object.entries(choices).map(([value, label]) => html`<option value=${value}>${label}</option>`)}
      </select>
    </div>`;
}
