/** The search of the documentation, without a browser. It prints each question whose first hit is wrong. */

import assert from 'node:assert/strict';
import { execFileSync } from 'node:child_process';
import { mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import test from 'node:test';

import { PROGRAM } from './server.mjs';
import { ROOT } from './texts.mjs';

/** Least share of right first hits. It leaves room for changes of the pages. */
const MIN_SHARES = { tuning: 0.9, unseen: 0.8 };

const site = mkdtempSync(join(tmpdir(), 'janua-documentation-'));
process.on('exit', () => rmSync(site, { recursive: true }));
execFileSync(PROGRAM, ['docs', site]);
writeFileSync(join(site, 'package.json'), '{"type": "module"}');

const read = (name) => readFileSync(join(site, 'assets', name), 'utf8');
const { Index } = await import(join(site, 'assets/ranking.js'));
const { Vocabulary } = await import(join(site, 'assets/terms.js'));
const pages = JSON.parse(read('search-index.json'));
const index = await Index.build(pages, read('words.txt'));

const questions = readFileSync(new URL('questions.txt', import.meta.url), 'utf8');
for (const [, name, lines] of questions.matchAll(/^\[(\w+)\]\n((?:.+\n)+)/gm)) {
  test(`the first hit answers most questions of the set "${name}"`, (context) => {
    const all = lines.trim().split('\n');
    const right = all.filter((line) => {
      const [question, answers] = line.split(' | ');
      const [first] = index.search(question);
      const isRight = answers.split(' ').includes(first?.url.split('.html')[0]);
      if (!isRight) context.diagnostic(`${question} -> ${first?.url}`);
      return isRight;
    });
    context.diagnostic(`${right.length} of ${all.length}`);
    assert.ok(right.length >= MIN_SHARES[name] * all.length);
  });
}

test('each topic of words.txt leads to a page or a section', () => {
  const places = pages.flatMap(({ path, sections }) =>
    sections.map(({ anchor }, position) => path.replace('.html', position === 0 ? '' : `#${anchor}`)),
  );
  const topics = [...new Vocabulary(read('words.txt')).topics.keys()];
  assert.deepEqual(
    topics.filter((topic) => !places.includes(topic)),
    [],
  );
});

test('the vendored libraries are those of their packages', () => {
  execFileSync(join(ROOT, 'docs/site/vendor'), [join(site, 'packages')]);
  execFileSync('diff', ['--recursive', '--brief', 'packages', 'assets/vendor'], { cwd: site, stdio: 'inherit' });
});
