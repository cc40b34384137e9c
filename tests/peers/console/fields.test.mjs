/** Compares the writable fields of the API with the forms of the console. `omissions.mjs` explains each difference. */

import assert from 'node:assert/strict';
import test, { after } from 'node:test';

import { launch, Visitor } from './browser.mjs';
import { OMISSIONS } from './omissions.mjs';
import { allPages, seed } from './seed.mjs';
import { Node } from './server.mjs';

const node = await Node.start();
const browser = await launch();
after(() => browser.close());
const visitor = await Visitor.signIn(browser, node);
const api = await (await node.send('GET /openapi.json')).json();

/** Returns the paths of the fields in a schema. A list is one field, and `*` stands for the keys of a map. */
function fieldsOf(schema, path = []) {
  if (schema.$ref) return fieldsOf(api.components.schemas[schema.$ref.split('/').at(-1)], path);
  const parts = schema.allOf ?? schema.oneOf ?? schema.anyOf ?? [];
  const members = Object.entries({ ...schema.properties, '*': schema.additionalProperties });
  const inner = [
    ...parts.flatMap((part) => fieldsOf(part, path)),
    ...members.flatMap(([name, member]) => (member?.constructor === Object ? fieldsOf(member, [...path, name]) : [])),
  ].filter((field) => field !== path.join('.') && !field.endsWith('*'));
  return inner.length > 0 ? inner : [path.join('.')];
}

/** Each entry is an operation and a field, such as `PATCH /users/{userId} email`. */
const writable = Object.entries(api.paths).flatMap(([path, methods]) =>
  Object.entries(methods).flatMap(([method, { requestBody }]) => {
    const schema = requestBody?.content['application/json']?.schema;
    const fields = schema ? new Set(fieldsOf(schema).filter(Boolean)) : [];
    return [...fields].map((field) => `${method.toUpperCase()} ${path} ${field}`);
  }),
);

/** Runs in the browser. Returns the fields that the actions of the page send, once their forms are filled. */
async function readActions() {
  const main = document.querySelector('script[src$="main.js"]').src;
  const { readForm } = await import(new URL('lib/values.js', main));
  const actionsIn = (element) => [element?.props?.action ?? [], element?._children?.map(actionsIn) ?? []].flat(Infinity);
  const pathsIn = (values, prefix) =>
    Object.entries(values ?? {})
      .filter(([, value]) => value != null)
      .flatMap(([name, value]) => [prefix + name, ...(value.constructor === Object ? pathsIn(value, `${prefix}${name}.`) : [])]);

  function sample({ type, choices }) {
    if (['checks', 'groups', 'users', 'organizations'].includes(type)) return [choices?.[0]?.value ?? 'id'];
    return { checkbox: true, mapping: [['a', 'b']], time: '2030-01-01' }[type] ?? choices?.at(-1)?.value ?? '1';
  }

  return actionsIn(document.getElementById('app')._children)
    .flatMap((action) => action.variants?.flatMap(({ actions }) => actions) ?? action)
    .filter(({ operation }) => operation)
    .flatMap(({ operation, fields = [], body }) => {
      const all = fields.map((field) => ({ ...field, isShown: undefined }));
      const { values } = readForm({ fields: all }, Object.fromEntries(all.map((field) => [field.name, sample(field)])));
      const sent = [...pathsIn(values, ''), ...pathsIn(body?.(values), '')];
      return sent.map((field) => `${operation} ${field.replace(/^(settings\.oauth\.)\w+/, '$1*')}`);
    });
}

/** Returns the fields of all forms, in a tenant that has each kind of resource. */
async function readForms() {
  const data = await seed(node, 'acme');
  const { id, api } = data.tenant;
  const login = { urls: ['ldaps://localhost:9'], bindDn: 'cn=janua', bindPassword: 'secret', enabled: false };
  const ldap = await api('POST /ldap-connections', { ...login, name: 'Corp', preset: 'openLdap', users: { baseDn: 'dc=corp' } });
  await api('PATCH /tenant', { settings: { oauth: { corp: { clientId: 'janua', issuer: 'https://login.example' } } } });
  await api('POST /permissions', { id: 'projects:read', name: 'Read projects' });
  const [server] = (await api('GET /resource-servers')).resourceServers;
  const grants = [{ role: 'viewer', tenantId: id }];
  await node.api('POST /admin/administrators', { name: 'Sam', email: 'sam@example.com', grants });

  const found = new Set();
  for (const page of [...allPages(data), `ldap/${ldap.id}/settings`, `ldap/${ldap.id}`, `applications?view=apis&row=${server.id}`]) {
    await visitor.open(`${id}/${page}`);
    for (const field of await visitor.page.evaluate(readActions)) found.add(field);
  }
  return [...found];
}

const inForms = await readForms();

/** A field of a new resource also counts if the form that changes the resource has it. */
function hasForm(entry) {
  const [method, path, field] = entry.split(' ');
  const isChange = (other) => other.replace(/\/{\w+} /, ' ') === `PATCH ${path} ${field}`;
  return inForms.includes(entry) || (method === 'POST' && inForms.some(isChange));
}

const missing = writable.filter((entry) => !hasForm(entry));

/** A pattern without a field covers all fields of its operation, and one that ends in `…` all that begin alike. */
const covers = (pattern, entry) =>
  pattern.endsWith('…') ? entry.startsWith(pattern.slice(0, -1)) : `${entry} `.startsWith(`${pattern} `);
const patterns = Object.values(OMISSIONS).flat();

test('each writable field of the API has a form in the console, or a reason for its omission', () => {
  assert.ok(writable.includes('PATCH /tenant settings.oauth.*.clientId'));
  assert.deepEqual(
    missing.filter((entry) => !patterns.some((pattern) => covers(pattern, entry))),
    [],
  );
});

test('each omission is still one', () => {
  assert.deepEqual(
    patterns.filter((pattern) => !missing.some((entry) => covers(pattern, entry))),
    [],
  );
});
