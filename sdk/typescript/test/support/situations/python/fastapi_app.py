"""The routes of `situations.test.js` in FastAPI."""

import json
import os
from typing import Annotated

from fastapi import Depends, FastAPI, Request, Response

from janua.fastapi import JanuaMiddleware, Visitor, current_visitor, require_auth

Current = Annotated[Visitor, Depends(current_visitor)]
METHODS = ["GET", "POST"]

app = FastAPI()
app.add_middleware(
    JanuaMiddleware,
    check_interval=int(os.environ["CHECK_INTERVAL"]),
    accept_clients=[one for one in os.environ.get("ACCEPT_CLIENTS", "").split(",") if one],
    allow_tokens_without_client=os.environ.get("ALLOW_TOKENS_WITHOUT_CLIENT") == "1",
)


def argument_of(request):
    return json.loads(request.query_params["with"])


async def guard(request: Request):
    await require_auth(*argument_of(request))(request=request)


def guarded(path, dependency):
    return app.api_route(path, methods=METHODS, dependencies=[Depends(dependency)])


@app.api_route("/open", methods=METHODS)
@guarded("/guarded", guard)
@guarded("/staff", require_auth(group="staff"))
@guarded("/staff-typo", require_auth(group="no-such-group"))
@guarded("/paid", require_auth(feature="app:reports"))
@guarded("/paid-billing", require_auth("billing:read", feature="app:reports"))
async def show(visitor: Current):
    return {"user": visitor.user and visitor.user.id, "organization": visitor.organization and visitor.organization.id}


@app.api_route("/statement", methods=METHODS)
async def statement(visitor: Current):
    await visitor.guard("billing:read")
    return await show(visitor)


@app.get("/headers")
async def headers(request: Request):
    return Response(headers=argument_of(request))


@app.get("/unawaited")
async def unawaited(visitor: Current):
    return Response(status_code=200 if visitor.has("billing:read") else 403)


@app.get("/client")
async def client(visitor: Current):
    return len((await visitor.client.roles.list().page()).roles)


@app.get("/resources")
async def resources(request: Request, visitor: Current):
    rights = await visitor.load_permissions(resource_ids=argument_of(request))
    return [one for one in argument_of(request) if rights.has("content:write", one)]
