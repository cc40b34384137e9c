/** The console's part of `tests/browser/failures.rs`, which passes a setup link, a file for the session, and rows. */

import assert from 'node:assert/strict';
import { existsSync } from 'node:fs';
import test from 'node:test';

import { launch, Visitor } from './browser.mjs';

const { link, session, rows } = JSON.parse(process.argv[2]);

test(`the overview leads to each cause: ${rows.map(({ cause }) => cause).join(', ')}`, async (context) => {
  const browser = await launch();
  context.after(() => browser.close());
  const storageState = existsSync(session) ? session : undefined;
  const visitor = await Visitor.create(browser, undefined, { ignoreHTTPSErrors: true, storageState });
  const { page } = visitor;
  await page.goto(storageState ? new URL('/console/', link).href : link);
  if (!storageState) await page.getByRole('button', { name: 'passkey' }).click();
  await page.locator('.shell').waitFor();
  await visitor.context.storageState({ path: session });
  for (const { warning, cause, green } of rows) {
    await visitor.open('default/overview');
    const notice = page.locator('.notice').filter({ hasText: warning }).filter({ hasText: cause });
    await notice.getByRole('link', { name: 'Details' }).click();
    await page.getByRole('heading', { name: 'Overview', level: 1 }).waitFor({ state: 'detached' });
    await page.locator('main').getByText(cause).first().waitFor();
    await visitor.settle();
    assert.deepEqual(await page.locator('main .tag.good').filter({ hasText: green }).allInnerTexts(), [], warning);
  }
});
