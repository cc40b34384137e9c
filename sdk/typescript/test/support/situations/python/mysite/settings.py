import os

ALLOWED_HOSTS = ["localhost"]
JANUA = {"check_interval": int(os.environ["CHECK_INTERVAL"])}
MIDDLEWARE = ["janua.django.JanuaMiddleware"]
ROOT_URLCONF = "mysite.urls"
SECRET_KEY = "unused"
