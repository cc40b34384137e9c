import os

from django.http import HttpRequest, HttpResponse, JsonResponse
from django.urls import path
from django.utils.html import escape
from django.views.decorators.csrf import csrf_exempt

from janua import InvalidSignatureError, verify_webhook
from janua.django import require_auth

HEADER = """<!doctype html>
<html lang="en">
<meta name="viewport" content="width=device-width">
<title>My app</title>
<script type="module" src="/auth/elements.js"></script>
<style>
  :root { color-scheme: light dark; font: 1rem/1.5 system-ui, sans-serif; }
  body { max-width: 60rem; margin: 0 auto; padding: 0 1rem; }
  header { display: flex; align-items: center; gap: 1rem; height: 4rem; border-bottom: 1px solid #8884; }
  header a { color: inherit; font-weight: 500; text-decoration: none; }
  janua-organization-switcher { margin-left: auto; }
  janua-signed-in:not(:defined) { display: none; }
</style>
<header>
  <a href="/dashboard">Dashboard</a>
  <janua-signed-in permission="billing:read"><a href="/billing">Billing</a></janua-signed-in>
  <janua-organization-switcher></janua-organization-switcher>
  <janua-user-button></janua-user-button>
</header>"""


def page(title: str) -> HttpResponse:
    return HttpResponse(f"{HEADER}<main><h1>{escape(title)}</h1></main>")


def home(request: HttpRequest) -> HttpResponse:
    return page("Home")


@require_auth()
def dashboard(request: HttpRequest) -> HttpResponse:
    return page(f"Hello {request.visitor.user.email}")


@require_auth("billing:read")
def billing(request: HttpRequest) -> HttpResponse:
    return page("Billing")


@require_auth(group="staff")
def staff(request: HttpRequest) -> HttpResponse:
    return page("Staff")


@require_auth(feature="app:reports")
def reports(request: HttpRequest) -> HttpResponse:
    return page("Reports")


@require_auth("billing:read")
def invoices(request: HttpRequest) -> HttpResponse:
    return JsonResponse({"invoices": []})


def webhooks(request: HttpRequest) -> HttpResponse:
    try:
        event = verify_webhook(request.body, request.headers, os.environ["JANUA_WEBHOOK_SECRET"])
    except InvalidSignatureError:
        return HttpResponse(status=400)
    print("Received", event.type)
    return HttpResponse(status=204)


urlpatterns = [
    path("", home),
    path("dashboard", dashboard),
    path("billing", billing),
    path("staff", staff),
    path("reports", reports),
    path("api/invoices", invoices),
    path("webhooks", csrf_exempt(webhooks)),
]
