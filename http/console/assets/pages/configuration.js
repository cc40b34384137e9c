/** The configuration of a tenant as one document: export it, or plan and apply one. */

import { useState } from 'preact/hooks';

import {
  actionButton,
  Card,
  closeDialog,
  Dialog,
  DoneButton,
  Form,
  FormCard,
  Json,
  Notice,
  Page,
  plainTable,
  showDialog,
  ShownOnce,
  showToast,
  status,
  tags,
} from '../components/index.js';
import { action, html, request, send, t, today } from '../lib/index.js';

/**
 * @typedef {Output<'PUT /tenant/configuration'>} Plan
 * @typedef {{ document?: Values, force?: boolean, isCopy?: boolean, source?: string }} Draft
 */

const ACTIONS = {
  create: () => status('good', t('Create'), 'plus'),
  update: () => status('warn', t('Change'), 'refresh'),
  delete: () => status('bad', t('Delete'), 'minus'),
};

/** @type {Column<Plan['changes'][number]>[]} */
const COLUMNS = [
  { label: t('Resource'), cell: ({ path }) => html`<code>${path}</code>` },
  {
    label: t('Effect'),
    cell: ({ action, skipped }) => (skipped ? status('neutral', t('Skipped')) : ACTIONS[action]()),
  },
  { label: t('Fields'), cell: ({ fields }) => tags(fields, Infinity) },
];

/** @param {PageProps} props */
export function Configuration({ tenant }) {
  const exportDocument = action({
    operation: 'GET /tenant/configuration',
    role: 'viewer',
    label: t('Export'),
    icon: 'download',
    description: t('Downloads the settings and resources of this tenant, without secrets and users.'),
    run: async () => new Blob([JSON.stringify(await send(request('GET /tenant/configuration', {})), null, 2), '\n']),
    download: `${tenant.slug}-${today()}.json`,
    success: t('Configuration exported.'),
  });
  const lead = t('Settings, applications and groups in one file, which you can review in git.');
  return html`
    <${Page} title=${t('Configuration')} lead=${lead} actions=${actionButton(exportDocument)}><${Apply} /><//>`;
}

function Apply() {
  const [{ draft, plan, key }, setState] = useState(
    /** @type {{ draft: Draft, plan?: Plan, key?: number }} */ ({ draft: {} }),
  );
  if (plan) {
    const back = () => setState({ draft });
    /** @param {Plan} applied */
    const finish = ({ secrets = {} }) => {
      setState({ draft: {} });
      if (Object.keys(secrets).length > 0) showDialog(secretsDialog(secrets));
    };
    return html`<${Review} draft=${draft} plan=${plan} onDone=${finish} onCancel=${back} />`;
  }

  /** @param {{ currentTarget: HTMLInputElement }} event */
  async function read({ currentTarget: { files } }) {
    const text = await files?.[0]?.text();
    try {
      if (text !== undefined) setState({ draft: { document: JSON.parse(text) }, key: Date.now() });
    } catch {
      showToast(t('The file is not JSON. Apply a YAML file with “janua apply”.'), 'alert');
    }
  }
  const file = html`
    <div><label for="document-file">${t('File')}</label><input id="document-file" type="file" accept=".json" onChange=${read} /></div>`;
  const description = t('You see the plan before anything changes.');
  /** @type {(plan: Plan, values: Values) => void} */
  const review = (plan, { local }) => setState({ draft: local, plan });
  return html`
    <${Card} title=${t('Apply a document')} description=${description}>
      <div class="stack">
        ${file}
        <${Form} key=${key} action=${showPlan(draft)} onDone=${review} />
      </div>
    <//>
    <${FormCard} action=${planRelease(draft)} onDone=${review} />`;
}

/**
 * The document that a draft stands for. A copy drops the names that tie an export or a file to its origin.
 * @param {Draft} draft
 */
function documentOf({ document = {}, isCopy, source }) {
  if (source) return { source };
  return isCopy ? { ...document, tenant: undefined, revision: undefined, source: 'copy' } : document;
}

