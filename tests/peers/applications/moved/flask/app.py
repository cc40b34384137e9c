"""Flask-AppBuilder with its built-in provider for Keycloak, which uses no discovery."""

import os

import names  # noqa: F401
from flask import Flask
from flask_appbuilder import AppBuilder
from flask_appbuilder.const import AUTH_OAUTH
from flask_sqlalchemy import SQLAlchemy

PROTOCOL = f"{os.environ['ISSUER']}/protocol/openid-connect"
CLIENT = {
    "client_id": "dashboards",
    "client_secret": os.environ["SECRET"],
    "client_kwargs": {"scope": "openid email profile"},
    "api_base_url": PROTOCOL,
    "authorize_url": f"{PROTOCOL}/auth",
    "access_token_url": f"{PROTOCOL}/token",
    "jwks_uri": f"{PROTOCOL}/certs",
}

app = Flask(__name__)
app.config.update(
    SECRET_KEY="only for this test",
    SQLALCHEMY_DATABASE_URI="sqlite:///app.db",
    AUTH_TYPE=AUTH_OAUTH,
    AUTH_USER_REGISTRATION=True,
    AUTH_USER_REGISTRATION_ROLE="Admin",
    OAUTH_PROVIDERS=[{"name": "keycloak", "icon": "fa-key", "token_key": "access_token", "remote_app": CLIENT}],
)
with app.app_context():
    AppBuilder(app, SQLAlchemy(app).session)
