import { execFileSync } from 'node:child_process';
import test from 'node:test';

test('events narrow, and passkey options, Express, Hono and React pass a strict type check', () => {
  const options = '--ignoreConfig --strict --noEmit --skipLibCheck --target es2022 --module nodenext'.split(' ');
  const files = ['test/types/usage.ts', 'test/types/hono.ts'];
  execFileSync('node_modules/.bin/tsc', [...options, ...files], { stdio: 'inherit' });
});