/** @type {(draft: Draft) => { allowDelete: boolean, force?: boolean, unmanaged?: boolean }} */
const optionsOf = ({ force, isCopy, source }) => ({
  allowDelete: true,
  force,
  unmanaged: isCopy || source ? true : undefined,
});

/** @param {Draft} draft */
function planRelease({ source }) {
  return action({
    operation: 'PUT /tenant/configuration',
    query: { dryRun: true, unmanaged: true },
    role: 'admin',
    label: t('Review release'),
    title: t('Release managed resources'),
    description: t('The resources and settings of a source stay as they are, and the console can edit them again.'),
    initial: { local: { source } },
    fields: [
      {
        name: 'local.source',
        label: t('Source'),
        placeholder: 'git',
        hint: t('The name after “Managed by”. Applying its file again takes the resources back.'),
        isRequired: true,
        isHalf: true,
      },
    ],
    body: ({ local }) => documentOf(local ?? {}),
  });
}

/** @param {Draft} draft */
function showPlan(draft) {
  return action({
    operation: 'PUT /tenant/configuration',
    // The plan lists the deletions, and only this plan can be applied.
    queryOf: ({ local }) => ({ dryRun: true, ...optionsOf(local ?? {}) }),
    role: 'admin',
    label: t('Show plan'),
    initial: { local: draft },
    fields: [
      {
        name: 'local.document',
        label: t('Document'),
        type: 'json',
        isSecret: true,
        placeholder: '{"source": "git", "groups": {"admins": {}}}',
        hint: t('JSON, as in the export. For YAML, or for secrets from variables, use “janua apply”.'),
        isRequired: true,
      },
      {
        name: 'local.isCopy',
        label: t('Only copy it'),
        type: 'checkbox',
        hint: t('For the export of another tenant. Nothing is deleted, and the console can still edit everything.'),
      },
      { name: 'local.force', label: t('Also restore what somebody has disabled or revoked'), type: 'checkbox' },
    ],
    body: ({ local }) => documentOf(local ?? {}),
  });
}

/** @param {{ draft: Draft, plan: Plan, onDone: (applied: Plan) => void, onCancel: () => void }} props */
function Review({ draft, plan: { changes, etag, warnings }, onDone, onCancel }) {
  const query = optionsOf(draft);
  const apply = action({
    operation: 'PUT /tenant/configuration',
    query,
    etag,
    role: 'admin',
    label: t('Apply'),
    isDestructive: changes.some(({ action }) => action === 'delete'),
    body: () => documentOf(draft),
    success: t('Configuration applied.'),
  });
  /** @param {import('../lib/api.js').ApiError} error */
  function onFailure({ code }) {
    if (code !== 'precondition_failed') return;
    showToast(t('The tenant has changed since this plan was made. Show the plan again.'), 'alert');
    onCancel();
  }
  const description = query.unmanaged
    ? t('The console can edit these resources and settings afterwards.')
    : t('The document then manages its resources and settings. The console can no longer edit them.');
  const nothing = draft.source ? t('This source manages nothing.') : t('The tenant already matches the document.');
  return html`
    <${Card} title=${t('Plan of changes')} description=${description}>
      ${changes.length > 0 ? plainTable(changes, COLUMNS) : html`<${Notice} tone="good">${nothing}<//>`}
      ${warnings && html`<${Notice} tone="warn">${warnings.map((warning) => html`<p>${warning}</p>`)}<//>`}
      <${Form} action=${apply} onDone=${onDone} onFailure=${onFailure} onCancel=${onCancel} />
    <//>`;
}

/** @param {Record<string, string>} secrets */
function secretsDialog(secrets) {
  return html`
    <${Dialog} title=${t('New secrets')}>
      <div class="stack" role="status"><${ShownOnce} secrets=${Object.values(secrets)} /><${Json} value=${secrets} /></div>
      <footer><${DoneButton} onClick=${closeDialog} /></footer>
    <//>`;
}
