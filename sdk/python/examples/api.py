import os
from collections.abc import Awaitable, Callable
from typing import Annotated

from fastapi import Depends, FastAPI, HTTPException
from fastapi.security import HTTPAuthorizationCredentials, HTTPBearer

from janua import AccessToken, AsyncJanuaClient, InvalidTokenError

janua = AsyncJanuaClient(api_key=os.environ["JANUA_SECRET_KEY"], base_url=os.environ["JANUA_URL"])
app = FastAPI()

Bearer = Annotated[HTTPAuthorizationCredentials, Depends(HTTPBearer())]


def require_token(permission: str | None = None) -> Callable[[Bearer], Awaitable[AccessToken]]:
    async def check(bearer: Bearer) -> AccessToken:
        try:
            claims = await janua.verify_access_token(bearer.credentials)
        except InvalidTokenError as error:
            raise HTTPException(401, str(error), {"WWW-Authenticate": "Bearer"}) from error
        user = janua.with_options(token=bearer.credentials)
        if permission and not (claims.organization_id and await user.has(permission)):
            raise HTTPException(403, f"You need the permission {permission}")
        return claims

    return check


@app.get("/orders")
async def orders(claims: Annotated[AccessToken, Depends(require_token())]) -> dict[str, object]:
    return {"orders": [], "user": claims.user_id}


@app.get("/invoices")
async def invoices(claims: Annotated[AccessToken, Depends(require_token("billing:read"))]) -> dict[str, object]:
    return {"invoices": [], "organization": claims.organization_id}
