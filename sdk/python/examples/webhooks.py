import os

from fastapi import FastAPI, HTTPException, Request

from janua import InvalidSignatureError, verify_webhook

app = FastAPI()


@app.post("/webhooks", status_code=204)
async def receive(request: Request) -> None:
    try:
        event = verify_webhook(await request.body(), request.headers, os.environ["JANUA_WEBHOOK_SECRET"])
    except InvalidSignatureError as error:
        raise HTTPException(400, str(error)) from error
    if event.type == "user.created":
        print("Welcome", event.data.object["email"])
    elif event.type == "user.deleted":
        print("Delete the data of", event.data.object["id"])
