/** Audit log: filter, follow, verify and export. Operators also read the log of the console. */

import {
  actionButton,
  Card,
  CopyField,
  DateFilter,
  filterMatches,
  Icon,
  Notice,
  Page,
  SelectFilter,
  showFinder,
  tabs,
  useEventMatches,
  useOrganizationMatches,
  useUserMatches,
} from '../../components/index.js';
import {
  action,
  allows,
  capitalize,
  html,
  link,
  plural,
  request,
  route,
  setFilters,
  t,
  today,
  useQuery,
} from '../../lib/index.js';
import { saveSection } from '../settings/section.js';
import { FIXED_ACTORS, shortName } from './details.js';
import { CONSOLE_EVENTS, eventTable, TENANT_EVENTS } from './events.js';

/** @import { FinderProps, MatchGroup } from '../../components/overlays.js' */

const PAGE_SIZE = 50;
const LIVE_MS = 2000;
const FILTERS = ['type', 'user', 'email', 'actor', 'organization', 'from', 'to'];

/** @type {{ name: string, label: string, component: (props: Pick<PageProps, 'params'>) => Markup }[]} */
const TABS = [
  { name: 'tenant', label: t('This tenant'), component: Events },
  { name: 'console', label: t('Console and cluster'), component: (props) => html`<${Events} ...${props} isConsole />` },
];

/** @type {import('../settings/section.js').Section} */
const RETENTION = {
  title: t('Retention'),
  description: t('Older events are permanently deleted. Enter 0 to keep all events.'),
  fields: [
    {
      name: 'settings.auditRetentionDays',
      label: t('Keep events for'),
      type: 'number',
      unit: t('days'),
      isHalf: false,
    },
  ],
};

const verifyChain = action({
  operation: 'GET /audit/verify',
  role: 'viewer',
  label: t('Verify chain'),
  icon: 'shield',
  description: t('Computes the hash of every event again.'),
  isImmediate: true,
  result: ({ valid, checked, firstInvalid, head }) => html`
    <${Notice} tone=${valid ? 'good' : 'bad'}>
      ${
        valid
          ? plural(
              checked,
              'The chain is intact: {count} event verified.',
              'The chain is intact: {count} events verified.',
            )
          : t('The chain is broken at event {sequence}.', { sequence: String(firstInvalid) })
      }
    <//>
    <${CopyField} label=${t('Hash of the last event')} value=${head.hash} />`,
});

/** @param {PageProps} props */
export function AuditLog({ tenant, id: tab, params }) {
  const exportLog = action({
    operation: 'GET /audit/export',
    role: 'viewer',
    label: t('Export'),
    icon: 'download',
    description: t('Downloads all events with a signature. "janua audit verify" checks the file offline.'),
    download: `audit-${tenant.slug}-${today()}.ndjson`,
    success: t('Audit log exported.'),
  });
  const days = tab === 'console' ? 0 : tenant.settings.auditRetentionDays;
  const retention = { ...saveSection(tenant, RETENTION), label: RETENTION.title, submitLabel: t('Save') };
  const toggleLive = () => setFilters({ live: params.live ? '' : '1' });
  const actions = html`
    <button class="plain live" aria-pressed=${Boolean(params.live)} onClick=${toggleLive}>
      <${Icon} name="activity" />${t('Follow live')}
    </button>
    ${tab !== 'console' && [actionButton(retention), actionButton(verifyChain), actionButton(exportLog)]}`;
  return html`
    <${Page} title=${t('Audit log')} lead=${t('Every login and every change, in a chain that reveals tampering.')} actions=${actions}>
      ${days > 0 && html`<${Notice} tone="neutral">${t('Events are kept for {days} days. Use "Export" or a webhook to keep them longer.', { days })}<//>`}
      ${
        allows('operator')
          ? tabs(TABS, { selected: tab, href: (tab) => link(`audit/${tab}`), props: { params } })
          : html`<${Events} params=${params} />`
      }
    <//>`;
}

