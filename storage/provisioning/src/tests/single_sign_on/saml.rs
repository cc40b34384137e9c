//! Changes of a SAML connection by a setup link.

use janua_state::identity::single_sign_on::saml::IdpMetadata;
use janua_state::testing::fixtures::saml::metadata;

use super::setup_links::create_link;
use super::*;

#[test]
fn a_setup_link_that_changes_the_entity_id_or_the_keys_clears_the_role_mapping() {
    let upload = |lifetimes| IdpMetadata { url: None, ..metadata(lifetimes) };
    for (metadata, entries) in [
        (metadata(&[200]), 1),
        (upload(&[100]), 1),
        (upload(&[100, 200]), 0),
        (IdpMetadata { url: Some("https://other.example".into()), ..metadata(&[100]) }, 0),
        (IdpMetadata { entity_id: "urn:other".into(), ..metadata(&[100]) }, 0),
    ] {
        let mut world = extended(World::with_saml);
        let role_mapping = Some(vec![("admins".into(), ADMIN)]);
        world.change_connection(ConnectionChanges { role_mapping, ..Default::default() });
        world.set_up(1, create_link());
        let changes = ConnectionChanges { metadata: Some(metadata), ..Default::default() };
        let update = UpdateConnection { id: connection(1), changes };
        let changed = world.act_in(SetupLink::holder(SETUP), 1, update).expect("a change");
        assert_eq!(changed.role_mapping.len(), entries);
    }
}
