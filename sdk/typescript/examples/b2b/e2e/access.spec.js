import { connectDevServer } from '@janua/sdk/testing';
import { expect, test } from '@playwright/test';

test('the staff page admits your staff, and no owner of a customer', async () => {
  const devServer = await connectDevServer();
  const [colleague, owner] = [await devServer.signIn(), await devServer.signIn({ role: 'owner' })];
  const [staff] = (await devServer.client.groups.list({ search: 'staff' })).groups;
  await devServer.client.groups.members.add(staff.id, colleague.id);
  expect((await colleague.fetch('/staff')).status).toBe(200);
  expect((await owner.fetch('/staff')).status).toBe(403);
});

test('the reports need a plan with that feature', async () => {
  const devServer = await connectDevServer();
  const owner = await devServer.signIn({ role: 'owner' });
  expect((await (await owner.fetch('/reports')).json()).error.code).toBe('feature_not_enabled');
  await devServer.client.organizations.update(owner.organizationId, { features: ['app:reports'] });
  expect((await owner.fetch('/reports')).status).toBe(200);
});
