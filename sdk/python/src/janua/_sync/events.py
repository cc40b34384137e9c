"""Events and webhooks."""

from collections.abc import Iterator
from contextlib import closing
from typing import Unpack, cast

from .. import models, params
from .._requests import RECONNECTION_DELAY, Request
from .._sync_runtime import sleep
from .._wire import encode, segment
from ..errors import APIConnectionError, ServerError
from ..events import JanuaEvent
from .resource import List, Resource


class Events(Resource):
    """Events of the tenant or of an organization."""

    def list(self, **query: Unpack[params.EventsQuery]) -> List[models.Events, JanuaEvent]:
        """List events after a sequence number, oldest first.

        `GET /events` needs the permission `audit:read`, in the tenant or in the selected organization.
        Raises `APIError` with `insufficient_permissions`, `ip_not_allowed`, `mfa_required`, `sso_required`,
        `organization_not_found` or a common code.
        """
        return self._list(models.Events, "events", "/events", encode(params.EventsQuery, query))

    def stream(self, **query: Unpack[params.StreamQuery]) -> Iterator[JanuaEvent]:
        """Receive events as they happen.

        The stream has no end. After an interruption it continues, at another node if necessary. It omits no event and
        repeats none. After a restore of the tenant, it raises the error `epoch_changed`: load your copy again, and
        start a new stream.

        `GET /events/stream` needs the permission `audit:read`, in the tenant or in the selected organization.
        Raises `APIError` with `epoch_changed`, `insufficient_permissions`, `ip_not_allowed`, `mfa_required`,
        `sso_required`, `organization_not_found` or a common code.
        """
        parameters = encode(params.StreamQuery, query)
        position: str | None = None
        while True:
            headers = {"Last-Event-ID": position} if position else {}
            request = Request("GET", "/events/stream", parameters, headers=headers, is_stream=True)
            received, data = position, ""
            try:
                with closing(self._transport.lines(request)) as lines:
                    for line in lines:
                        name, _, value = line.partition(": ")
                        if name == "id":
                            received = value
                        elif name == "data":
                            data = value
                        elif not line:
                            position = received
                            if data:
                                yield cast(JanuaEvent, models.Event.model_validate_json(data))
                            data = ""
            except APIConnectionError, ServerError:
                if position is None:
                    raise
            sleep(RECONNECTION_DELAY)


