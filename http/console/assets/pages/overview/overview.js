/** Overview: the checklist of a new tenant; later also its numbers, warnings and latest events. */

import { useState } from 'preact/hooks';

import { actionButton, barChart, Card, ExternalLink, Notice, Page, Pending, status } from '../../components/index.js';
import {
  allows,
  formatNumber,
  html,
  language,
  link,
  preference,
  request,
  session,
  setPreference,
  t,
  useQuery,
} from '../../lib/index.js';
import { connectApplication } from '../applications/connect.js';
import { eventTable } from '../audit/events.js';
import { failureNotices } from '../failures.js';

/** @typedef {Output<'GET /tenant/stats'>} Stats */

const DAYS = 30;
/** The `clientId` of the application in the sample data of a development server. */
const SAMPLE_CLIENT = 'sample';
const day = new Intl.DateTimeFormat(language, { month: 'short', day: 'numeric', timeZone: 'UTC' });

/** @param {PageProps} props */
export function Overview({ tenant }) {
  const stats = useQuery(request('GET /tenant/stats', { query: { days: DAYS } }));
  const failures = useQuery(request('GET /tenant/failures', {}));
  const hasUsers = Boolean(stats.data?.users);
  const events = useQuery(hasUsers ? request('POST /audit/events', { body: { limit: 6 } }) : undefined);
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
      ${failureNotices(failures.data?.failures, { hasLinks: true })}
      ${isHidden && tenant.mailServer === 'none' && missingMailServer()}
      ${stats.data && hasUsers && numbers(stats.data)}
      ${stats.data && !(isHidden && hasUsers) && html`<${Checklist} tenant=${tenant} stats=${stats.data} onHide=${hide} />`}
      ${hasUsers && html`<${Card} title=${t('Latest events')} actions=${all}>${eventTable(events, { cursor: false })}<//>`}
    <//>`;
}

/** Replaces a step of the checklist, once that is hidden. */
function missingMailServer() {
  const page = allows('operator') ? 'email/outbox' : 'email/delivery';
  const action = html`<a class="button plain small" href=${link(page)}>${t('Details')}</a>`;
  return html`<${Notice} tone="warn" action=${action}><p>${t('No mail server is configured. Users receive no emails.')}</p><//>`;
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

/** @typedef {{ title: string, text: Markup, isDone: boolean, button?: Markup }} Step */

/**
 * Returns the address of the hosted sign-in page. It ends at the account page: an SDK accepts only logins that it
 * has started.
 * @param {Tenant} tenant
 */
export function signInUrl({ publicUrl, id }) {
  return `${publicUrl}/ui/sign-in?tenant=${id}`;
}

/**
 * Returns what the developer has done so far, once it is known. The sample data of a development server does not count.
 * @param {Stats} stats
 */
function useProgress(stats) {
  const isDevServer = session.administrator?.devServer;
  // With users, the page has no request left for the link to the application.
  const needsClients = isDevServer || !stats.users;
  const clients = useQuery(needsClients ? request('GET /clients', { query: { limit: 100 } }) : undefined).data?.clients;
  const sample = isDevServer ? clients?.find(({ clientId }) => clientId === SAMPLE_CLIENT) : undefined;
  const own = clients?.find((client) => client !== sample);
  const sessions = useQuery(
    sample && request('POST /audit/events', { body: { eventType: 'session.created', limit: 1 } }),
  ).data?.events;
  if ((isDevServer && !clients) || (sample && !sessions)) return undefined;
  return {
    homeUrl: own?.homeUrl,
    hasApplication: sample ? Boolean(own) : stats.hasApplication,
    // The sample application is created after the sample logins.
    hasLogin: sample
      ? Boolean(sessions?.some(({ timestamp }) => timestamp > sample.createdAt))
      : stats.days.some((day) => day.logins + day.signUps > 0),
  };
}

/** @param {{ tenant: Tenant, stats: Stats, onHide: () => void }} props */
function Checklist({ tenant, stats, onHide }) {
  const found = useProgress(stats);
  if (!found) return null;
  const steps = [
    applicationStep(tenant, found.hasApplication),
    loginStep(found.homeUrl ?? signInUrl(tenant), found.hasLogin),
    mailStep(tenant),
    brandingStep(tenant),
  ];
  const done = steps.filter((step) => step.isDone).length;
  if (stats.users > 0 && done === steps.length) return null;

  const progress = t('{done} of {count} steps done', { done, count: steps.length });
  const actions = stats.users > 0 && html`<button class="ghost small" onClick=${onHide}>${t('Hide')}</button>`;
  return html`
    <${Card} title=${t('Get started')} description=${progress} actions=${actions}>
      <ol class="list checklist">
        ${steps.map(
          ({ title, text, isDone, button }) => html`
            <li class=${isDone ? 'complete' : null}>
              <div class="grow"><h3>${title}</h3><p class="hint">${text}</p></div>
              ${isDone ? status('good', t('Complete')) : button}
            </li>`,
        )}
      </ol>
    <//>`;
}

/** @type {(tenant: Tenant, hasApplication: boolean) => Step} */
function applicationStep(tenant, hasApplication) {
  return {
    title: t('Connect your application'),
    text: t('Choose your framework or product.'),
    isDone: hasApplication || tenant.settings.redirectUrls.length > 0,
    button: actionButton(connectApplication(tenant), 'primary'),
  };
}

/** @type {(url: string, isDone: boolean) => Step} */
function loginStep(url, isDone) {
  return {
    title: t('Sign in for the first time'),
    text: t('Start your application, and create an account. It then appears under Users.'),
    isDone,
    button: html`<${ExternalLink} href=${url} kind="plain small">${t('Try it')}<//>`,
  };
}

/** @type {(tenant: Tenant) => Step} */
function mailStep({ mailServer }) {
  const isDone = mailServer !== 'none';
  return {
    title: t('Send email'),
    text: isDone ? t('A mail server is configured.') : t('Until you set it up, emails stay in the outbox.'),
    isDone,
    button: html`<a class="button plain small" href=${link('email/delivery')}>${t('Set up SMTP')}</a>`,
  };
}

/** @type {(tenant: Tenant) => Step} */
function brandingStep({ settings: { mail, branding } }) {
  return {
    title: t('Add your brand'),
    text: t('Show your name, logo and colour on pages and in emails.'),
    isDone: Boolean(mail.brand || branding.logoUrl || branding.primaryColor),
    button: html`<a class="button plain small" href=${link('branding')}>${t('Customize')}</a>`,
  };
}
