import os

ALLOWED_HOSTS = ["localhost"]
JANUA = {
    "check_interval": int(os.environ["CHECK_INTERVAL"]),
    "accept_clients": [one for one in os.environ.get("ACCEPT_CLIENTS", "").split(",") if one],
    "allow_tokens_without_client": os.environ.get("ALLOW_TOKENS_WITHOUT_CLIENT") == "1",
}
MIDDLEWARE = ["janua.django.JanuaMiddleware"]
ROOT_URLCONF = "mysite.urls"
SECRET_KEY = "unused"
