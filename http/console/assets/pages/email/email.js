/** Email: its delivery, its templates, and for operators the outbox. */

import { Page, tabs } from '../../components/index.js';
import { allows, html, link, t } from '../../lib/index.js';
import { placesOf } from '../settings/section.js';
import { Delivery, SENDER } from './delivery.js';
import { Outbox } from './outbox.js';
import { Templates } from './templates.js';

const TABS = [
  { name: 'delivery', label: t('Delivery'), component: Delivery },
  { name: 'templates', label: t('Templates'), component: Templates },
];

const OUTBOX = { name: 'outbox', label: t('Outbox'), component: Outbox };

export const emailPlaces = () => [
  { label: t('Set up SMTP'), keywords: 'webhook mail.smtpUrl', tab: 'delivery' },
  ...placesOf(SENDER, { tab: 'delivery' }),
  { label: t('Templates'), keywords: 'templates subject', tab: 'templates' },
  ...(allows('operator') ? [{ label: OUTBOX.label, tab: OUTBOX.name }] : []),
];

/** @param {PageProps} props */
export function Email(props) {
  const all = allows('operator') ? [...TABS, OUTBOX] : TABS;
  // Without a mail server, the emails are in the outbox.
  const selected = props.id || (props.tenant.mailServer === 'none' ? 'outbox' : 'delivery');
  return html`
    <${Page} title=${t('Email')} lead=${t('Verification, password resets and invitations depend on it.')}>
      ${tabs(all, { selected, href: (tab) => link(`email/${tab}`), props })}
    <//>`;
}
