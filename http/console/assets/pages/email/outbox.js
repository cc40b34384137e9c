/** The state of the cluster's mail server, and the outbox that replaces a missing one. */

import {
  actionButton,
  Card,
  CodeBlock,
  ExternalLink,
  facts,
  loaded,
  none,
  Notice,
  PAGE_SIZE,
  status,
  subject,
  table,
  time,
} from '../../components/index.js';
import { action, fill, formatNumber, html, request, session, t, useQuery } from '../../lib/index.js';

/** @type {Column<Api.OutboxMail>[]} */
const COLUMNS = [
  { label: t('Email'), cell: (mail) => subject({ icon: 'mail', name: mail.subject, detail: mail.to }) },
  { label: t('Tenant'), cell: (mail) => html`<code>${mail.tenantId}</code>` },
  { label: t('Created'), cell: (mail) => time(mail.createdAt) },
  { label: t('Actions'), isActions: true, cell: ({ links: [first] }) => first && openLink(first, t('Open link')) },
];

/** @param {PageProps} props */
export function Outbox({ params: { cursor } }) {
  const server = useQuery(request('GET /admin/mail', {}));
  const outbox = useQuery(request('GET /admin/outbox', { query: { cursor, limit: PAGE_SIZE } }));
  const sendTest = testMail('POST /admin/mail/test', 'operator');
  return html`
    ${loaded(server, (state) => serverState(state, sendTest))}
    <${Card} title=${t('Outbox')} description=${t('Emails stay here while no mail server is configured.')}>
      ${table({
        query: outbox,
        rows: outbox.data?.mails,
        columns: COLUMNS,
        details: { id: (mail) => mail.id, content: renderedMail },
        empty: {
          icon: 'mail',
          text: t('The outbox is empty.'),
          action: sendTest,
          example: { to: 'ada@example.com' },
        },
      })}
    <//>`;
}

/**
 * @param {Output<'GET /admin/mail'>} server
 * @param {Action} sendTest
 */
function serverState({ host, from, waiting, failingSince, lastError }, sendTest) {
  const state = failingSince ? status('bad', t('Failing')) : status('good', t('Healthy'));
  const setting = html`<code>mail.smtp_url</code>`;
  const missing = fill(
    t('Tenants without their own email delivery send nothing until you set {setting} in the configuration.'),
    { setting },
  );
  const failing = fill(t('Deliveries began to fail {time}. Janua retries them.'), { time: time(failingSince) });
  return html`
    ${!host && html`<${Notice} tone="warn"><p>${missing}</p><//>`}
    ${failingSince && html`<${Notice} tone="bad"><p>${failing}</p><//>`}
    <${Card} title=${t('The mail server of the cluster')} actions=${actionButton(sendTest)}>
      ${facts([
        [t('Status'), host ? state : status('neutral', t('Not set'))],
        [t('Mail server'), host ?? none()],
        [t('Email sender'), from],
        [t('Waiting'), formatNumber(waiting)],
        [t('Last error'), lastError ?? none()],
      ])}
    <//>`;
}

/**
 * @param {string} url
 * @param {string} label
 */
function openLink(url, label) {
  return /^https?:\/\//.test(url) && html`<${ExternalLink} href=${url} kind="ghost small">${label}<//>`;
}

/** @param {Api.OutboxMail} mail */
function renderedMail({ id, tenantId, subject, text, links }) {
  // No preview reaches the tenant of the administrators.
  if (tenantId === 'console') return html`<${CodeBlock} code=${text} />`;
  const address = `preview?${new URLSearchParams({ page: 'outbox', id, tenant: tenantId })}`;
  return html`
    <iframe title=${subject} src=${address} sandbox="allow-same-origin" />
    <div class="actions">${links.length > 1 && links.map((url, index) => openLink(url, `${t('Open link')} ${index + 1}`))}</div>`;
}

/**
 * @param {'POST /admin/mail/test' | 'POST /tenant/mail/test'} operation
 * @param {AdminRole} role
 */
export function testMail(operation, role) {
  return action({
    operation,
    role,
    label: t('Send test email'),
    icon: 'send',
    initial: { to: session.administrator?.email },
    fields: [{ name: 'to', label: t('Email address'), type: 'email', isRequired: true }],
    result: ({ delivered, reply }) => html`
      <${Notice} tone=${delivered ? 'good' : 'bad'}>
        ${delivered ? t('The mail server has accepted the email.') : t('The email was not delivered.')}
      <//>
      <${CodeBlock} code=${reply} />`,
  });
}
