/** The module with the custom elements. `applications/examples.test.js` uses them in Chromium. */
import assert from 'node:assert/strict';
import { readFile } from 'node:fs/promises';
import test from 'node:test';
import { gzipSync } from 'node:zlib';

import { FILES } from '../scripts/elements.mjs';

test('both SDKs ship the present elements, with at most 12 KB compressed', async () => {
  for (const [path, content] of Object.entries(FILES)) {
    assert.ok((await readFile(path, 'utf8')) === content, `${path} is outdated: run \`npm run generate:elements\``);
    assert.ok(gzipSync(content).length <= 12_000);
  }
});
