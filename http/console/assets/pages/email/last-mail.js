/** The state of the last email to a person: sent, waiting or failed. */

import { Notice, Pending } from '../../components/index.js';
import { allows, html, link, t, useQuery } from '../../lib/index.js';
import { failureNotices, useFailures } from '../failures.js';

const POLL_MS = 1000;

/** @type {Record<Api.LastMail['status'], { tone: Tone, text: (email: string) => string }>} */
const STATES = {
  sent: { tone: 'good', text: (email) => t('Email sent to {email}.', { email }) },
  queued: { tone: 'neutral', text: (email) => t('The email to {email} is waiting to be sent.', { email }) },
  retrying: {
    tone: 'warn',
    text: (email) => t('The mail server has not accepted the email to {email} yet. Janua tries again.', { email }),
  },
  failed: { tone: 'bad', text: (email) => t('The email to {email} was not delivered.', { email }) },
  stored: {
    tone: 'warn',
    text: (email) => t('No mail server is configured, so the email to {email} is only in the outbox.', { email }),
  },
};

/**
 * @param {Api.LastMail} mail
 * @param {string} email
 */
export function mailNotice({ status, statusCode }, email) {
  const { tone, text } = STATES[status];
  const outbox = html`<a class="button plain small" href=${link('email/outbox')}>${t('Outbox')}</a>`;
  return html`
    <${Notice} tone=${tone} action=${status === 'stored' && allows('operator') && outbox}>
      <p>${text(email)}</p>
      ${statusCode && html`<p class="hint">${t('The mail server has answered with code {code}.', { code: String(statusCode) })}</p>`}
    <//>`;
}

function MailFailures() {
  return failureNotices(useFailures('mail'), { hasLinks: true });
}

/**
 * Follows an email that an action has just caused.
 * @param {{ email: string, request: ApiRequest, select: (data: Values) => Api.LastMail | undefined }} props
 */
export function MailProgress({ email, request, select }) {
  const query = useQuery(request, { pollMs: POLL_MS });
  const mail = query.data ? select(query.data) : undefined;
  if (!mail) return html`<${Pending} query=${query} />`;
  return html`${mailNotice(mail, email)}${mail.status === 'retrying' && html`<${MailFailures} />`}`;
}
