/** A login in Chromium through oauth2-proxy, with the configuration of the guide. */

import assert from 'node:assert/strict';
import { execFileSync, execSync, spawn } from 'node:child_process';
import { writeFileSync } from 'node:fs';
import test from 'node:test';

import { chromium } from 'playwright-core';

import { OPERATOR_TOKEN, PROGRAM, freePort } from '../console/server.mjs';
import { EMAIL, PASSWORD, codeOfGuide, serve, startJanua, until } from './support.mjs';

test('oauth2-proxy admits a user, and a logout ends both sessions', async (t) => {
  const janua = await startJanua();
  const upstream = await serve((request, response) => response.end(`Hello ${request.headers['x-forwarded-email']}`));
  const port = await freePort();
  const proxy = `http://localhost:${port}`;
  const local = (text) =>
    text.replaceAll('4180', port).replaceAll('localhost:3000', new URL(janua.issuer).host).replace('http://localhost:8080', upstream);

  const env = { JANUA_URL: janua.node.url, JANUA_OPERATOR_TOKEN: OPERATOR_TOKEN };
  const [, ...words] = local(codeOfGuide('oauth2-proxy.md', 'sh')).replaceAll('\\\n', '').trim().split(/\s+/);
  const { id, secret } = JSON.parse(execFileSync(PROGRAM, [...words, '--json'], { env }));
  writeFileSync('oauth2-proxy.cfg', local(codeOfGuide('oauth2-proxy.md', 'toml')));
  const running = spawn('oauth2-proxy', ['--config', 'oauth2-proxy.cfg'], {
    stdio: 'inherit',
    env: {
      PATH: `${process.env.PATH}:../oauth2-proxy/bin`,
      OAUTH2_PROXY_CLIENT_ID: id,
      OAUTH2_PROXY_CLIENT_SECRET: secret,
      OAUTH2_PROXY_COOKIE_SECRET: '0123456789abcdef0123456789abcdef',
    },
  });
  t.after(() => running.kill());
  await until('oauth2-proxy is ready', async () => (await fetch(`${proxy}/ping`)).ok);

  const browser = await chromium.launch({ executablePath: execSync('command -v chromium-headless-shell || command -v chromium').toString().trim() });
  t.after(() => browser.close());
  const page = await browser.newPage();
  page.setDefaultTimeout(90_000);
  await page.goto(`${proxy}/reports`);
  await page.fill('[name=email]', EMAIL);
  await page.fill('[name=password]', PASSWORD);
  await page.keyboard.press('Enter');
  await page.waitForURL(`${proxy}/reports`);
  assert.equal(await page.innerText('body'), `Hello ${EMAIL}`);

  await page.goto(`${proxy}/oauth2/sign_out?rd=${encodeURIComponent(`${janua.issuer}/oauth/logout`)}`);
  await page.click('[name=decision][value=allow]');
  await until('the session has ended', async () => (await janua.api(`GET /users/${janua.user.id}`)).sessionCount === 0);
  await page.goto(proxy);
  await page.waitForSelector('[name=password]');
});
