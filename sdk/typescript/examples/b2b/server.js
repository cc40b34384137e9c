import { JanuaError, verifyWebhook } from '@janua/sdk';
import { januaMiddleware, requireAuth } from '@janua/sdk/express';
import express from 'express';

import * as pages from './pages.js';
import * as projects from './projects.js';

const { JANUA_APP_URL, JANUA_WEBHOOK_SECRET, PORT = 4000 } = process.env;

const app = express();
app.set('trust proxy', 'loopback'); // a reverse proxy on this machine reports the visitor's IP address
app.use(express.static('public'));
app.use(express.urlencoded());
app.use(januaMiddleware({ forbiddenPage: pages.forbidden }));

app.get('/', ({ visitor }, response) => {
  if (!visitor.user) return response.send(pages.welcome());
  response.redirect('/projects');
});

// These pages are for signed-in users. A guard with a permission would also admit access keys.
app.use(['/projects', '/billing', '/reports', '/members'], requireAuth());

// Another tab may have switched the organization since a form was shown.
function sameOrganization({ visitor, body }, response, next) {
  if (body?.organization === visitor.organization.id) return next();
  response.status(409).send(pages.problem('Your organization has changed. Reload the page.'));
}

// The organization always comes from the visitor, never from the URL or a form.
app.get('/projects', requireAuth('projects:view'), ({ visitor }, response) => {
  const may = { create: visitor.has('projects:create'), finish: visitor.has('projects:finish') };
  response.send(pages.projects(visitor.organization, projects.list(visitor.organization.id), may));
});

app.post('/projects', requireAuth('projects:create'), sameOrganization, async ({ visitor, body }, response) => {
  const name = String(body?.name ?? '').trim();
  if (!name || name.length > 80) return response.status(400).send(pages.problem('A name has 1 to 80 characters.'));
  const { id } = projects.create(visitor.organization.id, name, visitor.user);
  await visitor.recordEvent({ type: 'project.created', target: { type: 'project', id, name } });
  response.redirect(303, '/projects');
});

app.post('/projects/:id/finish', requireAuth('projects:finish'), sameOrganization, async ({ visitor, params }, response) => {
  const project = projects.finish(visitor.organization.id, params.id);
  if (project) await visitor.recordEvent({ type: 'project.finished', target: { type: 'project', id: project.id, name: project.name } });
  response.redirect(303, '/projects');
});

app.get('/billing', requireAuth('billing:read'), ({ visitor }, response) => {
  response.send(pages.billing(visitor.organization, projects.list(visitor.organization.id)));
});

// Only you manage the tenant's groups. Any customer could obtain a permission, by creating an organization.
app.get('/staff', requireAuth({ group: 'staff' }), (request, response) => {
  response.send(pages.figure('Staff', 'Projects of all customers', projects.count()));
});

// Scripts and apps send an access token or an access key instead of the cookie.
app.get('/api/projects', requireAuth('projects:view'), ({ visitor }, response) => {
  response.json(projects.list(visitor.accessKey?.organizationId ?? visitor.organization.id));
});

app.get('/reports', requireAuth('projects:view', { feature: 'app:reports' }), ({ visitor }, response) => {
  response.send(pages.figure('Reports', 'Projects', projects.list(visitor.organization.id).length));
});

// `visitor.client` acts as the user, so Janua decides who may give which role.
app.get('/members', requireAuth('members:read', 'roles:read'), async ({ visitor, query }, response) => {
  const { client, organization, user } = visitor;
  const members = [];
  for await (const member of client.organizations.members.list(organization.id)) members.push(member);
  const { roles } = await client.roles.list({ organizationId: organization.id });
  const may = { invite: visitor.has('invites:write'), manage: visitor.has('members:write') };
  response.send(pages.members({ organization, user, members, roles, may, done: query.done }));
});

app.post('/members', requireAuth('invites:write'), sameOrganization, async ({ visitor, body }, response) => {
  await visitor.client.organizations.invites.create(visitor.organization.id, { email: body?.email, role: body?.role });
  response.redirect(303, '/members?done=invited');
});

app.post('/members/:id/role', requireAuth('members:write'), sameOrganization, async ({ visitor, params, body }, response) => {
  await visitor.client.organizations.members.updateRole(visitor.organization.id, params.id, { role: body?.role });
  response.redirect(303, '/members?done=saved');
});

app.post('/members/:id/remove', requireAuth('members:write'), sameOrganization, async ({ visitor, params }, response) => {
  await visitor.client.organizations.members.remove(visitor.organization.id, params.id);
  response.redirect(303, '/members?done=removed');
});

// A webhook has no session, so this route has no guard. The signature authenticates it.
app.post('/webhooks', express.raw({ type: 'application/json' }), async ({ body, headers }, response) => {
  const { type, organizationId, data } = await verifyWebhook(body, headers, JANUA_WEBHOOK_SECRET);
  if (type === 'organization.member_removed') projects.removeLead(organizationId, data.object.id);
  if (type === 'organization.member_suspended') projects.removeLead(organizationId, data.object.id);
  if (type === 'user.suspended') projects.removeLeadEverywhere(data.object.id);
  if (type === 'organization.deleted') projects.removeAll(organizationId);
  response.sendStatus(204);
});

app.use((error, request, response, next) => {
  if (!(error instanceof JanuaError)) return next(error);
  response.status(error.status || 503).send(pages.problem(error.message));
});

app.listen(PORT).on('listening', () => console.log(`Trellis runs at ${JANUA_APP_URL}`));
