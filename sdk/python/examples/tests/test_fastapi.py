from fastapi.testclient import TestClient
from fastapi_app import app


def test_an_admin_opens_the_billing_page_and_a_viewer_does_not(dev_server):
    admin = dev_server.sign_in(TestClient(app), role="admin")
    viewer = dev_server.sign_in(TestClient(app), role="viewer")
    assert admin.client.get("/billing").status_code == 200
    assert viewer.client.get("/billing").status_code == 403
