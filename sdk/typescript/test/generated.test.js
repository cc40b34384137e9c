import assert from 'node:assert/strict';
import { execFileSync } from 'node:child_process';
import { mkdtemp, readFile, rm } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import test from 'node:test';

test('the generated types match the OpenAPI document', async () => {
  const directory = await mkdtemp(join(tmpdir(), 'janua-types-'));
  execFileSync('node', ['scripts/generate.mjs', directory]);
  for (const file of ['types.gen.ts', 'operations.gen.ts']) {
    const [committed, current] = await Promise.all(
      [`src/generated/${file}`, join(directory, file)].map((path) => readFile(path, 'utf8')),
    );
    assert.ok(committed === current, `${file} is outdated: run \`npm run generate\``);
  }
  await rm(directory, { recursive: true });
});
