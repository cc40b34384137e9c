import escape from 'escape-html';

class Markup extends String {}

/** Tag for templates. It escapes each value except other templates, and omits `false` and `undefined`. */
function html(parts, ...values) {
  const render = (value) => (value instanceof Markup ? value : escape(value === false ? '' : (value ?? '')));
  return new Markup(String.raw({ raw: parts }, ...values.map((value) => [value].flat().map(render).join(''))));
}

function layout(title, content) {
  const link = (name, path, permission) => html`
    <janua-signed-in permission="${permission}">
      <a href="${path}" aria-current="${name === title ? 'page' : 'false'}">${name}</a>
    </janua-signed-in>`;
  return String(html`<!doctype html>
    <html lang="en">
    <meta name="viewport" content="width=device-width">
    <title>${title} – Trellis</title>
    <link rel="stylesheet" href="/style.css">
    <script type="module" src="/auth/elements.js"></script>
    <header>
      <a class="brand" href="/">Trellis</a>
      <nav>
        ${link('Projects', '/projects', 'projects:view')}
        ${link('Members', '/members', 'members:read')}
        ${link('Billing', '/billing', 'billing:read')}
      </nav>
      <janua-organization-switcher></janua-organization-switcher>
      <janua-user-button></janua-user-button>
    </header>
    <main>${content}</main>`);
}

const message = (title, text, action = 'Back to start', url = '/') => layout(title, html`
  <div class="message"><h1>${title}</h1><p>${text}</p><a class="primary" href="${url}">${action}</a></div>`);

export const welcome = () =>
  message('Room for every project', 'See what your team works on, and who leads it.', 'Get started', '/auth/login?page=sign-up');

export const forbidden = (visitor, denial) => message('No access', denial.message);

export const problem = (text) => message('That did not work', text);

function person({ firstName, lastName, email, username }, detail) {
  const name = [firstName, lastName].filter(Boolean).join(' ') || email || username;
  return html`<div class="person"><i aria-hidden="true">${[...name][0]}</i><div>${name}<small>${detail !== name && detail}</small></div></div>`;
}

const shownIn = ({ id }) => html`<input type="hidden" name="organization" value="${id}">`;

const projectCard = (organization, { id, name, lead, isFinished }, may) => html`
  <li class="card">
    <span class="tag ${!isFinished && 'active'}">${isFinished ? 'Finished' : 'Active'}</span>
    <h2>${name}</h2>
    <div class="row">
      ${lead ? person(lead) : html`<small>No lead</small>`}
      ${may.finish && !isFinished && html`<form method="post" action="/projects/${id}/finish">
        ${shownIn(organization)}
        <button>Finish</button>
      </form>`}
    </div>
  </li>`;

export const projects = (organization, all, may) => layout('Projects', html`
  <div class="row">
    <h1><small>${organization.name}</small> Projects</h1>
    ${may.create && html`<form method="post">
      ${shownIn(organization)}
      <input name="name" aria-label="Project name" placeholder="Project name" maxlength="80" required>
      <button class="primary">Add project</button>
    </form>`}
  </div>
  <ul class="grid">${all.map((project) => projectCard(organization, project, may))}</ul>`);

export function billing(organization, all) {
  const active = all.filter(({ isFinished }) => !isFinished).length;
  return layout('Billing', html`
    <h1><small>${organization.name}</small> Billing</h1>
    <ul class="grid">
      <li class="card"><small>Active projects</small><strong>${active}</strong></li>
      <li class="card"><small>Price for each</small><strong>$12</strong></li>
      <li class="card"><small>This month</small><strong>$${active * 12}</strong></li>
    </ul>`);
}

export const figure = (title, label, number) => layout(title, html`
  <h1>${title}</h1>
  <ul class="grid"><li class="card"><small>${label}</small><strong>${number}</strong></li></ul>`);

const NOTICES = new Map([['invited', 'Invitation created.'], ['saved', 'Role saved.'], ['removed', 'Member removed.']]);

/** A member's `role` is the key of a system role or tenant role, or the id of a custom role. */
const keyOf = ({ id, isSystem, isTenantRole }) => (isSystem || isTenantRole ? id.replace('role_', '') : id);

const roleSelect = (roles, selected) => html`
  <select name="role" aria-label="Role">
    ${roles.map((role) => html`<option value="${keyOf(role)}" ${keyOf(role) === selected && 'selected'}>${role.name}</option>`)}
  </select>`;

const roleTag = ({ role, roleSource }, roles) => html`
  <span class="tag">${roles.find((one) => keyOf(one) === role)?.name}${roleSource === 'groups' && ' (from groups)'}</span>`;

/** Janua refuses a new role for a member whose groups decide it, so that row has no menu. */
const memberRow = (organization, member, roles, isEditable) => html`
  <li class="row">
    ${person(member, member.email)}
    ${isEditable
      ? html`<form method="post" action="/members/${member.id}/role">
          ${shownIn(organization)}
          ${member.roleSource === 'groups' ? roleTag(member, roles) : html`${roleSelect(roles, member.role)} <button>Save</button>`}
          <button class="danger" formaction="/members/${member.id}/remove">Remove</button>
        </form>`
      : roleTag(member, roles)}
  </li>`;

export const members = ({ organization, user, members, roles, may, done }) => layout('Members', html`
  <div class="row">
    <h1><small>${organization.name}</small> Members</h1>
    ${may.invite && html`<form method="post">
      ${shownIn(organization)}
      <input name="email" inputmode="email" autocapitalize="none" aria-label="Email address" placeholder="Email address" required>
      ${roleSelect(roles, 'contributor')}
      <button class="primary">Invite</button>
    </form>`}
  </div>
  ${NOTICES.has(done) && html`<p role="status">${NOTICES.get(done)}</p>`}
  <ul class="list">
    ${members
      .toSorted((a, b) => (a.email ?? a.username).localeCompare(b.email ?? b.username))
      .map((member) => memberRow(organization, member, roles, may.manage && member.id !== user.id))}
  </ul>`);
