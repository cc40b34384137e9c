/** Backups: their age and list, the recovery key, and the download of a new one. */

import {
  actionButton,
  Card,
  CodeBlock,
  facts,
  Id,
  loaded,
  none,
  Notice,
  Page,
  status,
  table,
  time,
} from '../components/index.js';
import { action, formatBytes, formatDuration, html, request, t, today, useQuery } from '../lib/index.js';
import { FIXED_ACTORS } from './audit/details.js';

/** @typedef {Output<'GET /admin/backups'>['backups'][number]} Backup */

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
  const query = useQuery(request('GET /admin/backups', { query: { limit: 50 } }));
  const key = useQuery(request('GET /admin/backup/recovery-key', {}));
  const download = action({
    operation: 'GET /admin/backup',
    role: 'operator',
    label: t('Download backup'),
    icon: 'download',
    description: t('Creates a backup of all tenants. Only the recovery key decrypts it.'),
    obstacle: key.data?.fingerprint === null ? t('Create the recovery key first.') : undefined,
    download: `janua-${today()}.backup`,
    success: t('Backup downloaded.'),
  });
  return html`
    <${Page} title=${t('Backups')} lead=${t('Encrypted copies of the whole cluster.')} actions=${actionButton(download, 'primary')}>
      ${loaded(key, ({ fingerprint }) => (fingerprint ? query.data && summary(query.data, fingerprint) : firstBackup()))}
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

function firstBackup() {
  return html`
    <${Notice} tone="warn">
      <div class="ways">
        <p>${t('Run this command once. It prints the recovery key, which the server never stores.')}</p>
        <${CodeBlock} code="janua backup first.backup" />
      </div>
    <//>`;
}

/**
 * @param {Output<'GET /admin/backups'>} history
 * @param {string} fingerprint
 */
function summary({ backups, schedule }, fingerprint) {
  const interval = schedule && t('Every {duration}', { duration: formatDuration(schedule.intervalSeconds) });
  return html`
    <${Card}>
      ${facts([
        [t('Last complete backup'), time(backups.find((backup) => backup.status === 'complete')?.startedAt)],
        [t('Schedule'), interval ?? none(t('Not set'))],
        [t('Fingerprint of the recovery key'), html`<${Id} value=${fingerprint} />`],
      ])}
    <//>`;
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
