/** The console's part of `tests/browser/failures.rs`, which passes a setup link and the broken parts of each node. */

import assert from 'node:assert/strict';
import test, { after } from 'node:test';

import { launch, Visitor } from './browser.mjs';

const browser = await launch();
after(() => browser.close());

for (const { link, rows } of JSON.parse(process.argv[2])) {
  test(`the overview leads to each cause at ${new URL(link).host}`, async () => {
    const visitor = await Visitor.create(browser, undefined, { ignoreHTTPSErrors: true });
    const { page } = visitor;
    await page.goto(link);
    await page.getByRole('button', { name: 'passkey' }).click();
    await page.locator('.shell').waitFor();
    for (const { warning, cause, green } of rows) {
      await visitor.open('default/overview');
      const notice = page.locator('.notice').filter({ hasText: warning }).filter({ hasText: cause });
      await notice.getByRole('link', { name: 'Details' }).click();
      await page.getByRole('heading', { name: 'Overview', level: 1 }).waitFor({ state: 'detached' });
      await page.locator('main').getByText(cause).first().waitFor();
      await visitor.settle();
      assert.deepEqual(await page.locator('main .tag.good').filter({ hasText: green }).allInnerTexts(), [], warning);
    }
    await visitor.context.close();
  });
}