/** @param {Pick<PageProps, 'params'> & { isConsole?: boolean }} props */
function Events({ params, isConsole }) {
  const { type, user, email, actor, organization, from, to, cursor, live } = params;
  const body = {
    eventType: type,
    userId: user,
    email,
    actor,
    organizationId: organization,
    startDate: localTime(from, '00:00:00'),
    endDate: localTime(to, '23:59:59'),
    limit: PAGE_SIZE,
    cursor,
  };
  const operation = isConsole ? 'POST /admin/audit/events' : 'POST /audit/events';
  const query = useQuery(request(operation, { body }), { pollMs: live ? LIVE_MS : undefined });
  const names = query.data?.names ?? {};

  return html`
    <div class="filters">
      <${SelectFilter} name="type" label=${t('Type')} choices=${typeChoices(isConsole ? CONSOLE_EVENTS : TENANT_EVENTS)} />
      ${!isConsole && pickFilter('user', t('User'), names, (text) => [useUserMatches(text)])}
      ${!isConsole && pickFilter('email', t('Email address'), names, (text) => [useEventMatches(text)])}
      ${pickFilter('actor', t('Actor'), names, useActorMatches)}
      ${!isConsole && pickFilter('organization', t('Organization'), names, (text) => [useOrganizationMatches(text)])}
      <${DateFilter} name="from" label=${t('From')} />
      <${DateFilter} name="to" label=${t('To')} />
    </div>
    <${Card}>${eventTable(query, { filters: FILTERS })}<//>`;
}

/**
 * @param {string | undefined} date
 * @param {string} time
 */
function localTime(date, time) {
  const parsed = new Date(`${date}T${time}`);
  return date && !Number.isNaN(parsed.getTime()) ? parsed.toISOString() : undefined;
}

/** @type {Record<string, string>} The subjects of events, by the first part of their types. */
const SUBJECTS = {
  user: t('Users'),
  session: t('Sessions'),
  organization: t('Organizations'),
  role: t('Roles'),
  group: t('Groups'),
  permission: t('Permissions'),
  access_key: t('Access keys'),
  api_key: t('API keys'),
  hook: t('Hooks'),
  ldap: 'LDAP',
  mail: t('Email'),
  webhook: t('Webhooks'),
  client: t('Applications'),
  resource_server: t('APIs'),
  saml_certificate: t('SAML certificates'),
  trusted_issuer: t('Trusted issuers'),
  grant: t('Grants'),
  tenant: t('Tenant'),
  configuration: t('Configuration'),
  administrator: t('Administrators'),
  cluster: t('Cluster'),
  backup: t('Backups'),
};

/**
 * The name of a type is its sentence without the details.
 * @param {Record<string, string>} sentences
 * @returns {Choice[]}
 */
function typeChoices(sentences) {
  /** @type {Record<string, string>} */
  const general = { actor: t('somebody'), user: t('a user'), organization: t('an organization') };
  const nameOf = (/** @type {string} */ sentence) =>
    capitalize(sentence.replace(/: {fields}$/, '').replace(/{(\w+)}/g, (_, name) => general[name] ?? '…'));
  const choices = Object.entries(SUBJECTS).flatMap(([prefix, group]) => {
    const types = Object.entries(sentences).filter(([type]) => type.startsWith(`${prefix}.`));
    const all = { value: `${prefix}.*`, label: t('{name}: all events', { name: group }), group };
    return types.length > 0 ? [all, ...types.map(([value, text]) => ({ value, label: nameOf(text), group }))] : [];
  });
  const ofProduct = sentences === TENANT_EVENTS ? [{ value: 'app.*', label: t('Events of your product') }] : [];
  return [{ value: '', label: t('All types') }, ...ofProduct, ...choices];
}

/**
 * A filter whose value comes from a search.
 * @param {string} name
 * @param {string} label
 * @param {Record<string, string>} names
 * @param {FinderProps['useGroups']} useGroups
 */
function pickFilter(name, label, names, useGroups) {
  const id = route.value.params[name];
  if (!id) {
    const pick = () => showFinder({ title: label, useGroups, onPick: ({ id }) => setFilters({ [name]: id }) });
    return html`<button class="plain" aria-haspopup="dialog" onClick=${pick}>${label}<${Icon} name="chevronDown" /></button>`;
  }
  return html`
    <button class="plain applied" title=${t('Remove filter')} onClick=${() => setFilters({ [name]: '' })}>
      <span>${label}: ${shortName(id, names) ?? id}</span><${Icon} name="close" />
    </button>`;
}

/**
 * @param {string} text
 * @returns {MatchGroup[]}
 */
function useActorMatches(text) {
  const query = { limit: 100 };
  const administrators = useQuery(allows('admin') ? request('GET /admin/administrators', { query }) : undefined);
  const keys = useQuery(request('GET /api-keys', { query }));
  const people = administrators.data?.administrators.map(({ id, name, email }) => ({ id, name, detail: email }));
  const others = [...FIXED_ACTORS].map(([id, name]) => ({ id, name }));
  return [
    { label: t('Administrators'), icon: 'shield', query: administrators, matches: filterMatches(people, text) },
    { label: t('API keys'), icon: 'key', query: keys, matches: filterMatches(keys.data?.apiKeys, text) },
    { label: t('Others'), icon: 'terminal', matches: filterMatches(others, text) },
    useUserMatches(text || undefined),
  ];
}
