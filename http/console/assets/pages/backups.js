/** Backups: their age and list, the recovery key, and the download of a new one. */

import { useEffect, useState } from 'preact/hooks';

import {
  actionButton,
  Card,
  closeDialog,
  CodeBlock,
  Dialog,
  facts,
  Form,
  GuardedButton,
  Id,
  loaded,
  none,
  Notice,
  Page,
  Secret,
  showDialog,
  status,
  table,
  time,
} from '../components/index.js';
import {
  action,
  createRecoveryKey,
  formatBytes,
  formatDuration,
  html,
  request,
  send,
  t,
  today,
  useQuery,
} from '../lib/index.js';
import { FIXED_ACTORS } from './audit/details.js';

/** @typedef {Output<'GET /admin/backups'>['backups'][number]} Backup */

const POLL_MS = 5000;
const MAX_LAG_SECONDS = 300;

const STATUSES = {
  running: () => status('warn', t('Running')),
  complete: () => status('good', t('Complete')),
  failed: () => status('bad', t('Failed')),
};

/** @type {Column<Backup>[]} */
const COLUMNS = [
  { label: t('Started'), cell: (backup) => time(backup.startedAt) },
  { label: t('Status'), cell: (backup) => STATUSES[backup.status]() },
  { label: t('Size'), cell: (backup) => formatBytes(backup.bytes) },
  { label: t('Actor'), cell: ({ actor }) => FIXED_ACTORS.get(actor) ?? t('Administrator') },
  { label: t('Location'), cell: (backup) => backup.location ?? t('Download') },
];

export function Backups() {
  const query = useQuery(request('GET /admin/backups', { query: { limit: 50 } }), { pollMs: POLL_MS });
  const key = useQuery(request('GET /admin/backup/recovery-key', {}));
  const cluster = useQuery(request('GET /admin/cluster', {}), { pollMs: POLL_MS });
  const keyObstacle = key.data?.fingerprint === null ? t('Create the recovery key first.') : undefined;
  const download = action({
    operation: 'GET /admin/backup',
    role: 'operator',
    label: t('Download backup'),
    icon: 'download',
    description: t('Creates a backup of all tenants. Only the recovery key decrypts it.'),
    obstacle: keyObstacle,
    download: `janua-${today()}.backup`,
    success: t('Backup downloaded.'),
  });
  const passive = cluster.data?.deliveriesPausedAt
    ? t('This restored cluster makes no backups until you resume it.')
    : undefined;
  const start = action({
    operation: 'POST /admin/backups',
    role: 'operator',
    label: t('Back up now'),
    description: t('Writes an extra backup to the store, and reads it back.'),
    obstacle: passive ?? keyObstacle,
    success: t('Backup started.'),
  });
  const actions = html`${query.data?.store && actionButton(start)}${actionButton(download, 'primary')}`;
  const warning = passive ?? lastFailure(query.data?.backups ?? []);
  return html`
    <${Page} title=${t('Backups')} lead=${t('Encrypted copies of the whole cluster.')} actions=${actions}>
      ${warning && html`<${Notice} tone="warn"><p>${warning}</p><//>`}
      ${loaded(key, ({ fingerprint }) => (fingerprint ? query.data && summary(query.data, fingerprint, cluster.data) : firstBackup()))}
      <${Card} title=${t('History')}>
        ${table({
          query,
          rows: query.data?.backups,
          columns: COLUMNS,
          details: { id: (backup) => `${backup.startedAt}-${backup.sha256}`, content: backupDetails },
          empty: { icon: 'archive', text: t('There is no backup yet.'), action: download },
        })}
      <//>
    <//>`;
}

/** @param {Backup[]} backups */
function lastFailure(backups) {
  const reason = backups.find((backup) => backup.location && backup.finishedAt)?.error;
  return reason && t('The last backup has failed: {reason}', { reason });
}

function firstBackup() {
  const start = { role: 'operator', label: t('Create first backup') };
  const open = () => showDialog(html`<${FirstBackup} />`);
  const button = html`<${GuardedButton} action=${start} kind="plain small" onClick=${open} />`;
  return html`
    <${Notice} tone="warn" action=${button}>
      <p>${t('Backups are encrypted with a recovery key. The first backup creates it.')}</p>
    <//>`;
}

