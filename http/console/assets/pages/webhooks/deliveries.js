/** The deliveries of a webhook, with request and response. */

import { rowActions } from '../../components/action.js';
import { CodeBlock, Json } from '../../components/copy.js';
import { none, status, time } from '../../components/display.js';
import { Card } from '../../components/layout.js';
import { PAGE_SIZE, table } from '../../components/table.js';
import { action } from '../../lib/actions.js';
import { request } from '../../lib/api.js';
import { html } from '../../lib/html.js';
import { t } from '../../lib/i18n.js';
import { useQuery } from '../../lib/query.js';

const STATUSES = {
  delivered: () => status('good', t('Delivered')),
  retrying: () => status('warn', t('Retrying')),
  dead: () => status('bad', t('Failed')),
};

/** @param {import('./webhook.js').TabProps} props */
export function Deliveries({ webhook: { id: webhookId }, params: { cursor } }) {
  const query = useQuery(
    request('GET /webhooks/{webhookId}/deliveries', { path: { webhookId }, query: { cursor, limit: PAGE_SIZE } }),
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
export function sendTest(webhookId) {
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
export function replay(webhookId) {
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
