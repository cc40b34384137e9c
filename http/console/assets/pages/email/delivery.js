/** Email delivery: the tenant's own mail server or webhook, and its test. */

import { actionButton, actionCard, Card, facts, FormCard, none, plainTable, time } from '../../components/index.js';
import { action, html, link, request, t, useQuery } from '../../lib/index.js';
import { failureNotices, useFailures } from '../failures.js';
import { saveSection } from '../settings/section.js';
import { testMail } from './outbox.js';

const NO_DELIVERY = { smtpUrl: null, webhookUrl: null, secret: null };

/** @type {import('../settings/section.js').Section} */
export const SENDER = {
  title: t('Sender'),
  fields: [{ name: 'settings.mail.from', label: t('Email sender'), isHalf: false }],
};

/** @param {PageProps} props */
export function Delivery({ tenant }) {
  const failures = useFailures('mail');
  const { webhookUrl } = tenant.settings.mail;
  const own = tenant.smtpServer ?? webhookUrl;
  const shared = tenant.mailServer === 'none' ? t('Not set') : t('The mail server of the cluster');
  const test = {
    ...testMail('POST /tenant/mail/test', 'admin'),
    obstacle: own ? undefined : t('Set up SMTP or a webhook first.'),
  };
  return html`
    ${failureNotices(failures)}
    <${Card} title=${t('Delivery')} actions=${actionButton(test, own ? 'primary' : 'plain')}>
      ${facts([[t('Mail server'), own || shared]])}
    <//>
    <${RecentFailures} />
    ${actionCard(t('Your own delivery'), [setUpSmtp(tenant), setUpWebhook(tenant), Boolean(own) && remove])}
    <${FormCard} action=${saveSection(tenant, SENDER)} />`;
}

function RecentFailures() {
  const { data } = useQuery(request('POST /audit/events', { body: { eventType: 'mail.failed', limit: 10 } }));
  if (!data?.events.length) return null;
  const all = html`<a class="button plain small" href=${link('audit', { type: 'mail.failed' })}>${t('View all')}</a>`;
  return html`
    <${Card} title=${t('Recent failures')} description=${t('Janua no longer retries these emails.')} actions=${all}>
      ${plainTable(data.events, [
        {
          label: t('Email address'),
          cell: ({ details: { email } }) => (typeof email === 'string' ? email : t('Deleted')),
        },
        { label: t('Type'), cell: ({ details }) => html`<code>${details.kind}</code>` },
        { label: t('Status'), cell: ({ details }) => (details.statusCode ? `SMTP ${details.statusCode}` : none()) },
        { label: t('Time'), cell: ({ timestamp }) => time(timestamp) },
      ])}
    <//>`;
}

/** @param {Tenant} tenant */
function setUpSmtp({ settings, smtpServer }) {
  const saved = smtpServer ? partsOf(smtpServer) : { tls: 'required', user: '' };
  return action({
    operation: 'PATCH /tenant',
    role: 'admin',
    label: smtpServer ? t('Change SMTP') : t('Set up SMTP'),
    submitLabel: t('Save'),
    description: t('Sends through your email provider. The password is stored encrypted and not shown again.'),
    initial: { settings, local: saved },
    fields: [
      { name: 'local.host', label: t('Host'), placeholder: 'smtp.example.com', isRequired: true },
      {
        name: 'local.tls',
        label: t('Encryption'),
        type: 'select',
        isHalf: true,
        choices: [
          { value: 'required', label: 'STARTTLS (587)' },
          { value: 'implicit', label: 'TLS (465)' },
          { value: 'none', label: `${t('None')} (25)` },
        ],
      },
      { name: 'local.port', label: t('Port'), type: 'number', placeholder: t('Automatic'), isHalf: true },
      { name: 'local.user', label: t('Username'), isHalf: true },
      { name: 'local.password', label: t('Password'), type: 'password', isHalf: true, isRequired: Boolean(saved.user) },
      { name: 'settings.mail.from', label: t('Email sender'), isRequired: true },
    ],
    body: ({ local, settings }) => ({
      settings: { mail: { ...NO_DELIVERY, ...settings?.mail, smtpUrl: smtpUrl(local) } },
    }),
    success: t('Saved {name}.', { name: 'SMTP' }),
  });
}

/** @param {string} smtpUrl */
function partsOf(smtpUrl) {
  // Browsers split only URLs of known schemes alike.
  const { hostname, port, username, searchParams } = new URL(smtpUrl.replace(/^\w+/, 'http'));
  const tls = smtpUrl.startsWith('smtps:') ? 'implicit' : searchParams.get('tls') === 'none' ? 'none' : 'required';
  return { host: hostname, port, user: decodeURIComponent(username), tls };
}

/** @param {Values} values */
function smtpUrl({ host = '', port, tls, user = '', password = '' }) {
  const login = user || password ? `${encodeURIComponent(user)}:${encodeURIComponent(password)}@` : '';
  const server = `${login}${host}${port ? `:${port}` : ''}`;
  return tls === 'implicit' ? `smtps://${server}` : `smtp://${server}?tls=${tls}`;
}

/** @param {Tenant} tenant */
function setUpWebhook({ settings }) {
  return action({
    operation: 'PATCH /tenant',
    role: 'admin',
    label: t('Set up webhook'),
    submitLabel: t('Save'),
    description: t('Your server receives each email as a signed request, and sends it.'),
    initial: { settings },
    fields: [
      { name: 'settings.mail.webhookUrl', label: 'URL', type: 'url', placeholder: 'https://', isRequired: true },
      {
        name: 'settings.mail.secret',
        label: t('Signing secret'),
        type: 'password',
        hint: html`<code>echo whsec_$(openssl rand -base64 32)</code>`,
        isRequired: !settings.mail.webhookUrl,
      },
    ],
    body: ({ settings }) => ({ settings: { mail: { ...settings?.mail, smtpUrl: null } } }),
    success: t('Saved {name}.', { name: 'webhook' }),
  });
}

const remove = action({
  operation: 'PATCH /tenant',
  role: 'admin',
  label: t('Restore defaults'),
  isDestructive: true,
  description: t('Returns to the mail server and the sender of the cluster.'),
  body: () => ({ settings: { mail: { ...NO_DELIVERY, from: null } } }),
  success: t('Defaults restored.'),
});
