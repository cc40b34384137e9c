/** The nodes of the cluster, and the commands that add one. */

import { rowActions } from '../../components/action.js';
import { CodeBlock } from '../../components/copy.js';
import { Dialog, showDialog } from '../../components/dialog.js';
import { none, status, subject, time } from '../../components/display.js';
import { Icon } from '../../components/icon.js';
import { Card } from '../../components/layout.js';
import { plainTable } from '../../components/table.js';
import { action } from '../../lib/actions.js';
import { formatBytes } from '../../lib/format.js';
import { outage } from '../../lib/health.js';
import { html } from '../../lib/html.js';
import { fill, t } from '../../lib/i18n.js';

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
        <li class="ways"><p>${t('Print the secret of the cluster on a running node.')}</p><${CodeBlock} code="janua cluster secret" /></li>
        <li class="ways"><p>${t('Start the new node with this secret and its own address.')}</p><${CodeBlock} code=${command} /></li>
      </ol>
    <//>`;
}
