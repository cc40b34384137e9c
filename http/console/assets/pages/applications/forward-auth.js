/** An application behind a reverse proxy: its origin, its own headers, and the configuration of the proxy. */

import { Card, CodeBlock, CopyField, FormCard, SelectFilter } from '../../components/index.js';
import { action, html, t } from '../../lib/index.js';
import { PROXIES, STANDARD_HEADERS } from './proxies.js';

const CHOICES = PROXIES.map(({ label }, index) => ({ value: index ? label : '', label }));

/** @param {string} line */
function parseHeader(line) {
  const [name = '', ...expression] = line.split(':');
  return [name.trim(), expression.join(':').trim()];
}

/** @param {import('./application.js').TabProps} props */
export function ForwardAuth({ client, tenant, params }) {
  const origin = String(client.forwardAuth?.origin);
  const own = client.forwardAuth?.headers ?? {};
  const code = PROXIES.find(({ label }) => label === (params.proxy || 'Caddy'))?.configure({
    name: client.clientId.replaceAll('.', '-'),
    origin: new URL(origin),
    check: new URL(`${tenant.publicUrl}/tenants/${tenant.id}/forward-auth/${client.clientId}`),
    headers: [...STANDARD_HEADERS, ...Object.keys(own)],
  });
  const save = action({
    operation: 'PATCH /clients/{clientId}',
    path: { clientId: client.id },
    role: 'admin',
    label: t('Save'),
    title: t('Forward authentication'),
    description: t('After a change, copy the configuration to the proxy again.'),
    current: {
      forwardAuth: { origin, accessKeys: client.forwardAuth?.accessKeys },
      local: { headers: Object.entries(own).map((pair) => pair.join(': ')) },
    },
    fields: [
      { name: 'forwardAuth.origin', label: t('Application URL'), type: 'url', isRequired: true },
      {
        name: 'local.headers',
        label: t('Further headers'),
        type: 'lines',
        placeholder: "X-Role: 'admins' in user.groups ? 'admin' : 'user'",
        hint: t('One per line: a name that begins with X-, a colon and an expression.'),
      },
      { name: 'forwardAuth.accessKeys', label: t('Accept personal access keys from scripts'), type: 'checkbox' },
    ],
    body: ({ forwardAuth, local }) => ({
      forwardAuth: { ...forwardAuth, headers: local && Object.fromEntries(local.headers.map(parseHeader)) },
    }),
    success: t('Saved {name}.', { name: client.name }),
  });
  return html`
    <${Card}
      title=${t('Configuration of the proxy')}
      description=${t('Replace 127.0.0.1:8080 with your application, and make sure that only the proxy can reach it. If Janua is behind a proxy too, send the authentication check directly to a node.')}
      actions=${html`<${SelectFilter} name="proxy" label="Proxy" choices=${CHOICES} />`}
    >
      <div class="stack">
        <${CodeBlock} code=${code} />
        <${CopyField} label=${t('Link that signs out')} value="${origin}/.janua/logout" />
      </div>
    <//>
    <${FormCard} action=${save} />`;
}
