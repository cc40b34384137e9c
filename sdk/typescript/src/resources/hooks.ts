import type { Body } from '../api.js';
import type { HookPoint } from '../hooks.js';
import type { CallOptions } from '../transport.js';
import { Resource } from './resource.js';

/** Endpoints of your backend that decide about registrations, logins and passwords. */
export class Hooks extends Resource {
  /**
   * Lists the hooks.
   *
   * `GET /hooks` needs the permission `tenant:write`.
   * @throws JanuaError with `insufficient_permissions` or a common code.
   */
  list(options?: CallOptions) {
    return this.items('GET /hooks', 'hooks', {}, options);
  }

  /**
   * Creates a hook, or replaces its settings. Only the result of the creation contains the secret.
   *
   * `PUT /hooks/{point}` needs the permission `tenant:write`.
   * @throws JanuaError with `insufficient_permissions`, `resource_not_found`, `managed_resource` or a common code.
   */
  set(point: HookPoint, hook: Body<'PUT /hooks/{point}'>, options?: CallOptions) {
    return this.request('PUT /hooks/{point}', { path: [point], body: hook }, options);
  }

  /**
   * Deletes a hook.
   *
   * `DELETE /hooks/{point}` needs the permission `tenant:write`.
   * @throws JanuaError with `insufficient_permissions`, `resource_not_found`, `managed_resource` or a common code.
   */
  delete(point: HookPoint, options?: CallOptions) {
    return this.request('DELETE /hooks/{point}', { path: [point] }, options);
  }

  /**
   * Calls the hook about `test@example.com`, also if it is disabled.
   *
   * `POST /hooks/{point}/test` needs the permission `tenant:write`.
   * @throws JanuaError with `insufficient_permissions`, `resource_not_found` or a common code.
   */
  test(point: HookPoint, options?: CallOptions) {
    return this.request('POST /hooks/{point}/test', { path: [point] }, options);
  }

  /**
   * Replaces the secret. The previous one stays valid for 24 hours.
   *
   * `POST /hooks/{point}/rotate-secret` needs the permission `tenant:write`.
   * @throws JanuaError with `insufficient_permissions`, `resource_not_found` or a common code.
   */
  rotateSecret(point: HookPoint, options?: CallOptions) {
    return this.request('POST /hooks/{point}/rotate-secret', { path: [point] }, options);
  }
}
