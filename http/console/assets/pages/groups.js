/** Groups of the tenant: the list, the groups of one user, and the members and settings of one group. */

import {
  actionButton,
  actionCard,
  Card,
  FormCard,
  Id,
  loaded,
  NameOf,
  Page,
  PAGE_SIZE,
  person,
  rowActions,
  SearchFilter,
  status,
  subject,
  table,
  tabs,
  tags,
} from '../components/index.js';
import { action, formatNumber, html, link, plural, providerName, request, t, useQuery } from '../lib/index.js';

/** @type {Record<string, string>} */
const SOURCES = { api: t('Console or API'), scim: t('Directory sync') };

/** @param {Api.Group} group */
const obstacleOf = ({ source }) => (source.startsWith('ldp_') ? t('Change this in the LDAP directory.') : undefined);

/** @type {Column<Api.Group>[]} */
const COLUMNS = [
  {
    label: t('Group'),
    cell: ({ id, name, description }) => subject({ name, detail: description ?? '', href: link(`groups/${id}`) }),
  },
  { label: t('Members'), cell: (group) => formatNumber(group.memberCount) },
  { label: t('Source'), cell: (group) => SOURCES[group.source] ?? 'LDAP' },
];

/**
 * The column with the reason for a membership.
 * @param {Api.Group[]} held all groups of the member
 * @param {(group: Api.Group) => boolean} isDirect
 * @returns {Column<Api.Group>}
 */
function reasonColumn(held, isDirect) {
  return {
    label: t('Membership'),
    cell(group) {
      const names = held.filter(({ memberOf }) => memberOf.includes(group.id)).map(({ name }) => name);
      const inherited = names.length > 0 && t('Through {names}', { names: names.join(', ') });
      return [isDirect(group) && t('Direct'), inherited].filter(Boolean).join(' · ');
    },
  };
}

/** @type {Field<'name' | 'description'>[]} */
const FIELDS = [
  { name: 'name', label: t('Name'), isRequired: true, hint: t('Applications receive it in the claim "groups".') },
  { name: 'description', label: t('Description') },
];

const createGroup = action({
  operation: 'POST /groups',
  role: 'admin',
  label: t('Create group'),
  icon: 'plus',
  fields: FIELDS,
  success: ({ name }) => t('Created {name}.', { name }),
  next: ({ id }) => link(`groups/${id}`),
});

/** @param {PageProps} props */
export function Groups(props) {
  return html`<${props.params.user ? GroupsOfUser : AllGroups} ...${props} />`;
}

/** @param {PageProps} props */
function AllGroups({ params: { search, cursor } }) {
  const query = useQuery(request('GET /groups', { query: { search, cursor, limit: PAGE_SIZE } }));
  const lead = t('Teams of your own users. Use them to decide who may open an application.');
  return html`
    <${Page} title=${t('Groups')} lead=${lead} actions=${actionButton(createGroup, 'primary')}>
      <div class="filters"><${SearchFilter} label=${t('Search groups')} /></div>
      <${Card}>
        ${table({
          query,
          rows: query.data?.groups,
          columns: COLUMNS,
          filters: ['search'],
          empty: {
            icon: 'layers',
            text: t('There are no groups yet.'),
            action: createGroup,
            example: { name: 'Engineering' },
          },
        })}
      <//>
    <//>`;
}

/** @param {PageProps} props */
function GroupsOfUser({ params: { user: userId = '' } }) {
  const list = request('GET /users/{userId}/groups', { path: { userId }, query: { limit: 100 } });
  const query = useQuery(list, { allOf: 'groups' });
  const add = addMember(t('Add to group'), { label: t('Group'), type: 'groups' }, (groupId) => ({ groupId, userId }));
  const lead = html`
    <div class="actions"><${NameOf} kind="users" id=${userId} />${query.data?.effective === false && effect(false)}</div>`;
  const parent = { href: link(`users/${userId}`), label: t('User') };
  return html`
    <${Page} title=${t('Groups')} lead=${lead} parent=${parent} actions=${actionButton(add, 'primary')}>
      <${Card}>
        ${table({
          query,
          rows: query.data?.groups,
          cursor: false,
          columns: [
            ...COLUMNS,
            reasonColumn(query.data?.groups ?? [], ({ inherited }) => !inherited),
            { label: t('Actions'), isActions: true, cell: (group) => !group.inherited && removeMember(group, userId) },
          ],
          empty: { icon: 'layers', text: t('The user belongs to no group.') },
        })}
      <//>
    <//>`;
}

