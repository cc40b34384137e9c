import { connectDevServer } from '@janua/sdk/testing';
import { expect, test } from '@playwright/test';

test('an admin invites a colleague', async ({ context, page }) => {
  const devServer = await connectDevServer();
  const admin = await devServer.signIn({ role: 'admin' });
  await context.addCookies(admin.cookies);

  const email = `${crypto.randomUUID()}@example.com`;
  await page.goto(`${devServer.appUrl}/members`);
  await page.locator('[name=email]').fill(email);
  await page.getByRole('button', { name: 'Invite' }).click();

  const { links } = await devServer.newestMail(email);
  await page.goto(links[0]);
  await expect(page.getByRole('main')).toContainText('Test company');
});
