from typing import Annotated

from fastapi import Depends, FastAPI

from janua.fastapi import JanuaMiddleware, SessionUser, Visitor, current_visitor, require_auth

app = FastAPI()
app.add_middleware(JanuaMiddleware)


@app.get("/orders")
async def orders(user: Annotated[SessionUser, Depends(require_auth())]) -> dict[str, object]:
    return {"orders": [], "user": user.id}


@app.get("/invoices", dependencies=[Depends(require_auth("billing:read"))])
async def invoices(visitor: Annotated[Visitor, Depends(current_visitor)]) -> dict[str, object]:
    caller = visitor.access_key or visitor.claims
    return {"invoices": [], "organization": caller and caller.organization_id}
