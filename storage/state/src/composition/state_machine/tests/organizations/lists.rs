//! Search and pages of members.

use super::*;

#[test]
fn members_are_found_by_parts_of_their_names() {
    let mut world = World::with_organization(&[MEMBER]);
    let rename = |first: &str, last: &str| {
        let changes = ProfileChanges {
            first_name: Some(Some(first.into())),
            last_name: Some(Some(last.into())),
            ..ProfileChanges::default()
        };
        UpdateProfile { changes }
    };
    assert_eq!(world.search("USER2@"), [user(2)]);
    assert_eq!(world.search("user"), [user(1), user(2)]);
    world.propose_as(acting(2), rename("Ursula", "User")).expect("a profile");
    // Three of the names begin with the text, and the user is found once.
    assert_eq!(world.search("u"), [user(2), user(1)]);
    assert_eq!(world.search("ursula u"), [user(2)]);
    world.propose_as(acting(2), rename("Jörg", "Meier")).expect("a profile");
    assert_eq!(world.search("ursula"), []);
    for text in ["jör", "jorg", "eier", "2@example", "MEIER", "jörg meier", " user2@example.com"]
    {
        assert_eq!(world.search(text), [user(2)], "{text}");
    }
    assert_eq!(world.search("e"), [user(2), user(1)]);
    let entries = world.count::<SearchEntry>();
    world.act(acting(1), RemoveMember { user: user(2) }).expect("a removal");
    assert_eq!(world.search("meier"), []);
    assert_eq!(world.count::<SearchEntry>(), entries - 3);
}

#[test]
fn a_large_organization_finds_the_same_members_as_a_small_one() {
    let mut world = World::with_organization(&[MEMBER]);
    let changes = ProfileChanges { last_name: Some(Some("Exe".into())), ..Default::default() };
    world.propose_as(acting(2), UpdateProfile { changes }).expect("a profile");
    assert_eq!(world.search("ex"), [user(2), user(1)]);
    let counts = MemberCounts { total: 1000, ..MemberCounts::default() };
    world.change(|context| Ok(context.put::<MemberCounts>(org(1), &counts)?));
    assert_eq!(world.search("ex"), [user(2), user(1)]);
    assert_eq!(world.search("@example"), [user(1), user(2)]);
}

#[test]
fn pages_of_members_contain_each_member_once() {
    let mut world = World::with_organization(&[MEMBER, VIEWER, MEMBER, MEMBER, ADMIN]);
    let pages = |world: &World, role, search: Option<&str>| {
        let filter = ListFilter { role, search: search.map(str::to_owned) };
        let mut request = PageRequest { limit: 2, ..PageRequest::default() };
        let mut found = Vec::new();
        loop {
            let page = world.view().members(org(1), &filter, &request).expect("no fault");
            found.extend(page.items.into_iter().map(|(member, _)| member.user));
            request.cursor = page.next;
            if request.cursor.is_none() {
                return (found, page.total);
            }
        }
    };
    let all: Vec<_> = (1..=6).map(user).collect();
    assert_eq!(pages(&world, None, None), (all.clone(), 6));
    assert_eq!(pages(&world, None, Some("user")), (all, 6));
    let members = vec![user(2), user(4), user(5)];
    assert_eq!(pages(&world, Some(MEMBER), None), (members.clone(), 3));
    assert_eq!(pages(&world, Some(MEMBER), Some("user")), (members, 3));
    let all = ListFilter::default();
    let request = PageRequest { offset: 5, limit: 2, cursor: None };
    let last = world.view().members(org(1), &all, &request).expect("no fault");
    assert_eq!((last.items.len(), last.total, last.next), (1, 6, None));
    // A page stays valid when the member before it leaves.
    let first = PageRequest { limit: 2, ..PageRequest::default() };
    let cursor = world.view().members(org(1), &all, &first).expect("no fault").next;
    world.act(acting(1), RemoveMember { user: user(2) }).expect("a removal");
    let second = PageRequest { cursor, ..first };
    let next = world.view().members(org(1), &all, &second).expect("no fault");
    assert_eq!(next.items[0].0.user, user(3));
}

#[test]
fn a_filter_matches_parts_of_names_in_any_case() {
    let matches = |search: &str, names: &[&str]| {
        ListFilter { search: Some(search.into()), role: None }.matches(names, [].into_iter())
    };
    assert!(matches("aC", &["Acme"]) && matches("acme-", &["Acme", "acme-corp"]));
    assert!(matches("cafe", &["Acme Café"]) && !matches("corp", &["Acme"]));
    let viewers = ListFilter { role: Some(VIEWER), search: None };
    assert!(viewers.matches(&["Acme"], [MEMBER, VIEWER].into_iter()));
    assert!(!viewers.matches(&["Acme"], [MEMBER].into_iter()));
}
