import os
from html import escape
from typing import Annotated

from fastapi import Depends, FastAPI, HTTPException, Request
from fastapi.responses import HTMLResponse, JSONResponse

from janua import InvalidSignatureError, verify_webhook
from janua.fastapi import JanuaMiddleware, SessionUser, require_auth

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

app = FastAPI(default_response_class=HTMLResponse)
app.add_middleware(JanuaMiddleware)


def page(title: str) -> str:
    return f"{HEADER}<main><h1>{escape(title)}</h1></main>"


@app.get("/")
async def home() -> str:
    return page("Home")


@app.get("/dashboard")
async def dashboard(user: Annotated[SessionUser, Depends(require_auth())]) -> str:
    return page(f"Hello {user.email}")


@app.get("/billing", dependencies=[Depends(require_auth("billing:read"))])
async def billing() -> str:
    return page("Billing")


@app.get("/staff", dependencies=[Depends(require_auth(group="staff"))])
async def staff() -> str:
    return page("Staff")


@app.get("/reports", dependencies=[Depends(require_auth(feature="app:reports"))])
async def reports() -> str:
    return page("Reports")


@app.get("/api/invoices", dependencies=[Depends(require_auth("billing:read"))])
async def invoices() -> JSONResponse:
    return JSONResponse({"invoices": []})


@app.post("/webhooks", status_code=204)
async def webhooks(request: Request) -> None:
    try:
        event = verify_webhook(await request.body(), request.headers, os.environ["JANUA_WEBHOOK_SECRET"])
    except InvalidSignatureError as error:
        raise HTTPException(400, str(error)) from error
    print("Received", event.type)
