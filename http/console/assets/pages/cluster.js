/** Cluster: one verdict first; then nodes, shards, graphs and elections. */

import {
  actionButton,
  Card,
  CodeBlock,
  Dialog,
  hourChart,
  Icon,
  loaded,
  none,
  Notice,
  Page,
  plainTable,
  rowActions,
  showDialog,
  spaceTag,
  status,
  subject,
  table,
  time,
} from '../components/index.js';
import { action, fill, formatBytes, html, outage, plural, request, t, useQuery, useStore } from '../lib/index.js';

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

const CERTIFICATE_STATUSES = {
  pending: () => status('warn', t('Pending')),
  valid: () => status('good', t('Valid')),
  failed: () => status('bad', t('Failed')),
};

const resumeDeliveries = action({
  operation: 'POST /admin/cluster/resume',
  role: 'operator',
  label: t('Resume'),
  description: t('Starts webhooks, emails, backups and erasures. Do this only if the former cluster has stopped.'),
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
          <${Certificates} />
          <${Shards} cluster=${cluster} />
          <${Advice} cluster=${cluster} />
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
function Advice({ cluster: { advice } }) {
  if (advice.length === 0) return null;
  /** @param {string} text A line for the terminal, with commands between backticks. */
  const item = (text) => {
    const parts = `${text[0]?.toUpperCase()}${text.slice(1)}.`.split('`');
    return html`<li>${parts.map((part, index) => (index % 2 ? html`<code>${part}</code>` : part))}</li>`;
  };
  return html`
    <${Notice} tone="neutral">
      <strong>${t('Advice for production')}</strong>
      <ul class="bullets">${advice.map(item)}</ul>
    <//>`;
}

/** @param {{ cluster: Api.Cluster }} props */
function Verdict({ cluster }) {
  const { health, toleratedFailures, nodes, shards, replicas, warnings, deliveriesPausedAt } = cluster;
  // The last response may be older than the outage.
  const state = useStore(outage) ? 'unavailable' : health;
  const { tone, icon, label } = VERDICTS[state];
  const noTolerance = nodes.length === 1 ? t('single node') : t('tolerates no failure');
  const tolerance = toleratedFailures
    ? plural(toleratedFailures, 'tolerates {count} failure', 'tolerates {count} failures')
    : noTolerance;
  const summary = [
    plural(nodes.length, '{count} node', '{count} nodes'),
    plural(shards.length, '{count} shard', '{count} shards'),
    plural(Math.min(replicas, nodes.length), '{count} replica of each', '{count} replicas of each'),
  ];
  if (nodes.some(({ zone }) => zone))
    summary.push(t('zones that may fail: {count}', { count: cluster.toleratedZoneFailures }));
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
      html`<${Notice} tone="warn" action=${resume}><p>${t('Webhooks, emails and backups are paused.')}</p><//>`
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

function Certificates() {
  const { data } = useQuery(request('GET /admin/certificates', {}), { pollMs: METRICS_MS });
  if (!data?.certificates.length) return null;
  return html`
    <${Card} title=${t('Certificates')}>
      ${plainTable(data.certificates, [
        { label: t('Domain'), cell: ({ host }) => html`<span class="name">${host}</span>` },
        { label: t('Status'), cell: (certificate) => CERTIFICATE_STATUSES[certificate.status]() },
        { label: t('Expires'), cell: ({ expiresAt }) => (expiresAt ? time(expiresAt) : none()) },
        { label: t('Waits for'), cell: ({ waitsFor }) => waitsFor },
        { label: t('Error'), cell: ({ error }) => error ?? none() },
        { label: t('Actions'), isActions: true, cell: ({ host }) => rowActions(renewCertificate(host)) },
      ])}
    <//>`;
}

/** @param {string} host */
function renewCertificate(host) {
  return action({
    operation: 'POST /admin/certificates/{host}/renew',
    path: { host },
    role: 'operator',
    label: t('Renew'),
    description: t('Orders a new certificate for {host} now.', { host }),
    success: t('Certificate requested.'),
  });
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

/** @param {{ cluster: Api.Cluster }} props */
function Nodes({ cluster }) {
  const add = html`
    <button class="plain" onClick=${() => showDialog(joinDialog())}><${Icon} name="plus" />${t('Add node')}</button>`;
  const hasZones = cluster.nodes.some((node) => node.zone);
  const hasCertificates = cluster.nodes.some((node) => node.certificateExpiresAt);
  /** @type {Column<Api.ClusterNode>} */
  const zone = { label: t('Zone'), cell: (node) => node.zone || none() };
  /** @type {Column<Api.ClusterNode>} */
  const certificate = { label: t('Certificate expires'), cell: (node) => time(node.certificateExpiresAt, '—') };
  return html`
    <${Card} title=${t('Nodes')} actions=${add}>
      ${plainTable(cluster.nodes, [
        { label: t('Node'), cell: ({ name, httpAddress }) => subject({ icon: 'server', name, detail: httpAddress }) },
        { label: t('Status'), cell: nodeStatus },
        ...(hasZones ? [zone] : []),
        { label: t('Version'), cell: (node) => node.programVersion || none() },
        { label: t('Started'), cell: (node) => time(node.startedAt, '—') },
        ...(cluster.nodes.length > 1 ? [{ label: t('Share of requests'), cell: requestShare }] : []),
        { label: t('Disk'), cell: disk },
        ...(hasCertificates ? [certificate] : []),
        {
          label: t('Actions'),
          isActions: true,
          cell: (node) =>
            cluster.nodes.length > 1 && rowActions(node.state === 'draining' ? cancelRemoval(node) : removeNode(node)),
        },
      ])}
    <//>`;
}

/** @param {Api.ClusterNode} node */
function nodeStatus({ name, reachable, state, lastSeenAt }) {
  if (!reachable || outage.value?.unreachable?.includes(name)) {
    const seen = lastSeenAt && html`<p class="hint">${fill(t('Last seen {time}'), { time: time(lastSeenAt) })}</p>`;
    return html`<div>${status('bad', t('Unreachable'))}${seen}</div>`;
  }
  if (state === 'member') return status('good', t('Reachable'));
  return status('warn', state === 'joining' ? t('Joining') : t('Leaving'));
}

/** @param {Api.ClusterNode} node */
function requestShare({ requestShare: share }) {
  return share == null ? none() : `${Math.round(share * 100)}%`;
}

/** @param {Api.ClusterNode} node */
function disk({ diskBytes, diskRoomBytes, diskState }) {
  if (diskBytes == null) return none();
  const room = diskRoomBytes != null && t('{size} left', { size: formatBytes(diskRoomBytes) });
  return html`<div class="amount">${formatBytes(diskBytes)} ${spaceTag(diskState)}<p class="hint">${room}</p></div>`;
}

/** @param {Api.ClusterNode} node */
function removeNode({ id, name }) {
  const removal = action({
    operation: 'DELETE /admin/cluster/nodes/{id}',
    path: { id },
    role: 'operator',
    label: t('Remove'),
    title: t('Remove {name}', { name }),
    isDestructive: true,
    description: t('Moves all replicas of {name} to the other nodes. Stop it after it has left the list.', { name }),
    success: t('{name} is leaving the cluster.', { name }),
  });
  const forced = action({
    operation: 'DELETE /admin/cluster/nodes/{id}',
    path: { id },
    query: { force: true },
    role: 'operator',
    label: t('Remove anyway'),
    title: t('Remove {name} anyway', { name }),
    description: t(
      'Fewer than two other working nodes would remain. One more failure could then stop the cluster and lose its data. Add or repair a node first, if you can.',
    ),
    isDestructive: true,
    confirmation: name,
    success: t('{name} is leaving the cluster.', { name }),
  });
  return action({
    ...removal,
    alternative: ({ details }) => (details.some(({ field }) => field === 'force') ? forced : undefined),
  });
}

/** @param {Api.ClusterNode} node */
function cancelRemoval({ id, name }) {
  return action({
    operation: 'DELETE /admin/cluster/nodes/{id}/removal',
    path: { id },
    role: 'operator',
    label: t('Cancel removal'),
    description: t('Keeps {name} in the cluster. It receives replicas again.', { name }),
    success: t('{name} stays in the cluster.', { name }),
  });
}

function joinDialog() {
  return html`
    <${Dialog} title=${t('Add node')} description=${t('The cluster keeps serving while a node joins.')}>
      <ol class="numbered">
        <li class="ways">
          <p>${t('Print the invitation on a running node. It contains secrets.')}</p>
          <${CodeBlock} code="janua cluster invite" />
        </li>
        <li class="ways">
          <p>${t('On the new machine, paste the invitation when asked, and start the node.')}</p>
          <${CodeBlock} code="sudo janua init --join" />
          <${CodeBlock} code="sudo janua serve" />
        </li>
      </ol>
    <//>`;
}

/** @typedef {{ kind: string, icon: IconName, label: string }} ReplicaState */

/** @satisfies {Record<string, ReplicaState>} */
const STATES = {
  leader: { kind: 'leader', icon: 'star', label: t('Leader') },
  voter: { kind: 'good', icon: 'check', label: t('Follower') },
  reader: { kind: 'good', icon: 'search', label: t('Read replica') },
  learner: { kind: 'warn', icon: 'clock', label: t('Catching up') },
  unreachable: { kind: 'bad', icon: 'close', label: t('Unreachable') },
  absent: { kind: 'absent', icon: 'minus', label: t('No replica') },
};

const rebalance = action({
  operation: 'POST /admin/cluster/rebalance',
  role: 'operator',
  label: t('Rebalance'),
  description: t('Moves each leader to its planned node now.'),
  success: t('Leaders are moving.'),
});

/** @param {{ cluster: Api.Cluster }} props */
function Shards({ cluster }) {
  const setReplicas = action({
    operation: 'PATCH /admin/cluster',
    role: 'operator',
    label: t('Set replicas'),
    description: t('Three replicas tolerate one failed node, and five tolerate two. The cluster needs as many nodes.'),
    current: cluster,
    fields: [
      {
        name: 'replicas',
        label: t('Replicas of each shard'),
        type: 'select',
        choices: ['1', '3', '5'].map((value) => ({ value, label: value })),
      },
      {
        name: 'readReplicas',
        label: t('Read replicas'),
        hint: t(
          'A number, "all" for one on every node, or "auto" to do so only for a tenant with more than half of all users.',
        ),
      },
      { name: 'leaderZones', label: t('Leader zones'), type: 'lines', hint: t('One per line. Empty allows all.') },
      {
        name: 'repairAfter',
        label: t('Repair after'),
        type: 'seconds',
        hint: t(
          'If a node is unreachable for this long, other nodes with room receive its replicas. It stays a member. Empty means never.',
        ),
      },
    ],
    body: ({ replicas = cluster.replicas, readReplicas, leaderZones, repairAfter }) => ({
      replicas: /** @type {1 | 3 | 5} */ (Number(replicas)),
      readReplicas: Number.isNaN(Number(readReplicas)) ? readReplicas : Number(readReplicas),
      leaderZones,
      repairAfter,
    }),
    success: t('Replicas are moving.'),
  });
  const description = t('A number shows by how many log entries a replica lags behind its leader.');
  return html`
    <${Card} title=${t('Shards')} description=${description} actions=${[actionButton(setReplicas), actionButton(rebalance)]}>
      <div class="matrix shards" tabindex="0" role="group" aria-label=${t('Shards')}>
        <table>
          <thead>
            <tr><th scope="col">${t('Node')}</th>${cluster.shards.map(heading)}</tr>
          </thead>
          <tbody>
            ${cluster.nodes.map(
              (node) =>
                html`<tr><th scope="row">${node.name}</th>${cluster.shards.map((shard) => cell(shard, node))}</tr>`,
            )}
          </tbody>
        </table>
      </div>
      <footer class="key">
        ${Object.values(STATES).map(
          ({ kind, icon, label }) =>
            html`<span><span class="tag ${kind}"><${Icon} name=${icon} /></span>${label}</span>`,
        )}
      </footer>
    <//>`;
}

/** @param {Api.ClusterShard} shard */
function heading({ id, leader, tenants }) {
  return html`
    <th scope="col" title=${plural(tenants, '{count} tenant', '{count} tenants')}>
      ${id}${leader == null && html`<p class="fault">${t('No leader')}</p>`}
    </th>`;
}

/**
 * @param {Api.ClusterShard} shard
 * @param {Api.ClusterNode} node
 */
function cell({ replicas }, { id, reachable }) {
  const replica = replicas.find(({ node }) => node === id);
  const role = replica?.role === 'learner' && replica.caughtUp ? 'reader' : replica?.role;
  const { kind, icon, label } = !role ? STATES.absent : reachable ? STATES[role] : STATES.unreachable;
  // A new leader has no position of a replica that it has not reached.
  const lag = replica?.matchedIndex ? replica.lagEntries : null;
  return html`
    <td>
      <span class="tag ${kind}" title=${label}>
        <${Icon} name=${icon} /><span class="unseen">${label}</span>${lag || null}
      </span>
    </td>`;
}
