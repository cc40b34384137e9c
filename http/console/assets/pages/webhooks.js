/** Webhooks: the endpoints with their health, and the deliveries and settings of one endpoint. */

import {
  actionButton,
  actionCard,
  Card,
  CodeBlock,
  facts,
  FormCard,
  Id,
  Json,
  listFilter,
  loaded,
  none,
  Notice,
  Page,
  PAGE_SIZE,
  rowActions,
  Secret,
  status,
  subject,
  table,
  tabs,
  tags,
  time,
  useList,
} from '../components/index.js';
import { action, fill, formatNumber, html, link, request, t, useQuery } from '../lib/index.js';
import { failureNotices, useFailures } from './failures.js';

/** Deliveries happen in the background, so the page of a webhook follows them. */
const DELIVERY_POLL_MS = 3000;

/** @type {Column<Api.Webhook>[]} */
const COLUMNS = [
  {
    label: t('Endpoint'),
    cell: ({ id, url, description }) =>
      subject({ icon: 'send', name: description || url, detail: description && url, href: link(`webhooks/${id}`) }),
  },
  { label: t('Health'), cell: webhookHealth },
  { label: t('Events'), cell: ({ events }) => tags(events.includes('*') ? [t('All events')] : events, 2) },
  { label: t('Backlog'), cell: (webhook) => formatNumber(webhook.backlog) },
  { label: t('Last success'), cell: (webhook) => time(webhook.lastSuccessAt) },
];

export function Webhooks() {
  const list = useList('webhooks', ['url', 'description', 'id', 'events'], (query) =>
    request('GET /webhooks', { query }),
  );
  const create = action({
    operation: 'POST /webhooks',
    role: 'admin',
    label: t('Create webhook'),
    icon: 'plus',
    initial: { ordering: 'window' },
    fields: useWebhookFields(),
    result: showSecret,
    next: ({ id }) => link(`webhooks/${id}`),
  });
  const example = { url: 'https://example.com/webhooks', events: ['user.*'] };
  const lead = t('Signed requests that tell your servers about events.');
  return html`
    <${Page} title=${t('Webhooks')} lead=${lead} actions=${actionButton(create, 'primary')}>
      ${listFilter()}
      <${Card}>
        ${table({
          ...list,
          columns: COLUMNS,
          empty: { icon: 'send', text: t('No endpoint receives events yet.'), action: create, example },
        })}
      <//>
    <//>`;
}

/** @param {Api.Webhook} webhook */
function webhookHealth({ active, failingSince, lastSuccessAt }) {
  if (!active) return status('neutral', t('Disabled'), 'ban');
  if (failingSince) return status('bad', t('Failing'));
  return lastSuccessAt ? status('good', t('Healthy')) : status('neutral', t('No deliveries yet'), 'clock');
}

/** @param {Api.CreatedWebhook} webhook */
function showSecret({ secret }) {
  return html`<${Secret} label=${t('Signing secret')} value=${secret} />`;
}

/** @returns {Field<'url' | 'description' | 'ordering' | 'events'>[]} */
function useWebhookFields() {
  const types = useQuery(request('GET /webhooks/event-types', {})).data?.eventTypes ?? [];
  const patterns = [...new Set(types.map(({ type }) => type.replace(/\..*/, '.*')))].sort();
  const choices = [
    { value: '*', label: t('All events') },
    { value: 'app.*', label: 'app.*', hint: t('Events of your product') },
    ...patterns.map((value) => ({ value, label: value })),
    ...types
      .map(({ type, description }) => ({ value: type, label: type, hint: description }))
      .sort((first, second) => first.value.localeCompare(second.value)),
  ];
  return [
    {
      name: 'url',
      label: t('Endpoint URL'),
      type: 'url',
      placeholder: 'https://example.com/webhooks',
      isRequired: true,
    },
    { name: 'description', label: t('Description'), isHalf: true },
    {
      name: 'ordering',
      label: t('After a failure, later events'),
      type: 'select',
      isHalf: true,
      choices: [
        { value: 'window', label: t('wait up to an hour') },
        { value: 'strict', label: t('wait for the last retry') },
        { value: 'none', label: t('do not wait') },
      ],
    },
    { name: 'events', label: t('Events'), type: 'checks', choices },
  ];
}

