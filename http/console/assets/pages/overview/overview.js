/** Overview: the checklist of a new tenant; later also its numbers, warnings and latest events. */

import { useState } from 'preact/hooks';

import { barChart } from '../../components/chart.js';
import { Notice } from '../../components/display.js';
import { Card, ExternalLink, Page } from '../../components/layout.js';
import { Pending } from '../../components/states.js';
import { request } from '../../lib/api.js';
import { formatNumber } from '../../lib/format.js';
import { html } from '../../lib/html.js';
import { language, plural, t } from '../../lib/i18n.js';
import { preference, setPreference } from '../../lib/preferences.js';
import { useQuery } from '../../lib/query.js';
import { link } from '../../lib/router.js';
import { allows } from '../../lib/session.js';
import { eventTable } from '../audit/events.js';
import { Checklist, signInUrl } from './checklist.js';

/** @typedef {Output<'GET /tenant/stats'>} Stats */

const DAYS = 30;
const day = new Intl.DateTimeFormat(language, { month: 'short', day: 'numeric', timeZone: 'UTC' });

/** @param {PageProps} props */
export function Overview({ tenant }) {
  const stats = useQuery(request('GET /tenant/stats', { query: { days: DAYS } }));
  const events = useQuery(request('POST /audit/events', { body: { limit: 6 } }));
  const webhooks = useQuery(request('GET /webhooks', { query: { limit: 100 } }));
  const hasUsers = Boolean(stats.data?.users);
  const [isHidden, setHidden] = useState(preference(`checklist.${tenant.id}`) === 'hidden');

  function hide() {
    setPreference(`checklist.${tenant.id}`, 'hidden');
    setHidden(true);
  }

  const open = html`<${ExternalLink} href=${signInUrl(tenant)}>${t('Open sign-in page')}<//>`;
  const all = html`<a class="button plain small" href=${link('audit')}>${t('View all')}</a>`;
  return html`
    <${Page} title=${t('Overview')} lead=${t('The state of {name} at a glance.', { name: tenant.name })} actions=${open}>
      <${Pending} query=${stats} />
      ${warnings(tenant, isHidden, webhooks.data?.webhooks ?? [])}
      ${stats.data && hasUsers && numbers(stats.data)}
      ${stats.data && !(isHidden && hasUsers) && html`<${Checklist} tenant=${tenant} stats=${stats.data} onHide=${hide} />`}
      ${hasUsers && html`<${Card} title=${t('Latest events')} actions=${all}>${eventTable(events, { cursor: false })}<//>`}
    <//>`;
}

/**
 * @param {Tenant} tenant
 * @param {boolean} isChecklistHidden a missing mail server is a step of the checklist
 * @param {Api.Webhook[]} webhooks
 */
function warnings({ mailServer }, isChecklistHidden, webhooks) {
  const failing = webhooks.filter((webhook) => webhook.failingSince).length;
  const mail = allows('operator') && 'mail';
  /** @type {(text: string, page: string | false) => Markup} */
  const warning = (text, page) => {
    const action = page && html`<a class="button plain small" href=${link(page)}>${t('Details')}</a>`;
    return html`<${Notice} tone="warn" action=${action}><p>${text}</p><//>`;
  };
  return [
    mailServer === 'failing' && warning(t('The mail server fails. Users receive no mail.'), mail),
    mailServer === 'none' &&
      isChecklistHidden &&
      warning(t('No mail server is configured. Users receive no mail.'), mail),
    failing > 0 && warning(plural(failing, '{count} webhook is failing.', '{count} webhooks are failing.'), 'webhooks'),
  ];
}

/** @param {Stats} stats */
function numbers({ users, organizations, days }) {
  /** @type {(label: string, count: number, page: string) => Markup} */
  const total = (label, count, page) =>
    html`<a class="card metric" href=${link(page)}><h2>${label}</h2><p class="number">${formatNumber(count)}</p></a>`;

  /** @type {(label: string, counter: 'signUps' | 'logins' | 'failedLogins', color: number) => Markup} */
  const daily = (label, counter, color) => {
    const bars = days.map((counts) => ({ label: day.format(new Date(counts.date)), value: counts[counter] }));
    const sum = bars.reduce((sum, { value }) => sum + value, 0);
    return html`
      <section class="card metric">
        <h2>${label}</h2>
        <p class="number">${formatNumber(sum)} <span class="hint">${t('in {count} days', { count: DAYS })}</span></p>
        ${barChart(label, bars, color)}
      </section>`;
  };
  return html`
    <div class="metrics">
      <div class="totals">${total(t('Users'), users, 'users')}${total(t('Organizations'), organizations, 'organizations')}</div>
      ${daily(t('Sign-ups'), 'signUps', 0)}${daily(t('Logins'), 'logins', 1)}${daily(t('Failed logins'), 'failedLogins', 2)}
    </div>`;
}