/** @typedef {{ group: Api.Group, tenant: Tenant, params: PageProps['params'] }} TabProps */

const TABS = [
  { name: 'members', label: t('Members'), component: Members },
  { name: 'member-of', label: t('Member of'), component: MemberOf },
  { name: 'settings', label: t('Settings'), component: Settings },
];

/** @param {PageProps} props */
export function Group({ tenant, id, tab, params }) {
  const query = useQuery(request('GET /groups/{groupId}', { path: { groupId: id } }));
  const members = query.data && plural(query.data.memberCount, '{count} member', '{count} members');
  const href = (/** @type {string} */ tab) => link(`groups/${id}/${tab}`);
  const add = addMember(t('Add member'), { label: t('User'), type: 'users' }, (userId) => ({ groupId: id, userId }));
  return html`
    <${Page}
      title=${query.data?.name ?? t('Group')}
      lead=${members && html`<div class="actions">${members}${query.data?.source.startsWith('ldp_') && tags(['LDAP'])}<${Id} value=${id} /></div>`}
      parent=${{ href: link('groups'), label: t('Groups') }}
      actions=${query.data && actionButton({ ...add, obstacle: obstacleOf(query.data) }, 'primary')}
    >
      ${loaded(query, (group) => tabs(TABS, { selected: tab, href, props: { group, tenant, params } }))}
    <//>`;
}

/** @param {TabProps} props */
function Members({ group, params: { cursor } }) {
  const query = useQuery(
    request('GET /groups/{groupId}/members', { path: { groupId: group.id }, query: { cursor, limit: PAGE_SIZE } }),
  );
  return html`
    <${Card}>
      ${table({
        query,
        rows: query.data?.members,
        columns: [
          {
            label: t('Member'),
            cell: (user) => person(user, link(`users/${user.id}`)),
          },
          { label: t('Membership'), cell: (user) => effect(user.effective) },
          { label: t('Actions'), isActions: true, cell: (user) => removeMember(group, user.id) },
        ],
        empty: { icon: 'users', text: t('The group has no direct members.') },
      })}
    <//>`;
}

/** @param {TabProps} props */
function MemberOf({ group }) {
  const query = useQuery(request('GET /groups', { query: { limit: 100 } }), { allOf: 'groups' });
  const all = new Map(query.data?.groups.map((one) => [one.id, one]));
  // The loop also visits the ids that it adds.
  const ids = new Set(group.memberOf);
  for (const id of ids) all.get(id)?.memberOf.forEach((next) => ids.add(next));
  const given = [...ids].flatMap((id) => all.get(id) ?? []);
  const edit = action({
    operation: 'PATCH /groups/{groupId}',
    path: { groupId: group.id },
    role: 'admin',
    label: t('Save'),
    title: t('Member of'),
    description: t('The members of this group inherit these groups. Removing one ends its access at once.'),
    current: group,
    fields: [{ name: 'memberOf', label: t('Groups'), type: 'groups' }],
    success: t('Saved {name}.', { name: group.name }),
  });
  return html`
    <${FormCard} action=${edit} />
    <${Card} title=${t('All inherited groups')}>
      ${table({
        query,
        rows: query.data && given,
        cursor: false,
        columns: [...COLUMNS, reasonColumn(given, ({ id }) => group.memberOf.includes(id))],
        empty: { icon: 'layers', text: t('Its members inherit no other groups.') },
      })}
    <//>`;
}

/** @param {boolean} isEffective */
function effect(isEffective) {
  return isEffective ? status('good', t('Active')) : status('warn', t('Awaits email verification'));
}

/**
 * @param {string} label
 * @param {Pick<Field, 'label' | 'type'>} field the side of the membership that the administrator picks
 * @param {(id: string) => { groupId: string, userId: string }} pathOf
 */