/** @typedef {Awaited<ReturnType<typeof createRecoveryKey>>} RecoveryKey */

/**
 * Invariant: the recovery key is activated only after the operator confirms that they have stored it. The
 * server never receives the key, so backups could otherwise be encrypted with one that nobody has.
 */
function FirstBackup() {
  const [key, setKey] = useState(/** @type {RecoveryKey | false | undefined} */ (undefined));
  useEffect(() => void createRecoveryKey().then(setKey, () => setKey(false)), []);
  const description = t('Only the recovery key decrypts your backups. The server never receives it.');
  return html`
    <${Dialog} title=${t('Create first backup')} description=${description}>
      ${key && html`<${Form} action=${saveKey(key)} onDone=${closeDialog} onCancel=${closeDialog} />`}
      ${
        key === false &&
        html`
          <div class="stack">
            <p>${t('To create the key here, you need HTTPS and a current browser. This command also creates it:')}</p>
            <${CodeBlock} code="janua backup first.backup" />
          </div>`
      }
    <//>`;
}

/** @param {RecoveryKey} key */
function saveKey({ text, publicKey, authenticationKey }) {
  const operation = 'PUT /admin/backup/recovery-key';
  const body = { publicKey, authenticationKey };
  return action({
    operation,
    role: 'operator',
    label: t('Download backup'),
    fields: [
      {
        // After a new login, the answer for one key must not count for another.
        name: `local.${publicKey}`,
        label: t('I have stored the key separately from the backups'),
        type: 'checkbox',
        isRequired: true,
        before: () => html`<div class="stack"><${Secret} label=${t('Recovery key')} value=${text} /></div>`,
      },
    ],
    body: () => body,
    async run(_, idempotencyKey) {
      await send(request(operation, { body }), { idempotencyKey });
      return send(request('GET /admin/backup', {}));
    },
    download: `janua-${today()}.backup`,
    success: t('Backup downloaded.'),
  });
}

/**
 * @param {Output<'GET /admin/backups'>} history
 * @param {string} fingerprint
 * @param {Output<'GET /admin/cluster'> | undefined} cluster
 */
function summary({ backups, schedule, store }, fingerprint, cluster) {
  const signer = cluster?.signer;
  const interval = schedule && t('Every {duration}', { duration: formatDuration(schedule.intervalSeconds) });
  return html`
    <${Card}>
      ${facts([
        [t('Last complete backup'), time(backups.find((backup) => backup.status === 'complete')?.startedAt)],
        [t('Schedule'), interval ?? none(t('Not set'))],
        [
          t('Continuous backup'),
          cluster?.deliveriesPausedAt ? none(t('Paused')) : continuous(cluster?.backupLagSeconds),
        ],
        [t('Location'), store ?? none(t('Not set'))],
        [t('Fingerprint of the recovery key'), html`<${Id} value=${fingerprint} />`],
        [t('Fingerprint of the signer'), signer ? html`<${Id} value=${signer} />` : none()],
      ])}
    <//>`;
}

/** @param {number | null | undefined} lag Age in seconds of the oldest write that the store lacks. */
function continuous(lag) {
  if (typeof lag !== 'number') return none(t('Not set'));
  if (lag === 0) return status('good', t('All changes are backed up'));
  return status(
    lag < MAX_LAG_SECONDS ? 'good' : 'warn',
    t('The backup is {duration} behind', { duration: formatDuration(lag) }),
  );
}

/** @param {Backup} backup */
function backupDetails({ sha256, keyFingerprint, finishedAt, actor, error }) {
  return html`
    ${error && html`<p class="fault">${error}</p>`}
    ${facts([
      [t('Finished'), time(finishedAt, '—')],
      [t('Actor'), html`<${Id} value=${actor} />`],
      [t('Fingerprint of the recovery key'), html`<${Id} value=${keyFingerprint} />`],
      ['SHA-256', sha256 ? html`<${Id} value=${sha256} />` : none()],
    ])}`;
}
