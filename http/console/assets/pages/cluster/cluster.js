/** Cluster: one verdict first; then nodes, shards, graphs and elections. */

import {
  actionButton,
  Card,
  hourChart,
  Icon,
  loaded,
  none,
  Notice,
  Page,
  table,
  time,
} from '../../components/index.js';
import { action, html, outage, plural, request, t, useQuery, useStore } from '../../lib/index.js';
import { Nodes, Shards } from './nodes.js';

/** @typedef {Output<'GET /admin/cluster/metrics'>} Metrics */

const STATUS_MS = 2000;
const METRICS_MS = 10_000;
const SHOWN_ELECTIONS = 8;

/** @type {Record<Api.Cluster['health'], { tone: Tone, icon: IconName, label: string }>} */
const VERDICTS = {
  healthy: { tone: 'good', icon: 'check', label: t('Healthy') },
  degraded: { tone: 'warn', icon: 'alert', label: t('Degraded') },
  unavailable: { tone: 'bad', icon: 'ban', label: t('Unavailable') },
};

const CAUSES = { start: t('Start'), failure: t('Failure of the leader'), transfer: t('Planned transfer') };

const resumeDeliveries = action({
  operation: 'POST /admin/cluster/resume',
  role: 'operator',
  label: t('Resume'),
  description: t('Sends the waiting webhooks and mails. Do this only if the former cluster has stopped.'),
  success: t('Deliveries resumed.'),
});

export function Cluster() {
  const query = useQuery(request('GET /admin/cluster', {}), { pollMs: STATUS_MS });
  const metrics = useQuery(request('GET /admin/cluster/metrics', {}), { pollMs: METRICS_MS });
  return html`
    <${Page} title=${t('Cluster')} lead=${t('The nodes that store and serve all tenants.')}>
      ${loaded(
        query,
        (cluster) => html`
          <${Verdict} cluster=${cluster} />
          <${Nodes} cluster=${cluster} />
          <${Shards} cluster=${cluster} />
          ${loaded(metrics, (data) => graphs(data, cluster))}
          ${elections(cluster)}`,
      )}
    <//>`;
}

/**
 * @param {Api.Cluster} cluster
 * @param {number} id
 */
function nodeName({ nodes }, id) {
  return nodes.find((node) => node.id === id)?.name ?? `#${id}`;
}

/** @param {{ cluster: Api.Cluster }} props */
function Verdict({ cluster: { health, toleratedFailures, nodes, shards, replicas, warnings, deliveriesPausedAt } }) {
  // The last response may be older than the outage.
  const state = useStore(outage) ? 'unavailable' : health;
  const { tone, icon, label } = VERDICTS[state];
  const tolerance = toleratedFailures
    ? plural(toleratedFailures, 'tolerates {count} failure', 'tolerates {count} failures')
    : t('tolerates no failure');
  const summary = [
    plural(nodes.length, '{count} node', '{count} nodes'),
    plural(shards.length, '{count} shard', '{count} shards'),
    plural(Math.min(replicas, nodes.length), '{count} replica of each', '{count} replicas of each'),
  ];
  const resume = actionButton(resumeDeliveries, 'plain small');
  return html`
    <section class="card verdict">
      <span class="tag ${tone}"><${Icon} name=${icon} /></span>
      <div class="grow">
        <h2 aria-live="polite">${state === 'unavailable' ? label : `${label}: ${tolerance}`}</h2>
        <p class="lead">${summary.join(' · ')}</p>
      </div>
    </section>
    ${warnings.length > 0 && html`<${Notice} tone="warn">${warnings.map((warning) => html`<p>${warning}</p>`)}<//>`}
    ${
      deliveriesPausedAt &&
      html`<${Notice} tone="warn" action=${resume}><p>${t('Webhooks and mail are paused since the restore.')}</p><//>`
    }`;
}

/**
 * @param {Metrics} metrics
 * @param {Api.Cluster} cluster
 */
function graphs({ stepSeconds, nodes }, cluster) {
  /** @type {(label: string, value: (point: Metrics['nodes'][number]['points'][number]) => number) => Markup} */
  const graph = (label, value) => {
    const series = nodes.map(({ id, points }) => ({
      name: nodeName(cluster, id),
      points: points.map((point) => ({ at: point.at, value: value(point) })),
    }));
    return html`<section class="card metric"><h2>${label}</h2>${hourChart(label, series)}</section>`;
  };
  return html`
    <div class="graphs">
      ${graph(t('Requests per second'), (point) => point.requests / stepSeconds)}
      ${graph(t('Server errors per second'), (point) => point.errors / stepSeconds)}
      ${graph(t('Median latency (ms)'), (point) => point.p50Ms)}
      ${graph(t('Latency, 99th percentile (ms)'), (point) => point.p99Ms)}
      ${graph(t('Log sync, 99th percentile (ms)'), (point) => point.logSyncP99Ms)}
    </div>`;
}

/** @param {Api.Cluster} cluster */
function elections(cluster) {
  return html`
    <${Card} title=${t('Last elections')}>
      ${table({
        query: { data: cluster },
        rows: cluster.elections.slice(0, SHOWN_ELECTIONS),
        columns: [
          { label: t('Shard'), cell: ({ shard }) => html`<span class="name">${t('Shard {id}', { id: shard })}</span>` },
          { label: t('Previous leader'), cell: ({ from }) => (from == null ? none() : nodeName(cluster, from)) },
          { label: t('New leader'), cell: ({ to }) => nodeName(cluster, to) },
          { label: t('Cause'), cell: ({ cause }) => CAUSES[cause] },
          { label: t('Time'), cell: ({ at }) => time(at) },
        ],
        empty: { icon: 'server', text: t('No election since the start of this node.') },
      })}
    <//>`;
}
