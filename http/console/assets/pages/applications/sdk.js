/** An application with an SDK: its callback, its secret key, and the code for each framework. */

import { actionButton, Card, CopyField, Secret, SelectFilter } from '../../components/index.js';
import { action, html, t } from '../../lib/index.js';
import { callbackOf, frameworkInstructions } from './connect.js';
import { FRAMEWORKS } from './frameworks.js';

const CHOICES = FRAMEWORKS.map(({ name }, index) => ({ value: index ? name : '', label: name }));

const PLACEHOLDERS = { secretKey: 'jsk_…', cookieSecret: '$(openssl rand -base64 32)' };

/** @param {import('./application.js').TabProps} props */
export function SdkSetup({ client, tenant, params }) {
  const { sdk } = client;
  const framework = FRAMEWORKS.find(({ name }) => name === params.framework) ?? FRAMEWORKS[0];
  const rotate = action({
    operation: 'POST /clients/{clientId}/rotate-secret',
    path: { clientId: client.id },
    role: 'admin',
    label: t('Rotate secret key'),
    icon: 'refresh',
    description: t('Creates a new secret. The current one stays valid for 24 hours.'),
    result: ({ secretKey }) => html`<${Secret} label=${t('Secret key')} value=${secretKey} />`,
  });
  const description = t('The secret key was shown once. If it is lost, rotate it.');
  const choice = html`<${SelectFilter} name="framework" label="Framework" choices=${CHOICES} />`;
  return html`
    <${Card} title=${t('Credentials')} description=${description} actions=${actionButton(rotate)}>
      <div class="stack">
        <${CopyField} label=${t('Callback URL')} value=${callbackOf(client)} />
        <${CopyField} label=${t('Client ID')} value=${client.clientId} hint=${t('Access tokens have it as “client_id”.')} />
      </div>
    <//>
    <${Card} title=${t('Code')} actions=${choice}>
      <div class="stack">${sdk && framework && frameworkInstructions(tenant, framework, sdk, PLACEHOLDERS)}</div>
    <//>`;
}
