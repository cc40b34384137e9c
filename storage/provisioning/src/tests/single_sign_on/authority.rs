//! Authority over connections, domains and setup links.

use janua_state::frame::feature_set::{Feature, Features};
use janua_state::identity::api_keys;
use janua_state::testing::fixtures::roles::OWNER;
use janua_state::testing::fixtures::single_sign_on::{mapping, new_issuer};

use super::role_sources::creation;
use super::setup_links::create_link;
use super::*;
use crate::scim::{IssueToken, ScimToken};
use crate::setup_links::RevokeSetupLinks;

fn domain(is_verified: bool) -> AddDomain {
    AddDomain { domain: "new.example".into(), txt_value: "proof".into(), is_verified }
}

trait AuthoritySteps {
    /// The results of all changes of single sign-on.
    fn change_everything(&mut self, by: Principal) -> [Result<(), Rejection>; 8];
}

impl AuthoritySteps for World {
    fn change_everything(&mut self, by: Principal) -> [Result<(), Rejection>; 8] {
        let name = || domain(false).domain;
        let connection = Connection::new(super::connection(9), organization(1), START);
        [
            self.act_in(by, 1, CreateConnection { connection }).map(drop),
            self.act_in(by, 1, new_issuer()).map(drop),
            self.act_in(by, 1, create_link()).map(drop),
            self.act_in(by, 1, DeleteConnection { id: super::connection(1) }),
            self.act_in(by, 1, domain(false)).map(drop),
            self.act_in(by, 1, VerifyDomain { domain: name(), txt_value: "proof".into() })
                .map(drop),
            self.act_in(by, 1, RemoveDomain { domain: name() }),
            self.act_in(by, 1, RevokeSetupLinks),
        ]
    }
}

#[test]
fn connections_domains_and_setup_links_need_an_owner() {
    let results = extended(|| World::with_member(ADMIN)).change_everything(acting(1));
    assert_eq!(results, [const { Err(Rejection::OwnerRequired) }; 8]);
    assert_eq!(
        extended(|| World::with_member(OWNER)).change_everything(acting(1)),
        [const { Ok(()) }; 8]
    );
}

#[test]
fn only_a_server_verifies_a_domain_without_a_record() {
    let mut world = extended(|| World::with_member(OWNER));
    world.set_up(1, create_link());
    for principal in [acting(1), SetupLink::holder(SETUP)] {
        assert_eq!(world.act_in(principal, 1, domain(true)), Err(Rejection::ServerRequired));
    }
    assert!(world.set_up(1, domain(true)).verified.is_some());
    let taken = world.act_in(Principal::Operator, 2, domain(true));
    assert_eq!(taken, Err(Rejection::DomainTaken));
}

#[test]
fn a_key_needs_only_the_scope_of_the_settings() {
    let mut world = extended(World::with_connections);
    let key = world.secret_key(&["settings:write"]);
    assert_eq!(world.change_everything(key), [const { Ok(()) }; 8]);
    assert!(world.act_in(key, 1, domain(true)).is_ok());
}

#[test]
fn a_setup_link_ends_with_its_key_and_its_scim_token_continues() {
    let mut world = extended(World::with_connections);
    let link = SetupLink::holder(SETUP);
    let key = world.secret_key(&["settings:write"]);
    world.act_in(key, 1, create_link()).expect("a link");
    world.act_in(link, 1, IssueToken { token: token(9), grace_ms: 0 }).expect("a token");
    let Principal::ApiKey { key: id, .. } = key else { panic!("no key") };
    world.must(request(Principal::Operator, &api_keys::Revoke { id }));
    assert_eq!(world.act_in(link, 1, domain(false)), Err(Rejection::InvalidToken));
    world.act_in(ScimToken::holder(token(9)), 1, creation(5, "alice")).expect("a user");
}

