/** Icons: strokes on a grid of 24 by 24. */

import { html } from '../lib/index.js';
import { LOGOS } from './logos.js';

const CIRCLE = 'M12 3a9 9 0 1 0 0 18 9 9 0 0 0 0-18';

export const ICONS = {
  activity: 'M3 12h4l3-8 4 16 3-8h4',
  alert: 'M10.3 4 2.6 17.5A2 2 0 0 0 4.3 20.5h15.4a2 2 0 0 0 1.7-3L13.7 4a2 2 0 0 0-3.4 0M12 9.5v4M12 17h.01',
  apps: 'M4 4h6v6H4zM14 4h6v6h-6zM4 14h6v6H4zM14 14h6v6h-6z',
  archive: 'M3 4h18v5H3zM5 9v11h14V9M10 13h4',
  ban: `${CIRCLE}M5.7 5.7l12.6 12.6`,
  brush:
    'M12 3a9 9 0 0 0 0 18c2 0 2-1.5 1.5-2.8S14 16 16 16h1.5c2.5 0 3.5-2 3.5-4.5C21 7 17 3 12 3M7.5 12h.01M10 7.5h.01M15.5 8.5h.01',
  building: 'M5 21V4h10v17M15 10h4v11M3 21h18M9 8h2M9 12h2M9 16h2',
  check: 'M5 12.5l4.5 4.5L19 7',
  chevronDown: 'M6 9l6 6 6-6',
  chevronLeft: 'M15 6l-6 6 6 6',
  chevronRight: 'M9 6l6 6-6 6',
  clock: `${CIRCLE}M12 7v5l3 2`,
  close: 'M6 6l12 12M18 6 6 18',
  code: 'M8 7l-5 5 5 5M16 7l5 5-5 5',
  copy: 'M9 9h11v11H9zM5 15H4V4h11v1',
  download: 'M12 4v11M7 11l5 5 5-5M4 20h16',
  external: 'M14 4h6v6M20 4l-9 9M18 14v6H4V6h6',
  globe: `${CIRCLE}M3 12h18M12 3c-5 5-5 13 0 18M12 3c5 5 5 13 0 18`,
  home: 'M4 10.5 12 3.5l8 7V20h-5.5v-6h-5v6H4z',
  info: `${CIRCLE}M12 11v5M12 8h.01`,
  key: 'M8 11.5a4.5 4.5 0 1 0 0 9 4.5 4.5 0 0 0 0-9M11.2 12.8 20 4M16.5 7.5l3 3',
  layers: 'M12 3l9 5-9 5-9-5zM3 12.5l9 5 9-5M3 17l9 5 9-5',
  link: 'M10 14a4.5 4.5 0 0 0 6.4 0l3-3A4.5 4.5 0 0 0 13 4.6l-1 1M14 10a4.5 4.5 0 0 0-6.4 0l-3 3a4.5 4.5 0 0 0 6.4 6.4l1-1',
  list: 'M9 6h11M9 12h11M9 18h11M4.5 6h.01M4.5 12h.01M4.5 18h.01',
  lock: 'M5 11h14v10H5zM8 11V7a4 4 0 0 1 8 0v4',
  mail: 'M3 5h18v14H3zM3 7l9 6.5L21 7',
  menu: 'M4 6h16M4 12h16M4 18h16',
  minus: 'M6 12h12',
  monitor: 'M3 4h18v12H3zM8 20h8M12 16v4',
  phone: 'M7 3h10v18H7zM12 17.5h.01',
  plus: 'M12 5v14M5 12h14',
  refresh: 'M20 4v5h-5M19.5 9A8 8 0 1 0 20 13',
  search: 'M11 4a7 7 0 1 0 0 14 7 7 0 0 0 0-14M21 21l-5-5',
  selector: 'M8 9l4-4 4 4M8 15l4 4 4-4',
  send: 'M21 3 10.5 13.5M21 3l-6.5 18-4-7.5L3 9.5z',
  server: 'M3 4h18v6.5H3zM3 13.5h18V20H3zM7 7.3h.01M7 16.8h.01',
  shield: 'M12 3l8 3v6c0 4.5-3.2 7.7-8 9-4.8-1.3-8-4.5-8-9V6zM9 12l2 2 4-4',
  signIn: 'M14 4h6v16h-6M10 8l4 4-4 4M14 12H3',
  signOut: 'M10 4H4v16h6M17 8l4 4-4 4M21 12H10',
  star: 'M12 3.5l2.6 5.5 5.9.8-4.3 4.2 1 5.9-5.2-2.9-5.2 2.9 1-5.9L3.5 9.8l5.9-.8z',
  terminal: 'M4 7l5 5-5 5M12 18h8',
  upload: 'M12 16V5M7 9l5-5 5 5M4 20h16',
  user: 'M12 4a4 4 0 1 0 0 8 4 4 0 0 0 0-8M5 21a7 6 0 0 1 14 0',
  users:
    'M9 4a3.8 3.8 0 1 0 0 7.6A3.8 3.8 0 0 0 9 4M2.5 20.5a6.5 5.5 0 0 1 13 0M16 4.3a3.8 3.8 0 0 1 0 7M18.5 15.7c1.8 1 3 2.7 3 4.8',
};

/**
 * @param {string} name
 * @returns {name is keyof typeof LOGOS}
 */
const isLogo = (name) => Object.hasOwn(LOGOS, name);

/**
 * Returns the logo of a provider or product, such as `Next.js`.
 * @type {(name: string, fallback: IconName) => IconName}
 */
export function logoOf(name, fallback) {
  const key = name.toLowerCase().replaceAll('.', '');
  return isLogo(key) ? key : fallback;
}

/** @param {{ name: IconName }} props */
export function Icon({ name }) {
  if (!isLogo(name))
    return html`<svg class="icon" viewBox="0 0 24 24" aria-hidden="true"><path d=${ICONS[name]} /></svg>`;
  return html`
    <svg class="icon mark" viewBox="0 0 24 24" aria-hidden="true">
      ${Object.entries(LOGOS[name]).map(([color, shape]) => html`<path fill=${color} d=${shape} />`)}
    </svg>`;
}
