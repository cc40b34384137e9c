import { startDevServer } from '@janua/sdk/testing';

export default async function setup() {
  const env = { JANUA_WEBHOOK_SECRET: `whsec_${btoa(crypto.randomUUID())}` };
  const devServer = await startDevServer({ command: 'node server.js', configuration: 'janua.yaml', webhookUrl: '/webhooks', env });
  Object.assign(process.env, devServer.env);
  return () => devServer.stop();
}