/** @typedef {{ webhook: Api.Webhook, params: PageProps['params'] }} TabProps */

const TABS = [
  { name: 'deliveries', label: t('Deliveries'), component: Deliveries },
  { name: 'settings', label: t('Settings'), component: Settings },
];

/** @param {PageProps} props */
export function Webhook({ id, tab, params }) {
  const query = useQuery(request('GET /webhooks/{webhookId}', { path: { webhookId: id } }), {
    pollMs: DELIVERY_POLL_MS,
  });
  const href = (/** @type {string} */ tab) => link(`webhooks/${id}/${tab}`);
  const failures = useFailures('webhook', { pollMs: DELIVERY_POLL_MS })?.filter((failure) => failure.id === id);
  return html`
    <${Page}
      title=${query.data?.description || t('Webhook')}
      lead=${query.data && html`<${Id} value=${query.data.url} />`}
      parent=${{ href: link('webhooks'), label: t('Webhooks') }}
      actions=${query.data && [actionButton(replay(id)), actionButton(sendTest(id))]}
    >
      ${failureNotices(failures)}
      ${loaded(query, (webhook) => [summary(webhook), tabs(TABS, { selected: tab, href, props: { webhook, params } })])}
    <//>`;
}

/** @param {Api.Webhook} webhook */
function summary(webhook) {
  const { id, active, failingSince, backlog, lastSuccessAt } = webhook;
  const failing =
    failingSince && fill(t('Deliveries began to fail {time}. Janua retries them.'), { time: time(failingSince) });
  const enable = actionButton(setActive(id, true), 'plain small');
  return html`
    ${
      active
        ? failing && html`<${Notice} tone="bad"><p>${failing}</p><//>`
        : html`<${Notice} tone="warn" action=${enable}><p>${t('This webhook is disabled and receives no events.')}</p><//>`
    }
    <${Card}>
      ${facts([
        [t('Health'), webhookHealth(webhook)],
        [t('Backlog'), formatNumber(backlog)],
        [t('Last success'), time(lastSuccessAt)],
        [t('Headers'), webhook.headerNames ? tags(webhook.headerNames) : none()],
        [t('ID'), html`<${Id} value=${id} />`],
      ])}
    <//>`;
}

/**
 * @param {string} webhookId
 * @param {boolean} active
 */
function setActive(webhookId, active) {
  return action({
    operation: 'PATCH /webhooks/{webhookId}',
    path: { webhookId },
    role: 'admin',
    label: active ? t('Enable') : t('Disable'),
    isDestructive: !active,
    worksWhenManaged: !active,
    description: active
      ? t('Deliveries continue where they stopped.')
      : t('Stops all deliveries. Events wait until you enable the webhook.'),
    body: () => ({ active }),
    success: t('Webhook saved.'),
  });
}

/** @param {TabProps} props */
function Settings({ webhook }) {
  const path = { webhookId: webhook.id };
  const save = action({
    operation: 'PATCH /webhooks/{webhookId}',
    path,
    role: 'admin',
    label: t('Save'),
    title: t('Endpoint'),
    current: webhook,
    question: ({ url }) =>
      url === webhook.url || !webhook.headerNames
        ? undefined
        : t('Another URL removes these headers, which may be credentials: {names}. Continue?', {
            names: webhook.headerNames.join(', '),
          }),
    fields: useWebhookFields(),
    success: t('Webhook saved.'),
  });
  const rotate = action({
    operation: 'POST /webhooks/{webhookId}/rotate-secret',
    path,
    role: 'admin',
    label: t('Rotate secret'),
    description: t('Creates a new secret. The current one stays valid for 24 hours.'),
    result: showSecret,
  });
  const remove = action({
    operation: 'DELETE /webhooks/{webhookId}',
    path,
    role: 'admin',
    label: t('Delete webhook'),
    isDestructive: true,
    description: t('Deletes the endpoint and its list of deliveries.'),
    success: t('Webhook deleted.'),
    next: () => link('webhooks'),
  });
  return html`
    <${FormCard} action=${save} />
    ${actionCard(t('Signing secret'), [rotate])}
    ${actionCard(t('Danger zone'), [webhook.active && setActive(webhook.id, false), remove])}`;
}

