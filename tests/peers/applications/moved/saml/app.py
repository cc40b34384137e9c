"""An application with python3-saml. It signs its requests, needs encryption, and trusts only `descriptor.xml`.

    app.py FORMAT             prints its metadata
    app.py FORMAT USERNAME    signs in, and prints the NameID and the attributes
"""

import html
import json
import re
import sys
from pathlib import Path

import names  # noqa: F401
from browser import PASSWORD, Browser
from onelogin.saml2.auth import OneLogin_Saml2_Auth as Auth
from onelogin.saml2.constants import OneLogin_Saml2_Constants as Constants
from onelogin.saml2.idp_metadata_parser import OneLogin_Saml2_IdPMetadataParser as MetadataParser
from site_under_test import REPOSITORY

name_id_format, *usernames = sys.argv[1:]
pem = (REPOSITORY / "actors/saml/tests/saml/keys/sp.pem").read_text()
key, certificate = re.findall(r"-----BEGIN.*?-----END.*?-----", pem, re.S)
settings = {
    "idp": MetadataParser.parse(Path("descriptor.xml").read_text())["idp"],
    "sp": {
        "entityId": f"https://wiki.example/{name_id_format}",
        "assertionConsumerService": {"url": "https://wiki.example/acs"},
        "NameIDFormat": getattr(Constants, f"NAMEID_{name_id_format.upper()}"),
        "privateKey": key,
        "x509cert": certificate,
    },
    # Keycloak repeats the attribute `Role` for each value.
    "security": {"authnRequestsSigned": True, "wantAssertionsEncrypted": True, "allowRepeatAttributeName": True},
}
request = {"https": "on", "http_host": "wiki.example", "script_name": "/acs", "post_data": {}}
auth = Auth(request, settings)


def sign_in(username):
    browser = Browser()
    page = browser.open(auth.login())
    field = "username" if "kc-form-login" in page.text else "email"
    page = browser.submit(page, password=PASSWORD, **{field: username})
    response = re.search(r'name="SAMLResponse" value="(.*?)"', page.text, re.I)
    assert response, page
    request["post_data"]["SAMLResponse"] = html.unescape(response[1])
    auth.process_response(auth.get_last_request_id())
    assert auth.is_authenticated(), auth.get_last_error_reason()
    attributes = {name: sorted(values) for name, values in auth.get_attributes().items() if values}
    return json.dumps({"NameID": auth.get_nameid(), "Format": auth.get_nameid_format(), **attributes})


print(sign_in(*usernames) if usernames else auth.get_settings().get_sp_metadata().decode())
