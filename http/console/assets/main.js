/** Entry point of the console. */

import { render } from 'preact';

import { App } from './app.js';
import { watchHealth } from './lib/health.js';
import { html } from './lib/html.js';
import { language } from './lib/i18n.js';
import { applyScheme } from './lib/preferences.js';

document.documentElement.lang = language;
applyScheme();
watchHealth();
render(html`<${App} />`, /** @type {HTMLElement} */ (document.getElementById('app')));