const STATUSES = {
  delivered: () => status('good', t('Delivered')),
  retrying: () => status('warn', t('Retrying')),
  dead: () => status('bad', t('Failed')),
};

/** @param {TabProps} props */
function Deliveries({ webhook: { id: webhookId }, params: { cursor } }) {
  const query = useQuery(
    request('GET /webhooks/{webhookId}/deliveries', { path: { webhookId }, query: { cursor, limit: PAGE_SIZE } }),
    { pollMs: DELIVERY_POLL_MS },
  );
  return html`
    <${Card}>
      ${table({
        query,
        rows: query.data?.deliveries,
        columns: [
          { label: t('Event'), cell: (delivery) => html`<code>${delivery.eventType}</code>` },
          { label: t('Status'), cell: (delivery) => STATUSES[delivery.status]() },
          { label: t('Response'), cell: ({ response }) => response?.status ?? none() },
          { label: t('Attempts'), cell: (delivery) => delivery.attempts },
          { label: t('Last attempt'), cell: (delivery) => time(delivery.attemptedAt) },
          { label: t('Next attempt'), cell: (delivery) => time(delivery.nextAttemptAt, '—') },
          { label: t('Actions'), isActions: true, cell: (delivery) => rowActions(redeliver(webhookId, delivery)) },
        ],
        details: {
          id: (delivery) => delivery.id,
          content: (delivery) => html`<div class="columns">${exchange(delivery)}</div>`,
        },
        empty: { icon: 'send', text: t('Nothing has been delivered yet.'), action: sendTest(webhookId) },
      })}
    <//>`;
}

/** @param {Api.Delivery} delivery */
function exchange({ request, response, error, duration }) {
  return html`
    <div class="ways">
      <p><span class="name">${t('Request')}</span> <span class="hint">POST ${request.url}</span></p>
      <${Json} value=${request.body} />
    </div>
    <div class="ways">
      <p><span class="name">${t('Response')}</span> <span class="hint">${response && `${response.status} · `}${duration} ms</span></p>
      ${error && html`<p class="fault">${error}</p>`}
      ${response?.body && html`<${CodeBlock} code=${response.body} />`}
    </div>`;
}

/** @param {string} webhookId */
function sendTest(webhookId) {
  return action({
    operation: 'POST /webhooks/{webhookId}/test',
    path: { webhookId },
    role: 'admin',
    label: t('Send test event'),
    icon: 'send',
    isImmediate: true,
    result: (delivery) => html`<div>${STATUSES[delivery.status]()}</div>${exchange(delivery)}`,
  });
}

/** @param {string} webhookId */
function replay(webhookId) {
  // The field has whole minutes, so the end lies in the next one.
  const to = Date.now() + 60_000;
  return action({
    operation: 'POST /webhooks/{webhookId}/replay',
    path: { webhookId },
    role: 'admin',
    label: t('Replay'),
    icon: 'refresh',
    description: t('Sends the events of a time span again.'),
    initial: { from: to - 86_400_000, to },
    fields: [
      { name: 'from', label: t('From'), type: 'time', isRequired: true, isHalf: true },
      { name: 'to', label: t('To'), type: 'time', isRequired: true, isHalf: true },
    ],
    success: t('Replay started.'),
  });
}

/**
 * @param {string} webhookId
 * @param {Api.Delivery} delivery
 */
function redeliver(webhookId, { id: deliveryId, eventType }) {
  return action({
    operation: 'POST /webhooks/{webhookId}/deliveries/{deliveryId}/redeliver',
    path: { webhookId, deliveryId },
    role: 'admin',
    label: t('Redeliver'),
    description: t('Sends {name} again, with the same event ID.', { name: eventType }),
    success: t('The delivery is queued.'),
  });
}