#[test]
fn a_setup_link_maps_any_role_but_owner_and_its_new_issuer_keeps_the_mapping() {
    let mut world = extended(|| World::with_member(OWNER));
    world.set_up(1, create_link());
    let link = SetupLink::holder(SETUP);
    let rejection = world.act_in(link, 1, mapping(&[("board", OWNER)])).err();
    assert_eq!(rejection, Some(Rejection::MappingGivesOwner("groups.board".into())));
    let stored = world.act_in(link, 1, mapping(&[("board", ADMIN)])).expect("a mapping");
    world.act_in(link, 1, new_issuer()).expect("a change");
    assert_eq!(world.view().role_mapping(organization(1)).expect("no fault"), stored);
}

#[test]
fn a_mapping_needs_an_owner_and_either_feature() {
    let result = |role, feature: Feature| {
        let mut world = extended(|| World::with_member(role));
        world.default_self_service = feature.into();
        world.act_in(acting(1), 1, mapping(&[("IT", ADMIN)])).map(drop)
    };
    assert_eq!(result(OWNER, Feature::Sso), Ok(()));
    assert_eq!(result(OWNER, Feature::Scim), Ok(()));
    assert_eq!(result(ADMIN, Feature::Sso), Err(Rejection::OwnerRequired));
    let missing = Rejection::FeatureNotEnabled(Features::WITH_DOMAINS);
    assert_eq!(result(OWNER, Feature::EventDelivery), Err(missing));
}

#[test]
fn an_owner_needs_the_feature_for_everything_but_deletions() {
    let needs = |features: Features| Err(Rejection::FeatureNotEnabled(features));
    let sso = || needs(Feature::Sso.into());
    let any = || needs(Features::WITH_DOMAINS);
    let results = |feature: Feature, by| {
        let mut world = extended(|| World::with_member(OWNER));
        world.set_up(1, domain(false));
        world.default_self_service = feature.into();
        world.change_everything(by)
    };
    let links = || needs(Features::WITH_SETUP_LINKS);
    let with_domains = [sso(), sso(), links(), Ok(()), Ok(()), Ok(()), Ok(()), Ok(())];
    assert_eq!(results(Feature::Domains, acting(1)), with_domains);
    let without = [sso(), sso(), links(), Ok(()), any(), any(), Ok(()), Ok(())];
    assert_eq!(results(Feature::EventDelivery, acting(1)), without);
    let with_scim = [sso(), sso(), Ok(()), Ok(()), Ok(()), Ok(()), Ok(()), Ok(())];
    assert_eq!(results(Feature::Scim, acting(1)), with_scim);
    assert_eq!(results(Feature::Sso, acting(1)), [const { Ok(()) }; 8]);
    assert_eq!(results(Feature::EventDelivery, Principal::Operator), [const { Ok(()) }; 8]);
}

#[test]
fn only_the_setup_link_of_a_member_needs_the_feature_at_each_use() {
    for (author, is_allowed) in [(acting(1), false), (Principal::Operator, true)] {
        let mut world = extended(|| World::with_member(OWNER));
        let link = SetupLink::holder(SETUP);
        world.act_in(author, 1, create_link()).expect("a link");
        world.default_self_service = Features::default();
        let results = [
            world.act_in(link, 1, domain(false)).is_ok(),
            world.act_in(link, 1, new_issuer()).is_ok(),
            world.act_in(link, 1, IssueToken { token: token(9), grace_ms: 0 }).is_ok(),
        ];
        assert_eq!(results, [is_allowed; 3]);
    }
}

#[test]
fn an_unverified_owner_changes_a_connection_but_not_its_issuer() {
    let mut world = extended(World::with_connections);
    world.register(1).expect("a session");
    world.add(1, OWNER).expect("a member");
    assert_eq!(world.act_in(acting(1), 1, new_issuer()).err(), Some(Rejection::EmailNotVerified));
    let changes = ConnectionChanges { is_enabled: Some(false), ..Default::default() };
    world.act_in(acting(1), 1, UpdateConnection { id: connection(1), changes }).expect("a change");
}
