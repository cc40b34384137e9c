/** The structure of a page: heading, tabs and cards. */

import { useLayoutEffect } from 'preact/hooks';

import { html, t } from '../lib/index.js';
import { Icon } from './icon.js';

/**
 * @param {object} props
 * @param {string} props.title
 * @param {Markup} [props.lead]
 * @param {Markup} [props.picture]
 * @param {Markup} [props.actions]
 * @param {{ href: string, label: string }} [props.parent] the list that contains the page's subject
 * @param {Markup} props.children
 */
export function Page({ title, lead, picture, actions, parent, children }) {
  useLayoutEffect(() => {
    document.title = `${title} · Janua`;
  }, [title]);
  return html`
    ${parent && html`<a class="parent" href=${parent.href}><${Icon} name="chevronLeft" />${parent.label}</a>`}
    <div class="heading">
      ${picture}
      <div class="grow">
        <h1>${title}</h1>
        ${lead && html`<div class="lead">${lead}</div>`}
      </div>
      ${actions && html`<div class="actions">${actions}</div>`}
    </div>
    ${children}`;
}

/** @param {{ title?: string, description?: Markup, actions?: Markup, kind?: string, children?: Markup }} props */
export function Card({ title, description, actions, kind = '', children }) {
  return html`
    <section class="card ${kind}">
      ${
        title &&
        html`
        <header>
          <div class="grow">
            <h2>${title}</h2>
            ${description && html`<p class="lead">${description}</p>`}
          </div>
          ${actions && html`<div class="actions">${actions}</div>`}
        </header>`
      }
      ${children}
    </section>`;
}

/** On a phone, the row of tabs scrolls to the selected one. */
const CURRENT_TAB = {
  'aria-current': 'page',
  ref: (/** @type {HTMLElement | null} */ tab) => tab?.closest('ul')?.scrollTo(tab.offsetLeft - 100, 0),
};

/**
 * Shows tabs, and the component of the selected one. Only that component loads its data.
 * @template {object} Props
 * @param {{ name: string, label: string, component: (props: Props) => Markup }[]} all the first one is the default
 * @param {{ selected: string | undefined, href: (name: string) => string, props: Props }} options
 */
export function tabs(all, { selected, href, props }) {
  const current = all.find(({ name }) => name === selected) ?? all[0];
  return html`
    <nav aria-label=${t('Sections')}>
      <ul class="tabs">
        ${all.map(
          (tab) => html`<li><a href=${href(tab.name)} ...${tab === current && CURRENT_TAB}>${tab.label}</a></li>`,
        )}
      </ul>
    </nav>
    <${current?.component} key=${current?.name} ...${props} />`;
}

/** @param {{ href: string, kind?: string, children: Markup }} props */
export function ExternalLink({ href, kind = 'plain', children }) {
  return html`
    <a class="button ${kind}" href=${href} target="_blank" rel="noreferrer">${children}<${Icon} name="external" /></a>`;
}
