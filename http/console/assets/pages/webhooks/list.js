/** Webhooks: the endpoints with their health. */

import {
  actionButton,
  Card,
  Page,
  PAGE_SIZE,
  Secret,
  status,
  subject,
  table,
  tags,
  time,
} from '../../components/index.js';
import { action, formatNumber, html, link, request, t, useQuery } from '../../lib/index.js';

/** @type {Column<Api.Webhook>[]} */
const COLUMNS = [
  {
    label: t('Endpoint'),
    cell: ({ id, url, description }) =>
      subject({ icon: 'send', name: url, detail: description, href: link(`webhooks/${id}`) }),
  },
  { label: t('Health'), cell: webhookHealth },
  { label: t('Events'), cell: ({ events }) => tags(events.includes('*') ? [t('All events')] : events, 2) },
  { label: t('Backlog'), cell: (webhook) => formatNumber(webhook.backlog) },
  { label: t('Last success'), cell: (webhook) => time(webhook.lastSuccessAt) },
];

/** @param {PageProps} props */
export function Webhooks({ params: { cursor } }) {
  const query = useQuery(request('GET /webhooks', { query: { cursor, limit: PAGE_SIZE } }));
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
      <${Card}>
        ${table({
          query,
          rows: query.data?.webhooks,
          columns: COLUMNS,
          empty: { icon: 'send', text: t('No endpoint receives events yet.'), action: create, example },
        })}
      <//>
    <//>`;
}

/** @param {Api.Webhook} webhook */
export function webhookHealth({ active, failingSince, lastSuccessAt }) {
  if (!active) return status('neutral', t('Disabled'), 'ban');
  if (failingSince) return status('bad', t('Failing'));
  return lastSuccessAt ? status('good', t('Healthy')) : status('neutral', t('No deliveries yet'), 'clock');
}

/** @param {Api.CreatedWebhook} webhook */
export function showSecret({ secret }) {
  return html`<${Secret} label=${t('Signing secret')} value=${secret} />`;
}

/** @returns {Field<'url' | 'description' | 'ordering' | 'events'>[]} */
export function useWebhookFields() {
  const types = useQuery(request('GET /webhooks/event-types', {})).data?.eventTypes ?? [];
  const patterns = [...new Set(types.map(({ type }) => type.replace(/\..*/, '.*')))].sort();
  const choices = [
    { value: '*', label: t('All events') },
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