function addMember(label, field, pathOf) {
  return action({
    operation: 'PUT /groups/{groupId}/members/{userId}',
    pathOf: (values) => pathOf(values.local?.id ?? 'ID'),
    role: 'admin',
    label,
    icon: 'plus',
    fields: [{ ...field, name: 'local.id', isSingle: true, isRequired: true }],
    body: () => /** @type {never} */ (undefined),
    success: t('Member added.'),
  });
}

/** @type {(group: Api.Group, userId: string) => Markup} */
function removeMember(group, userId) {
  const { id: groupId, name } = group;
  return rowActions(
    action({
      operation: 'DELETE /groups/{groupId}/members/{userId}',
      path: { groupId, userId },
      role: 'admin',
      label: t('Remove'),
      title: t('Remove member'),
      obstacle: obstacleOf(group),
      isDestructive: true,
      description: t('The user loses the access that {name} grants. The account remains.', { name }),
      success: t('Member removed.'),
    }),
  );
}

/** @param {TabProps} props */
function Settings({ group, tenant }) {
  const { id: groupId, name } = group;
  const edit = action({
    operation: 'PATCH /groups/{groupId}',
    path: { groupId },
    role: 'admin',
    label: t('Save'),
    title: t('Profile'),
    current: group,
    obstacle: obstacleOf(group),
    fields: [...FIELDS, { name: 'externalId', label: t('External ID') }],
    success: t('Saved {name}.', { name }),
  });
  const remove = action({
    operation: 'DELETE /groups/{groupId}',
    path: { groupId },
    role: 'admin',
    label: t('Delete group'),
    isDestructive: true,
    description: t('Its members lose the access that it grants. Their accounts remain.'),
    confirmation: name,
    // A group that has vanished from its directory has no members, and may be deleted.
    obstacle: group.memberCount > 0 ? obstacleOf(group) : undefined,
    success: t('Deleted {name}.', { name }),
    next: () => link('groups'),
  });
  if (group.source.startsWith('ldp_'))
    return [html`<${FormCard} action=${edit} />`, actionCard(t('Danger zone'), [remove])];
  // GitHub has no OpenID Connect for users, and therefore no claims.
  const providers = Object.entries(tenant.settings.oauth).filter(([id]) => id !== 'github');
  const description = t(
    'At each sign-in, the user is added to this group if the provider sends one of these names, and removed from it otherwise.',
  );
  return html`
    <${FormCard} action=${edit} />
    <${Card} title=${t('Members from providers')} description=${description}>
      ${table({
        query: { data: tenant },
        rows: providers.map(([id, provider]) => mappingOf(groupId, id, provider)),
        cursor: false,
        columns: [
          { label: t('Provider'), cell: ({ edit }) => edit.title },
          { label: t('Groups at the provider'), cell: ({ names }) => (names.length ? tags(names) : t('none')) },
          { label: t('Actions'), isActions: true, cell: ({ edit }) => rowActions(edit) },
        ],
        empty: { icon: 'signIn', text: t('Set up a provider under "Sign-in" first.') },
      })}
    <//>
    ${actionCard(t('Danger zone'), [remove])}`;
}

/**
 * The entries of a provider's `groupMapping` for one group.
 * @param {string} groupId
 * @param {string} id
 * @param {Tenant['settings']['oauth'][string]} provider
 */
function mappingOf(groupId, id, { groupsClaim, groupMapping }) {
  const names = groupMapping.filter((entry) => entry.groupId === groupId).map(({ group }) => group);
  const others = groupMapping.filter((entry) => entry.groupId !== groupId);
  const edit = action({
    operation: 'PATCH /tenant',
    role: 'admin',
    label: t('Edit'),
    submitLabel: t('Save'),
    title: providerName(id),
    initial: { local: { names, groupsClaim } },
    fields: [
      { name: 'local.names', label: t('Groups at the provider'), type: 'lines', hint: t('One per line.') },
      {
        name: 'local.groupsClaim',
        label: t('Groups claim'),
        placeholder: 'groups',
        hint: t('It applies to all groups of this provider.'),
      },
    ],
    body: ({ local: { names, groupsClaim = null } }) => {
      const groupMapping = [...others, ...names.map((/** @type {string} */ group) => ({ group, groupId }))];
      return { settings: { oauth: { [id]: { groupsClaim, groupMapping } } } };
    },
    success: t('Saved {name}.', { name: providerName(id) }),
  });
  return { names, edit };
}
