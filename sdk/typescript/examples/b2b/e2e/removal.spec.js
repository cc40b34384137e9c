import { connectDevServer } from '@janua/sdk/testing';
import { expect, test } from '@playwright/test';

test('a removed member loses access at once, and the webhook frees the project', async () => {
  const devServer = await connectDevServer();
  const owner = await devServer.signIn({ role: 'owner' });
  const { organizationId } = owner;
  const member = await devServer.signIn({ role: 'member', organizationId });
  const body = new URLSearchParams({ name: 'Apollo', organization: organizationId });
  await member.fetch('/projects', { method: 'POST', body });
  const leadId = async () => (await (await owner.fetch('/api/projects')).json())[0].lead?.id;
  expect(await leadId()).toBe(member.id);

  await devServer.client.organizations.members.remove(organizationId, member.id);
  expect((await member.fetch('/api/projects')).status).toBe(403);
  await expect.poll(leadId, { timeout: 30_000 }).toBeUndefined();
});
