/** Entry point for the sign-in pages, which have no Preact: shows a banner while the cluster has no quorum. */

import { checkHealth, describeOutage, outage, RECOVERY_GUIDE, watchHealth } from './lib/health.js';
import { t } from './lib/i18n.js';

const banner = Object.assign(document.createElement('div'), { className: 'problem', role: 'alert' });
const guide = Object.assign(document.createElement('a'), { href: RECOVERY_GUIDE, textContent: t('Recovery guide') });
const advice = t('If these nodes are lost for good, run {command} on a remaining, running node.', {
  command: '"janua cluster recover"',
});
const text = banner.appendChild(document.createElement('p'));

outage.subscribe(() => {
  if (!outage.value) return banner.remove();
  const steps = outage.value.unreachable?.length ? [advice, ' '] : [];
  text.replaceChildren(describeOutage(outage.value), ' ', ...steps, guide);
  document.querySelector('main')?.prepend(banner);
});
checkHealth();
watchHealth();
