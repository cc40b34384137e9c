import { connectTrial } from '@janua/sdk/testing';
import { expect, test } from '@playwright/test';

test('an admin invites a colleague', async ({ context, page }) => {
  const trial = await connectTrial();
  const admin = await trial.signIn({ role: 'admin' });
  await context.addCookies(admin.cookies);

  const email = `${crypto.randomUUID()}@example.com`;
  await page.goto(`${trial.appUrl}/members`);
  await page.locator('[name=email]').fill(email);
  await page.getByRole('button', { name: 'Invite' }).click();

  const { links } = await trial.newestMail(email);
  await page.goto(links[0]);
  await expect(page.getByRole('main')).toContainText('Test company');
});
