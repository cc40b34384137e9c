/** Additions to a page that is readable without them: search, highlighting, copy buttons and navigation. */

import { element } from './element.js';
import './search.js';

const LANGUAGES = { console: 'shell-session', caddyfile: 'nginx', apache: 'nginx' };

function addCopyButton(code) {
  const button = element('button', { className: 'copy', ariaLive: 'polite' }, 'Copy');
  button.onclick = async () => {
    try {
      await navigator.clipboard.writeText(code.textContent.trimEnd());
      button.textContent = 'Copied';
    } catch {
      // The clipboard needs HTTPS or localhost.
      getSelection().selectAllChildren(code);
      button.textContent = document.execCommand('copy') ? 'Copied' : 'Selected';
    }
    setTimeout(() => (button.textContent = 'Copy'), 2000);
  };
  const frame = element('div', { className: 'code' });
  frame.dataset.language = code.className.replace('language-', '');
  code.parentElement.replaceWith(frame);
  frame.append(code.parentElement, button);
}

function toNode(token) {
  if (typeof token === 'string') return token;
  const className = ['token', token.type, token.alias ?? []].flat().join(' ');
  return element('span', { className }, ...[token.content].flat().map(toNode));
}

async function highlight(blocks) {
  await import('./vendor/prism.js');
  // The REST reference has request lines without a version.
  Prism.languages.insertBefore('http', 'header', { keyword: /^(?:GET|POST|PUT|PATCH|DELETE)\b/m, variable: /{\w+}/ });
  for (const code of blocks) {
    const name = code.className.replace('language-', '');
    const grammar = Prism.languages[LANGUAGES[name] ?? name];
    if (grammar) code.replaceChildren(...Prism.tokenize(code.textContent, grammar).map(toNode));
  }
}

/** Marks the last heading above the upper part of the window in the list "On this page". */
function followOutline() {
  const links = [...document.querySelectorAll('.outline a')];
  const top = (link) => document.getElementById(link.getAttribute('href').slice(1)).getBoundingClientRect().top;
  const current = links.findLast((link) => top(link) < 120);
  for (const link of links) link.ariaCurrent = link === current ? 'location' : null;
}

function revealCurrentPage() {
  const contents = document.querySelector('.contents');
  const top = contents.querySelector('[aria-current]').offsetTop;
  if (top > contents.clientHeight - 80) contents.scrollTop = top - contents.clientHeight / 2;
}

const blocks = document.querySelectorAll('pre > code');
blocks.forEach(addCopyButton);
if (blocks.length > 0) highlight(blocks);

for (const heading of document.querySelectorAll('article :is(h2, h3):not(:has(a))'))
  heading.append(element('a', { href: `#${heading.id}` }, ...heading.childNodes));

// A link opens an image in its full size.
for (const image of document.querySelectorAll('article img:not(a img)')) {
  const link = element('a', { href: image.src });
  image.replaceWith(link);
  link.append(image);
}

revealCurrentPage();
document.querySelector('.contents').addEventListener('toggle', revealCurrentPage);
addEventListener('scroll', followOutline, { passive: true });
