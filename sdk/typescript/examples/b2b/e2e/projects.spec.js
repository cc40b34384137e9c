import { connectDevServer } from '@janua/sdk/testing';
import { expect, test } from '@playwright/test';

test('a contributor adds a project, which only colleagues see', async () => {
  const devServer = await connectDevServer();
  const contributor = await devServer.signIn({ role: 'contributor' });
  const { organizationId } = contributor;
  const viewer = await devServer.signIn({ role: 'viewer', organizationId });
  const outsider = await devServer.signIn({ role: 'owner' });

  const form = { method: 'POST', body: new URLSearchParams({ name: 'Apollo', organization: organizationId }) };
  expect((await viewer.fetch('/projects', form)).status).toBe(403);
  expect((await contributor.fetch('/projects', form)).status).toBe(303);
  expect(await (await viewer.fetch('/projects')).text()).toContain('Apollo');
  expect(await (await outsider.fetch('/projects')).text()).not.toContain('Apollo');
});