class Webhooks(Resource):
    """Webhooks of the tenant or of an organization."""

    def list(self, **query: Unpack[params.WebhooksQuery]) -> List[models.Webhooks, models.Webhook]:
        """List the webhooks.

        `GET /webhooks` needs the permission `webhooks:read`, in the tenant or in the selected organization.
        Raises `APIError` with `insufficient_permissions`, `ip_not_allowed`, `mfa_required`, `sso_required`,
        `organization_not_found` or a common code.
        """
        return self._list(models.Webhooks, "webhooks", "/webhooks", encode(params.WebhooksQuery, query))

    def create(self, **fields: Unpack[params.CreateWebhookRequest]) -> models.CreatedWebhook:
        """Create a webhook. A generated secret is returned only once.

        `POST /webhooks` needs the permission `webhooks:write`, in the tenant or in the selected organization.
        Raises `APIError` with `feature_not_enabled`, `insufficient_permissions`, `ip_not_allowed`, `mfa_required`,
        `sso_required`, `organization_not_found` or a common code.
        """
        return self._call(models.CreatedWebhook, "POST", "/webhooks", encode(params.CreateWebhookRequest, fields))

    def get(self, webhook_id: str) -> models.Webhook:
        """Get a webhook.

        `GET /webhooks/{webhookId}` needs the permission `webhooks:read`, in the tenant or in the selected organization.
        Raises `APIError` with `insufficient_permissions`, `ip_not_allowed`, `mfa_required`, `sso_required`,
        `organization_not_found`, `resource_not_found` or a common code.
        """
        return self._call(models.Webhook, "GET", f"/webhooks/{segment(webhook_id)}")

    def update(self, webhook_id: str, **fields: Unpack[params.UpdateWebhookRequest]) -> models.Webhook:
        """Change a webhook.

        `PATCH /webhooks/{webhookId}` needs the permission `webhooks:write`, in the tenant or in the selected
        organization.
        Raises `APIError` with `feature_not_enabled`, `insufficient_permissions`, `ip_not_allowed`, `mfa_required`,
        `sso_required`, `organization_not_found`, `resource_not_found`, `managed_resource` or a common code.
        """
        return self._call(
            models.Webhook, "PATCH", f"/webhooks/{segment(webhook_id)}", encode(params.UpdateWebhookRequest, fields)
        )

    def delete(self, webhook_id: str) -> None:
        """Delete a webhook with its deliveries.

        `DELETE /webhooks/{webhookId}` needs the permission `webhooks:write`, in the tenant or in the selected
        organization.
        Raises `APIError` with `insufficient_permissions`, `ip_not_allowed`, `mfa_required`, `sso_required`,
        `organization_not_found`, `resource_not_found`, `managed_resource` or a common code.
        """
        self._run("DELETE", f"/webhooks/{segment(webhook_id)}")

    def test(self, webhook_id: str) -> models.Delivery:
        """Send the event `webhook.test`, and return the result.

        `POST /webhooks/{webhookId}/test` needs the permission `webhooks:write`, in the tenant or in the selected
        organization.
        Raises `APIError` with `insufficient_permissions`, `ip_not_allowed`, `mfa_required`, `sso_required`,
        `organization_not_found`, `resource_not_found` or a common code.
        """
        return self._call(models.Delivery, "POST", f"/webhooks/{segment(webhook_id)}/test")

    def rotate_secret(self, webhook_id: str) -> models.CreatedWebhook:
        """Replace the secret; deliveries are signed with both for 24 hours.

        `POST /webhooks/{webhookId}/rotate-secret` needs the permission `webhooks:write`, in the tenant or in the
        selected organization.
        Raises `APIError` with `feature_not_enabled`, `insufficient_permissions`, `ip_not_allowed`, `mfa_required`,
        `sso_required`, `organization_not_found`, `resource_not_found` or a common code.
        """
        return self._call(models.CreatedWebhook, "POST", f"/webhooks/{segment(webhook_id)}/rotate-secret")

    def deliveries(
        self, webhook_id: str, **query: Unpack[params.DeliveriesQuery]
    ) -> List[models.Deliveries, models.Delivery]:
        """List the failed deliveries and the last successful ones, newest first.

        `GET /webhooks/{webhookId}/deliveries` needs the permission `webhooks:read`, in the tenant or in the selected
        organization.
        Raises `APIError` with `insufficient_permissions`, `ip_not_allowed`, `mfa_required`, `sso_required`,
        `organization_not_found`, `resource_not_found` or a common code.
        """
        return self._list(
            models.Deliveries,
            "deliveries",
            f"/webhooks/{segment(webhook_id)}/deliveries",
            encode(params.DeliveriesQuery, query),
        )

    def redeliver(self, webhook_id: str, delivery_id: str) -> None:
        """Send the event of a delivery again.

        `POST /webhooks/{webhookId}/deliveries/{deliveryId}/redeliver` needs the permission `webhooks:write`, in the
        tenant or in the selected organization.
        Raises `APIError` with `insufficient_permissions`, `ip_not_allowed`, `mfa_required`, `sso_required`,
        `organization_not_found`, `resource_not_found` or a common code.
        """
        self._run("POST", f"/webhooks/{segment(webhook_id)}/deliveries/{segment(delivery_id)}/redeliver")

    def replay(self, webhook_id: str, **fields: Unpack[params.ReplayRequest]) -> None:
        """Send the events of a time span again, in order.

        `POST /webhooks/{webhookId}/replay` needs the permission `webhooks:write`, in the tenant or in the selected
        organization.
        Raises `APIError` with `insufficient_permissions`, `ip_not_allowed`, `mfa_required`, `sso_required`,
        `organization_not_found`, `resource_not_found` or a common code.
        """
        self._run("POST", f"/webhooks/{segment(webhook_id)}/replay", encode(params.ReplayRequest, fields))

    def event_types(self) -> List[models.EventTypes, models.DescribedType]:
        """List the types of events.

        `GET /webhooks/event-types` needs no credential.
        Raises `APIError` with a common code.
        """
        return self._list(models.EventTypes, "event_types", "/webhooks/event-types")

    def verify(self, **fields: Unpack[params.VerifyWebhookRequest]) -> models.Verified:
        """Verify the signature of a received delivery.

        `POST /webhooks/verify` needs the permission `webhooks:read`, in the tenant or in the selected organization.
        Raises `APIError` with `webhook_verification_failed`, `insufficient_permissions`, `ip_not_allowed`,
        `mfa_required`, `sso_required`, `organization_not_found` or a common code.
        """
        return self._call(models.Verified, "POST", "/webhooks/verify", encode(params.VerifyWebhookRequest, fields))
