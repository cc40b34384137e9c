//! The stored tokens of linked accounts.

use super::remaining_commands::create_tenant;
use super::*;
use crate::features::upstream::LinkIdentity;
use crate::identity::linked_accounts::{
    BeginTokenRefresh, FinishTokenRefresh, ProviderTokens, RecordTokenRead, StoredTokens,
};
use crate::identity::tenants::Configure;
use crate::testing::fixtures::accounts::account;

fn tokens(access: &[u8], refresh: Option<&[u8]>) -> ProviderTokens {
    let access = encrypted(access);
    let refresh = refresh.map(encrypted);
    ProviderTokens {
        access,
        refresh,
        expires: None,
        scopes: Vec::new(),
        revision: 1,
        is_plain_login: false,
    }
}

fn link(world: &mut World, tokens: ProviderTokens) -> Option<StoredTokens> {
    world.must(request(acting(1), &LinkIdentity { account: account(), tokens: Some(tokens) }));
    world.list::<StoredTokens>(()).pop()
}

#[test]
fn a_link_during_a_refresh_keeps_its_access_token_and_receives_the_rotated_one() {
    let mut world = World::with_organization(&[]);
    let before = link(&mut world, tokens(b"first", Some(b"used"))).expect("tokens");
    for is_free in [true, false] {
        assert_eq!(
            world.propose_as(Principal::System, BeginTokenRefresh(before.clone())),
            Ok(is_free)
        );
    }
    link(&mut world, tokens(b"linked", None));
    let read = RecordTokenRead { user: user(1), provider: before.provider.clone() };
    let finish =
        FinishTokenRefresh { before, tokens: Some(tokens(b"refreshed", Some(b"rotated"))) };
    world.must_all([request(Principal::System, &finish), request(Principal::Operator, &read)]);
    assert_eq!(world.list::<StoredTokens>(())[0].tokens, tokens(b"linked", Some(b"rotated")));
}

#[test]
fn ended_tokens_are_erased_and_a_late_link_stores_none() {
    let mut world = World::new();
    let mut create = create_tenant();
    create.tenant.settings = r#"{"oauth":{"acme":{"storeTokens":true}}}"#.into();
    world.must(request(Principal::System, &create));
    world.register(1).expect("a session");
    assert!(link(&mut world, tokens(b"first", None)).is_some());
    let settings = "{}".into();
    let paths = vec!["settings.oauth".into()];
    world.must(request(
        Principal::Operator,
        &Configure { revision: 1, settings, paths, ..Configure::default() },
    ));
    world.run_jobs();
    assert_eq!(link(&mut world, tokens(b"late", None)), None);
}
