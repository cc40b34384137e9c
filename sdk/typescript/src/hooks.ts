import { verifyWebhook } from './webhooks.js';

export type HookPoint = 'registration' | 'login' | 'password';

/** The request that a hook receives. */
export interface HookRequest {
  point: HookPoint;
  user: Record<'id' | 'email' | 'username' | 'firstName' | 'lastName', string | null> & {
    /** True if the person has proven the address. Grant nothing by the address without it. */
    emailVerified: boolean;
    /** At the point `login`: the groups with which the session would start. It is absent without any. */
    groupIds?: string[];
  };
  /** A name of the setting `login.methods`, `invitation` or `connection`. */
  method: string;
  ipAddress: string | null;
  userAgent: string | null;
  clientId: string | null;
  /** Only at the point `password`. */
  password?: string;
}

/**
 * Verifies the request to a hook as `verifyWebhook` does, and returns it.
 *
 * @throws JanuaError with the code `webhook_verification_failed`.
 */
export function verifyHook(...received: Parameters<typeof verifyWebhook>): Promise<HookRequest> {
  return verifyWebhook(...received) as Promise<unknown> as Promise<HookRequest>;
}
