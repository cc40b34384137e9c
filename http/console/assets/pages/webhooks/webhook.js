/** One webhook: its health, deliveries and settings. */

import { actionButton, actionCard } from '../../components/action.js';
import { Id } from '../../components/copy.js';
import { facts, Notice, time } from '../../components/display.js';
import { FormCard } from '../../components/form.js';
import { Card, Page, tabs } from '../../components/layout.js';
import { loaded } from '../../components/states.js';
import { action } from '../../lib/actions.js';
import { request } from '../../lib/api.js';
import { formatNumber } from '../../lib/format.js';
import { html } from '../../lib/html.js';
import { fill, t } from '../../lib/i18n.js';
import { useQuery } from '../../lib/query.js';
import { link } from '../../lib/router.js';
import { Deliveries, replay, sendTest } from './deliveries.js';
import { showSecret, useWebhookFields, webhookHealth } from './list.js';

/** @typedef {{ webhook: Api.Webhook, params: PageProps['params'] }} TabProps */

const TABS = [
  { name: 'deliveries', label: t('Deliveries'), component: Deliveries },
  { name: 'settings', label: t('Settings'), component: Settings },
];

/** @param {PageProps} props */
export function Webhook({ id, tab, params }) {
  const query = useQuery(request('GET /webhooks/{webhookId}', { path: { webhookId: id } }));
  const href = (/** @type {string} */ tab) => link(`webhooks/${id}/${tab}`);
  return html`
    <${Page}
      title=${query.data?.url ?? t('Webhook')}
      lead=${query.data?.description}
      parent=${{ href: link('webhooks'), label: t('Webhooks') }}
      actions=${query.data && [actionButton(replay(id)), actionButton(sendTest(id))]}
    >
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
    description: active
      ? t('Deliveries start with the next event.')
      : t('Stops all deliveries. A replay can send the missed events later.'),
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
