//! An uploaded picture exists as long as the field of its owner refers to it.

use super::*;
use crate::identity::pictures::{
    Avatar, NewPicture, OrganizationLogo, PictureId, RemoveAvatar, RemoveOrganizationLogo,
    SetAvatar, SetOrganizationLogo,
};
use crate::testing::fixtures::accounts::update_account;

fn id(number: u8) -> PictureId {
    PictureId::from_bytes([number; 16])
}

fn picture(number: u8) -> NewPicture {
    NewPicture { id: id(number), image: vec![number; 200] }
}

fn url(number: u8) -> Option<String> {
    Some(format!("https://former.example/tenants/default{}", id(number).path()))
}

fn upload(world: &mut World, by: u8, number: u8) {
    let command = SetAvatar { user: None, picture: picture(number) };
    world.propose_as(acting(by), command).expect("an avatar");
    assert_eq!(world.view().picture(id(number)).expect("no fault"), Some(vec![number; 200]));
    assert_eq!(world.count::<Avatar>(), 1);
}

fn set_url(world: &mut World, avatar: Option<String>) {
    let changes = ProfileChanges { avatar: Some(avatar), ..ProfileChanges::default() };
    world.propose_as(acting(1), UpdateProfile { changes }).expect("a profile");
}

#[test]
fn an_avatar_ends_with_its_field_or_its_user() {
    let mut world = World::with_organization(&[MEMBER]);
    upload(&mut world, 1, 1);
    upload(&mut world, 1, 2);
    set_url(&mut world, url(2));
    assert_eq!(world.user(1).profile.avatar, Some(id(2).path()), "its own URL is no change");
    set_url(&mut world, url(9));
    assert_eq!(world.count::<Avatar>(), 0);

    upload(&mut world, 1, 3);
    world.must(update_account(|update| update.changes.avatar = Some(None)));
    assert_eq!(world.count::<Avatar>(), 0);

    upload(&mut world, 1, 4);
    world.propose_as(acting(1), RemoveAvatar { user: None }).expect("a removal");
    assert_eq!(world.count::<Avatar>(), 0);

    upload(&mut world, 2, 5);
    set_url(&mut world, url(5));
    set_url(&mut world, None);
    assert_eq!(world.count::<Avatar>(), 1, "the URL of another user gives no control");
    world.remove_account(user(2));
    assert_eq!(world.count::<Avatar>(), 0);
}

#[test]
fn a_logo_counts_for_the_quota_and_ends_with_its_field_or_its_organization() {
    let mut world = World::with_organization(&[]);
    let used =
        |world: &World| world.view().storage_of(org(1)).expect("no fault").expect("one").used;
    let upload = |world: &mut World, number| {
        world.act(acting(1), SetOrganizationLogo { picture: picture(number) }).expect("a logo");
        assert_eq!(world.count::<OrganizationLogo>(), 1);
    };
    let before = used(&world);
    upload(&mut world, 1);
    upload(&mut world, 2);
    assert!((200..400).contains(&(used(&world) - before)));
    for (number, left) in [(2, 1), (9, 0)] {
        let changes = Changes { logo: Some(url(number)), ..Changes::default() };
        world.act(acting(1), Update { changes }).expect("a change");
        assert_eq!(world.count::<OrganizationLogo>(), left);
    }
    upload(&mut world, 3);
    world.act(acting(1), RemoveOrganizationLogo).expect("a removal");
    assert_eq!(used(&world), before);
    upload(&mut world, 4);
    world.act(acting(1), Delete).expect("a deletion");
    assert_eq!(world.count::<OrganizationLogo>(), 0);
}
