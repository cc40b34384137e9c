/** The grid of shards by nodes, with leaders and lag. */

import { actionButton } from '../../components/action.js';
import { Icon } from '../../components/icon.js';
import { Card } from '../../components/layout.js';
import { action } from '../../lib/actions.js';
import { html } from '../../lib/html.js';
import { plural, t } from '../../lib/i18n.js';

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
        ${Object.values(STATES).map(({ kind, icon, label }) => html`<span><span class="tag ${kind}"><${Icon} name=${icon} /></span>${label}</span>`)}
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
