"""Organizations and permissions, as the back end of a product uses them."""

from collections.abc import Iterator
from pathlib import Path
from uuid import uuid4

import pytest
from conftest import PASSWORD, URLS, new_address

from janua import ConflictError, JanuaClient, PermissionDeniedError
from janua.models import CheckedPermission

IDP_METADATA = Path(__file__).parents[3] / "tests" / "sdk" / "idp-metadata.xml"


@pytest.fixture
def server(operator: JanuaClient) -> Iterator[JanuaClient]:
    """A client with the secret key of a new tenant."""
    tenant = operator.admin.tenants.create(slug=f"tenant-{uuid4().hex[:8]}")
    with JanuaClient(api_key=tenant.secret_key, base_url=URLS) as client:
        yield client


def new_member(server: JanuaClient, organization_id: str) -> str:
    user_id = server.users.create(email=new_address()).id
    server.organizations.members.add(organization_id, user_id=user_id, role="member")
    return user_id


def test_a_server_finds_an_organization_by_its_external_id_and_by_a_member(server: JanuaClient) -> None:
    acme = server.organizations.create(name="Acme", external_id="crm-1", metadata={"sales_tier": 2}, max_members=1)
    server.organizations.create(name="Other")
    user_id = new_member(server, acme.id)
    assert [one.metadata for one in server.organizations.list(external_id="crm-1")] == [{"sales_tier": 2}]
    assert [(one.id, one.user_role) for one in server.organizations.list(user_id=user_id)] == [(acme.id, "member")]
    assert server.organizations.members.get(acme.id, user_id).role == "member"
    with pytest.raises(ConflictError, match="member_limit_reached"):
        new_member(server, acme.id)


def test_a_role_mapping_keeps_the_names_of_groups_and_leaves_other_members_alone(server: JanuaClient) -> None:
    acme = server.organizations.create(name="Acme").id
    user_id, role_mapping = new_member(server, acme), server.organizations.role_mapping
    initial = role_mapping.get(acme)
    assert (initial.default_role, initial.groups) == ("member", {})
    saved = role_mapping.set(acme, default_role="viewer", groups={"it_admins": "admin"})
    assert (saved.default_role, saved.groups) == ("viewer", {"it_admins": "admin"})
    assert role_mapping.get(acme) == saved
    member = server.organizations.members.get(acme, user_id)
    assert (member.role, member.role_source) == ("member", "manual")


def test_a_permission_is_granted_for_one_resource_and_to_a_role_and_deleted(server: JanuaClient) -> None:
    acme = server.organizations.create(name="Acme").id
    user_id, resources = new_member(server, acme), server.organizations.members.resources

    def check() -> CheckedPermission:
        return server.users.check_permissions(
            user_id, permissions=["files:edit"], context={"organization_id": acme, "resource_id": "a/b"}
        ).results[0]

    server.permissions.create(id="files:edit", name="Edit files", roles=["admin"])
    server.tenant_roles.create(key="filer", name="Filer")
    server.tenant_roles.update("filer", permissions=["files:edit"])
    assert [role.permissions for role in server.tenant_roles.list()] == [["files:edit"]]
    server.tenant_roles.delete("filer")
    resources.set(acme, user_id, "a/b", permissions=["files:edit"])
    assert check().source == "resource"
    assert [one.resource_id for one in resources.list(acme, user_id)] == ["a/b"]
    resources.remove(acme, user_id, "a/b")
    assert not check().granted
    server.permissions.update("files:edit", roles=["member"])
    assert check().granted
    server.permissions.delete("files:edit")
    assert check().reason == "unknown_permission"


def test_a_saml_connection_has_the_values_for_its_identity_provider_and_its_certificates(server: JanuaClient) -> None:
    acme, connections = server.organizations.create(name="Acme").id, server.organizations.connections
    created = connections.create(acme, type="saml", enabled=False)
    assert f'Location="{created.acs_url}"' in server.auth.sso.saml_metadata(server.tenant.get().id, created.id)

    connection = connections.update(
        acme, created.id, metadata_xml=IDP_METADATA.read_text(), attribute_mapping={"first_name": "given"}, enabled=True
    )
    assert connection.idp_entity_id == "https://idp.example/saml"
    assert connection.attribute_mapping
    assert connection.attribute_mapping.first_name == "given"
    assert [one.expires_at.year for one in connection.certificates] == [2025]
    assert [one.code for one in connection.warnings] == ["certificate_expired"]


def test_a_user_lists_invitations_and_only_a_server_resets_the_second_factor(server: JanuaClient) -> None:
    registered = server.auth.register(email=new_address(), password=PASSWORD)
    user = server.with_options(api_key=None).with_session(registered.session)
    assert list(user.users.me.invitations(limit=1)) == []
    with pytest.raises(PermissionDeniedError):
        user.users.reset_mfa(registered.user.id)
    assert not server.users.reset_mfa(registered.user.id).mfa_enabled
