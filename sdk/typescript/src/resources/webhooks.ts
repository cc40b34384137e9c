import type { Body, Query } from '../api.js';
import type { CallOptions } from '../transport.js';
import { Resource } from './resource.js';

/** Webhooks of the tenant or of an organization. */
export class Webhooks extends Resource {
  /**
   * Lists the webhooks.
   *
   * `GET /webhooks` needs the permission `webhooks:read`, in the tenant or in the selected organization.
   * @throws JanuaError with `insufficient_permissions`, `ip_not_allowed`, `mfa_required`, `sso_required`,
   * `organization_not_found` or a common code.
   */
  list(query: Query<'GET /webhooks'> = {}, options?: CallOptions) {
    return this.items('GET /webhooks', 'webhooks', { query }, options);
  }

  /**
   * Creates a webhook. Only this result contains a generated secret.
   *
   * `POST /webhooks` needs the permission `webhooks:write`, in the tenant or in the selected organization.
   * @throws JanuaError with `feature_not_enabled`, `insufficient_permissions`, `ip_not_allowed`, `mfa_required`,
   * `sso_required`, `organization_not_found` or a common code.
   */
  create(webhook: Body<'POST /webhooks'>, options?: CallOptions) {
    return this.request('POST /webhooks', { body: webhook }, options);
  }

  /**
   * Returns a webhook.
   *
   * `GET /webhooks/{webhookId}` needs the permission `webhooks:read`, in the tenant or in the selected organization.
   * @throws JanuaError with `insufficient_permissions`, `ip_not_allowed`, `mfa_required`, `sso_required`,
   * `organization_not_found`, `resource_not_found` or a common code.
   */
  get(webhookId: string, options?: CallOptions) {
    return this.request('GET /webhooks/{webhookId}', { path: [webhookId] }, options);
  }

  /**
   * Changes a webhook.
   *
   * `PATCH /webhooks/{webhookId}` needs the permission `webhooks:write`, in the tenant or in the selected organization.
   * @throws JanuaError with `feature_not_enabled`, `insufficient_permissions`, `ip_not_allowed`, `mfa_required`,
   * `sso_required`, `organization_not_found`, `resource_not_found`, `managed_resource` or a common code.
   */
  update(webhookId: string, changes: Body<'PATCH /webhooks/{webhookId}'>, options?: CallOptions) {
    return this.request('PATCH /webhooks/{webhookId}', { path: [webhookId], body: changes }, options);
  }

  /**
   * Deletes a webhook with its deliveries.
   *
   * `DELETE /webhooks/{webhookId}` needs the permission `webhooks:write`, in the tenant or in the selected
   * organization.
   * @throws JanuaError with `insufficient_permissions`, `ip_not_allowed`, `mfa_required`, `sso_required`,
   * `organization_not_found`, `resource_not_found`, `managed_resource` or a common code.
   */
  delete(webhookId: string, options?: CallOptions) {
    return this.request('DELETE /webhooks/{webhookId}', { path: [webhookId] }, options);
  }

  /**
   * Sends a test event.
   *
   * `POST /webhooks/{webhookId}/test` needs the permission `webhooks:write`, in the tenant or in the selected
   * organization.
   * @throws JanuaError with `insufficient_permissions`, `ip_not_allowed`, `mfa_required`, `sso_required`,
   * `organization_not_found`, `resource_not_found` or a common code.
   */
  test(webhookId: string, options?: CallOptions) {
    return this.request('POST /webhooks/{webhookId}/test', { path: [webhookId] }, options);
  }

  /**
   * Replaces the secret. The previous one stays valid for 24 hours.
   *
   * `POST /webhooks/{webhookId}/rotate-secret` needs the permission `webhooks:write`, in the tenant or in the selected
   * organization.
   * @throws JanuaError with `feature_not_enabled`, `insufficient_permissions`, `ip_not_allowed`, `mfa_required`,
   * `sso_required`, `organization_not_found`, `resource_not_found` or a common code.
   */
  rotateSecret(webhookId: string, options?: CallOptions) {
    return this.request('POST /webhooks/{webhookId}/rotate-secret', { path: [webhookId] }, options);
  }

  /**
   * Lists the failed deliveries and the last successful ones, newest first.
   *
   * `GET /webhooks/{webhookId}/deliveries` needs the permission `webhooks:read`, in the tenant or in the selected
   * organization.
   * @throws JanuaError with `insufficient_permissions`, `ip_not_allowed`, `mfa_required`, `sso_required`,
   * `organization_not_found`, `resource_not_found` or a common code.
   */
  deliveries(webhookId: string, query: Query<'GET /webhooks/{webhookId}/deliveries'> = {}, options?: CallOptions) {
    return this.items('GET /webhooks/{webhookId}/deliveries', 'deliveries', { path: [webhookId], query }, options);
  }

  /**
   * Sends the event of a delivery again; a member also needs `audit:read`.
   *
   * `POST /webhooks/{webhookId}/deliveries/{deliveryId}/redeliver` needs the permission `webhooks:write`, in the tenant
   * or in the selected organization.
   * @throws JanuaError with `insufficient_permissions`, `ip_not_allowed`, `mfa_required`, `sso_required`,
   * `organization_not_found`, `resource_not_found` or a common code.
   */
  redeliver(webhookId: string, deliveryId: string, options?: CallOptions) {
    const path = { webhookId, deliveryId };
    return this.request('POST /webhooks/{webhookId}/deliveries/{deliveryId}/redeliver', { path }, options);
  }

  /**
   * Sends the events of a time span again.
   *
   * `POST /webhooks/{webhookId}/replay` needs the permission `webhooks:write`, in the tenant or in the selected
   * organization.
   * @throws JanuaError with `insufficient_permissions`, `ip_not_allowed`, `mfa_required`, `sso_required`,
   * `organization_not_found`, `resource_not_found` or a common code.
   */
  replay(webhookId: string, span: Body<'POST /webhooks/{webhookId}/replay'>, options?: CallOptions) {
    return this.request('POST /webhooks/{webhookId}/replay', { path: [webhookId], body: span }, options);
  }

  /**
   * Lists the types of events.
   *
   * `GET /webhooks/event-types` needs no credential.
   * @throws JanuaError with a common code.
   */
  eventTypes(options?: CallOptions) {
    return this.items('GET /webhooks/event-types', 'eventTypes', {}, options);
  }

  /**
   * Verifies a signature on the server. `verifyWebhook` needs no request.
   *
   * `POST /webhooks/verify` needs the permission `webhooks:read`, in the tenant or in the selected organization.
   * @throws JanuaError with `webhook_verification_failed`, `insufficient_permissions`, `ip_not_allowed`,
   * `mfa_required`, `sso_required`, `organization_not_found` or a common code.
   */
  verify(webhook: Body<'POST /webhooks/verify'>, options?: CallOptions) {
    return this.request('POST /webhooks/verify', { body: webhook }, options);
  }
}
