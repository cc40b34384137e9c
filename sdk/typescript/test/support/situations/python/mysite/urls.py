"""The routes of `situations.test.js` in Django."""

import json

from django.http import HttpResponse, JsonResponse
from django.urls import path
from django.views.decorators.cache import cache_page

from janua.django import require_auth


def argument_of(request):
    return json.loads(request.GET["with"])


def show(request):
    user, organization = request.visitor.user, request.visitor.organization
    return JsonResponse({"user": user and user.id, "organization": organization and organization.id})


def statement(request):
    request.visitor.guard("billing:read")
    return show(request)


def resources(request):
    rights = request.visitor.load_permissions(resource_ids=argument_of(request))
    return JsonResponse([one for one in argument_of(request) if rights.has("content:write", one)], safe=False)


urlpatterns = [
    path("open", show),
    path("guarded", lambda request: require_auth(*argument_of(request))(cache_page(60)(show))(request)),
    path("staff", require_auth(group="staff")(show)),
    path("staff-typo", require_auth(group="no-such-group")(show)),
    path("paid", require_auth(feature="app:reports")(show)),
    path("paid-billing", require_auth("billing:read", feature="app:reports")(show)),
    path("statement", statement),
    path("headers", lambda request: HttpResponse(headers=argument_of(request))),
    path("unawaited", lambda request: HttpResponse(status=200 if request.visitor.has("billing:read") else 403)),
    path("client", lambda request: HttpResponse(len(request.visitor.client.roles.list().page().roles))),
    path("resources", resources),
]
