import django
from django.test import Client


def test_an_admin_opens_the_billing_page_and_a_viewer_does_not(dev_server):
    django.setup()
    admin = dev_server.sign_in(Client(SERVER_NAME="localhost"), role="admin")
    viewer = dev_server.sign_in(Client(SERVER_NAME="localhost"), role="viewer")
    assert admin.client.get("/billing").status_code == 200
    assert viewer.client.get("/billing").status_code == 403
