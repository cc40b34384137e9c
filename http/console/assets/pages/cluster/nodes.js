/** The nodes of the cluster, the commands that add one, and the grid of their shards. */

import {
  actionButton,
  Card,
  CodeBlock,
  Dialog,
  Icon,
  none,
  plainTable,
  rowActions,
  showDialog,
  status,
  subject,
  time,
} from '../../components/index.js';
import { action, fill, formatBytes, html, outage, plural, t } from '../../lib/index.js';

/** @param {{ cluster: Api.Cluster }} props */
export function Nodes({ cluster }) {
  const add = html`
    <button class="plain" onClick=${() => showDialog(joinDialog(cluster))}><${Icon} name="plus" />${t('Add node')}</button>`;
  return html`
    <${Card} title=${t('Nodes')} actions=${add}>
      ${plainTable(cluster.nodes, [
        { label: t('Node'), cell: ({ name, httpAddress }) => subject({ icon: 'server', name, detail: httpAddress }) },
        { label: t('Status'), cell: nodeStatus },
        { label: t('Version'), cell: (node) => node.programVersion || none() },
        { label: t('Started'), cell: (node) => time(node.startedAt, '—') },
        { label: t('Disk'), cell: disk },
        { label: t('Certificate expires'), cell: (node) => time(node.certificateExpiresAt, '—') },
        {
          label: t('Actions'),
          isActions: true,
          cell: (node) => cluster.nodes.length > 1 && rowActions(removeNode(node)),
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
function disk({ diskBytes, diskFreeBytes }) {
  if (diskBytes == null) return none();
  const free = diskFreeBytes != null && t('{size} free', { size: formatBytes(diskFreeBytes) });
  return html`<div>${formatBytes(diskBytes)}<p class="hint">${free}</p></div>`;
}

/** @param {Api.ClusterNode} node */
function removeNode({ id, name }) {
  return action({
    operation: 'DELETE /admin/cluster/nodes/{id}',
    path: { id },
    role: 'operator',
    label: t('Remove'),
    title: t('Remove {name}', { name }),
    isDestructive: true,
    description: t('Moves all replicas of {name} to the other nodes. Stop it after it has left the list.', { name }),
    success: t('{name} is leaving the cluster.', { name }),
  });
}

/** @param {Api.Cluster} cluster */
function joinDialog({ nodes }) {
  const members = nodes.filter((node) => node.reachable).map((node) => node.clusterAddress);
  const command = [
    'JANUA_CLUSTER__SECRET="$SECRET" janua serve',
    `--set node.name=node-${Math.max(...nodes.map(({ id }) => id)) + 1}`,
    '--set cluster.listen=0.0.0.0:7000',
    '--set cluster.advertise="$HOST:7000"',
    `--set cluster.join=${members.join(',')}`,
  ].join(' \\\n  ');
  return html`
    <${Dialog} title=${t('Add node')} description=${t('The cluster keeps serving while a node joins.')}>
      <ol class="numbered">
        <li class="ways">
          <p>${t('Print the secret of the cluster on a running node.')}</p>
          <${CodeBlock} code="janua cluster secret" />
        </li>
        <li class="ways">
          <p>${t('Start the new node with this secret and its own address.')}</p>
          <${CodeBlock} code=${command} />
        </li>
      </ol>
    <//>`;
}

/** @typedef {{ kind: string, icon: IconName, label: string }} ReplicaState */

/** @satisfies {Record<string, ReplicaState>} */
const STATES = {
  leader: { kind: 'leader', icon: 'star', label: t('Leader') },
  voter: { kind: 'good', icon: 'check', label: t('Follower') },
  learner: { kind: 'warn', icon: 'clock', label: t('Learner') },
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
export function Shards({ cluster }) {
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
    ],
    body: ({ replicas = cluster.replicas }) => ({ replicas: /** @type {1 | 3 | 5} */ (Number(replicas)) }),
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
  const { kind, icon, label } = !replica ? STATES.absent : reachable ? STATES[replica.role] : STATES.unreachable;
  return html`
    <td>
      <span class="tag ${kind}" title=${label}>
        <${Icon} name=${icon} /><span class="unseen">${label}</span>${replica?.lagEntries || null}
      </span>
    </td>`;
}
