import { execFileSync } from 'node:child_process';
import test from 'node:test';

test('events narrow, and passkey options, Express and React pass a strict type check', () => {
  const options = ['--strict', '--noEmit', '--skipLibCheck', '--target', 'es2022', '--module', 'nodenext'];
  execFileSync('node_modules/.bin/tsc', [...options, 'test/types/usage.ts'], { stdio: 'inherit' });
});
