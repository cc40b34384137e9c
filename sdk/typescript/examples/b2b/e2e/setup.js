import { startTrial } from '@janua/sdk/testing';

export default async function setup() {
  const env = { JANUA_WEBHOOK_SECRET: `whsec_${btoa(crypto.randomUUID())}` };
  const trial = await startTrial({ command: 'node server.js', configuration: 'janua.yaml', env });
  Object.assign(process.env, trial.env);
  return () => trial.stop();
}
