import type { CallOptions } from '../transport.js';
import { Resource } from './resource.js';

/** Health, metrics, documents and public keys. */
export class Service extends Resource {
  /**
   * Checks the liveness of the process.
   *
   * `GET /health/live` needs no credential.
   * @throws JanuaError with a common code.
   */
  live(options?: CallOptions) {
    return this.request('GET /health/live', {}, options);
  }

  /**
   * Throws an error if the node cannot serve requests.
   *
   * `GET /health/ready` needs no credential.
   * @throws JanuaError with a common code.
   */
  ready(options?: CallOptions) {
    return this.request('GET /health/ready', {}, { maxRetries: 0, ...options });
  }

  /**
   * Returns metrics in the format of Prometheus.
   *
   * `GET /metrics` needs no credential.
   * @throws JanuaError with a common code.
   */
  metrics(options?: CallOptions) {
    return this.request('GET /metrics', {}, options);
  }

  /**
   * Returns the OpenAPI document.
   *
   * `GET /openapi.json` needs no credential.
   * @throws JanuaError with a common code.
   */
  openapi(options?: CallOptions) {
    return this.request('GET /openapi.json', {}, options);
  }

  /**
   * Returns the OpenAPI document as YAML.
   *
   * `GET /openapi.yaml` needs no credential.
   * @throws JanuaError with a common code.
   */
  openapiYaml(options?: CallOptions) {
    return this.request('GET /openapi.yaml', {}, options);
  }

  /**
   * Returns the JSON Schema of a tenant's configuration document.
   *
   * `GET /configuration.schema.json` needs no credential.
   * @throws JanuaError with a common code.
   */
  configurationSchema(options?: CallOptions) {
    return this.request('GET /configuration.schema.json', {}, options);
  }

  /**
   * Returns the collection for Postman.
   *
   * `GET /postman/collection.json` needs no credential.
   * @throws JanuaError with a common code.
   */
  postmanCollection(options?: CallOptions) {
    return this.request('GET /postman/collection.json', {}, options);
  }

  /**
   * Returns the public keys that verify access tokens.
   *
   * `GET /.well-known/jwks.json` needs no key where there is a default tenant.
   * @throws JanuaError with a common code.
   */
  jwks(options?: CallOptions) {
    return this.request('GET /.well-known/jwks.json', {}, options);
  }

  /**
   * Returns the public keys of another tenant.
   *
   * `GET /tenants/{tenantId}/.well-known/jwks.json` needs no credential.
   * @throws JanuaError with `resource_not_found` or a common code.
   */
  tenantJwks(tenantId: string, options?: CallOptions) {
    return this.request('GET /tenants/{tenantId}/.well-known/jwks.json', { path: [tenantId] }, options);
  }

  /**
   * Returns the public keys that verify signed heads of the audit log.
   *
   * `GET /.well-known/audit-keys.json` needs no key where there is a default tenant.
   * @throws JanuaError with a common code.
   */
  auditKeys(options?: CallOptions) {
    return this.request('GET /.well-known/audit-keys.json', {}, options);
  }
}
