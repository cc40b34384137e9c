/** Each email as one form: its subject, its text, its button and its closing note. */

import { Card, SearchFilter, status, subject, table } from '../../components/index.js';
import { containsWords, html, t } from '../../lib/index.js';
import { languageFilter, TextEditor, useTexts, withBrand } from '../settings/texts.js';

/** @typedef {{ kind: string, name: string, fields: import('../settings/texts.js').TextField[] }} Template */

/** @type {Record<string, Pick<Field, 'label' | 'type'>>} The texts `mail.KIND.PART`, in the order of an email. */
const PARTS = {
  subject: { label: t('Subject line') },
  lead: { label: t('Text'), type: 'textarea' },
  button: { label: t('Button') },
  otherwise: { label: t('Closing note'), type: 'textarea' },
};

/** The emails that most users receive. They stand first. */
const FREQUENT = ['verification', 'password_reset', 'magic_link', 'email_code', 'invitation'];

const SHARED = 'shared';

/**
 * Returns each email, and then the texts that emails share, such as the greeting.
 * @param {Record<string, string>} texts
 * @param {Tenant} tenant
 * @returns {Template[]}
 */
function templatesOf(texts, tenant) {
  const keys = Object.keys(texts);
  const kinds = keys.flatMap((key) => /^mail\.(\w+)\.subject$/.exec(key)?.[1] ?? []);
  const emails = [...new Set([...FREQUENT, ...kinds])].map((kind) => ({
    kind,
    name: withBrand(texts[`mail.${kind}.subject`] ?? '', tenant).replace('{organization}', '…'),
    fields: Object.entries(PARTS)
      .map(([part, field]) => ({ ...field, key: `mail.${kind}.${part}` }))
      .filter(({ key }) => key in texts),
  }));
  const fields = keys.filter((key) => /^mail\.\w+$/.test(key)).map((key) => ({ key, label: key }));
  return [...emails, { kind: SHARED, name: t('Greeting and other shared texts'), fields }];
}

/** @param {PageProps} props */
export function Templates({ tenant, params: { language = 'en', search } }) {
  const { languages, query, saved, texts } = useTexts(language);
  /** @param {Template} template */
  const matches = ({ kind, name, fields }) =>
    containsWords([kind, name, ...fields.map(({ key }) => texts[key])].join(' '), search);
  /** @param {Template} template */
  const editor = ({ kind, name, fields }) => {
    const preview = { page: 'mail', kind: kind === SHARED ? 'verification' : kind };
    return html`<${TextEditor} tenant=${tenant} saved=${saved} name=${name} fields=${fields} preview=${preview} />`;
  };
  return html`
    <div class="filters"><${SearchFilter} label=${t('Search texts')} />${languageFilter(languages)}</div>
    <${Card}>
      ${table({
        query,
        rows: query.data && templatesOf(texts, tenant).filter(matches),
        columns: [
          { label: t('Email'), cell: ({ name }) => subject({ icon: 'mail', name }) },
          { label: t('Type'), cell: ({ kind }) => html`<code>${kind}</code>` },
          {
            label: t('Status'),
            cell: ({ fields }) =>
              fields.some(({ key }) => saved.texts[key]) ? status('good', t('Changed')) : t('Built in'),
          },
        ],
        details: { id: ({ kind }) => kind, content: editor },
        filters: ['search'],
        cursor: false,
        empty: { icon: 'search', text: t('Nothing matches your search.') },
      })}
    <//>`;
}
