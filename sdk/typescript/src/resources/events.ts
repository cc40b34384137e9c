import type { Body, Query } from '../api.js';
import type { JanuaEvent } from '../events.js';
import type { Events as EventPage } from '../generated/types.gen.js';
import { type List, list, type Position } from '../list.js';
import { readLines, readMessages } from '../streams.js';
import type { CallOptions } from '../transport.js';
import { Resource } from './resource.js';

/** Events of the tenant or of an organization. */
export class Events extends Resource {
  /**
   * Lists events after a sequence number, oldest first.
   *
   * `GET /events` needs the permission `audit:read`, in the tenant or in the selected organization.
   * @throws JanuaError with `insufficient_permissions`, `ip_not_allowed`, `mfa_required`, `sso_required`,
   * `organization_not_found` or a common code.
   */
  list(query: Query<'GET /events'> = {}, options?: CallOptions) {
    const events = this.items('GET /events', 'events', { query }, options);
    return events as List<Omit<EventPage, 'events'> & { events: JanuaEvent[] }, JanuaEvent>;
  }

  /**
   * Receives events as they happen. After a failure, the stream continues behind the last event: it misses none, and
   * returns none twice. To continue in a new process, store `sequence` of the last event and pass it as `after`.
   * After a restore of the tenant, it throws `epoch_changed`: load your copy again, and start a new stream.
   *
   * `GET /events/stream` needs the permission `audit:read`, in the tenant or in the selected organization.
   * @throws JanuaError with `epoch_changed`, `insufficient_permissions`, `ip_not_allowed`, `mfa_required`,
   * `sso_required`, `organization_not_found` or a common code.
   */
  async *stream(query: Query<'GET /events/stream'> = {}, options: CallOptions = {}): AsyncGenerator<JanuaEvent> {
    let position = query.after?.toString();
    const open = (signal: AbortSignal) => {
      const headers = { ...options.headers, ...(position && { 'Last-Event-ID': position }) };
      return this.client.open('GET /events/stream', { query }, { ...options, signal, headers });
    };
    // The first message has no event, only the position of the stream.
    for await (const { id, data } of readMessages(open, options.signal)) {
      position = id ?? position;
      if (data) yield JSON.parse(data);
    }
  }
}

/** Audit log of the tenant or of an organization. */
export class Audit extends Resource {
  /**
   * Returns the events that match all filters, newest first.
   *
   * `POST /audit/events` needs the permission `audit:read`, in the tenant or in the selected organization.
   * @throws JanuaError with `insufficient_permissions`, `ip_not_allowed`, `mfa_required`, `sso_required`,
   * `organization_not_found` or a common code.
   */
  list(filter: Body<'POST /audit/events'> = {}, options?: CallOptions) {
    const load = (position: Position) =>
      this.request('POST /audit/events', { body: { ...filter, ...position } }, options);
    return list(load, 'events', filter.offset ?? 0);
  }

  /**
   * Records 1 to 100 events of your product in the log of an organization, all or none.
   *
   * `POST /organizations/{orgId}/events` needs the permission `audit:write`.
   * @throws JanuaError with `insufficient_permissions`, `ip_not_allowed`, `mfa_required`, `sso_required`,
   * `organization_not_found`, `resource_not_found` or a common code.
   */
  record(orgId: string, events: Body<'POST /organizations/{orgId}/events'>['events'], options?: CallOptions) {
    return this.request('POST /organizations/{orgId}/events', { path: [orgId], body: { events } }, options);
  }

  /**
   * Verifies the hash chain on the server.
   *
   * `GET /audit/verify` needs the permission `audit:read`.
   * @throws JanuaError with `insufficient_permissions` or a common code.
   */
  verify(options?: CallOptions) {
    return this.request('GET /audit/verify', {}, options);
  }

  /**
   * Returns the signed head of the log.
   *
   * `GET /audit/head` needs the permission `audit:read`, in the tenant or in the selected organization.
   * @throws JanuaError with `insufficient_permissions`, `ip_not_allowed`, `mfa_required`, `sso_required`,
   * `organization_not_found` or a common code.
   */
  head(options?: CallOptions) {
    return this.request('GET /audit/head', {}, options);
  }

  /**
   * Proves that an event is in the log.
   *
   * `GET /audit/proof` needs the permission `audit:read`, in the tenant or in the selected organization.
   * @throws JanuaError with `insufficient_permissions`, `ip_not_allowed`, `mfa_required`, `sso_required`,
   * `organization_not_found` or a common code.
   */
  proof(event: string, options?: CallOptions) {
    return this.request('GET /audit/proof', { query: { event } }, options);
  }

  /**
   * Proves that the log up to `to` contains the log up to `from`.
   *
   * `GET /audit/consistency` needs the permission `audit:read`, in the tenant or in the selected organization.
   * @throws JanuaError with `insufficient_permissions`, `ip_not_allowed`, `mfa_required`, `sso_required`,
   * `organization_not_found` or a common code.
   */
  consistency(query: Query<'GET /audit/consistency'>, options?: CallOptions) {
    return this.request('GET /audit/consistency', { query }, options);
  }

  /**
   * Returns all events as lines of JSON. `janua audit verify` verifies them.
   *
   * `GET /audit/export` needs the permission `audit:read`.
   * @throws JanuaError with `insufficient_permissions` or a common code.
   */
  async *export(options?: CallOptions): AsyncGenerator<string> {
    yield* readLines(await this.client.open('GET /audit/export', {}, options));
  }
}
