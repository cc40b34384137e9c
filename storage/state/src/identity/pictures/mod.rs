//! Uploaded pictures: the avatars of users, and the logos of organizations.
//!
//! Invariant: a picture is deleted when the field of its owner stops referring to it. Only the commands of
//! this module write such a reference; every other value is a URL. Otherwise a user could point their avatar
//! at another person's picture, and delete it by the next change.

pub(super) mod records;

use janua_base::codec;
use janua_base::ids::UserId;
pub(crate) use records::is_present_upload;
pub use records::{Avatar, OrganizationLogo, PictureId};
use serde::{Deserialize, Serialize};

use crate::frame::capability::{Capability, CommandType, RecordType};
use crate::frame::command::{ApplyError, Class, Command, Rejection};
use crate::frame::context::ApplyContext;
use crate::frame::event::PendingEvent;
use crate::frame::record::Record;
use crate::identity::organizations::{self, Organization};
use crate::identity::users::{self, AccountField, ManagedUser, User};

/// Registration of the capability.
pub const CAPABILITY: Capability = Capability {
    commands: &[
        CommandType::of::<SetAvatar>(),
        CommandType::of::<RemoveAvatar>(),
        CommandType::of::<SetOrganizationLogo>(),
        CommandType::of::<RemoveOrganizationLogo>(),
    ],
    records: &[RecordType::of::<Avatar>(), RecordType::of::<OrganizationLogo>()],
    ..Capability::EMPTY
};

/// An image file that the proposer has validated.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct NewPicture {
    pub id: PictureId,
    #[serde(with = "codec::bytes")]
    pub image: Vec<u8>,
}

/// Replaces the avatar of a user.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct SetAvatar {
    /// `None` for the current user.
    pub user: Option<UserId>,
    pub picture: NewPicture,
}

/// Clears the avatar of a user, also if it is a URL.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct RemoveAvatar {
    /// `None` for the current user.
    pub user: Option<UserId>,
}

/// Replaces the logo of the organization of the request.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct SetOrganizationLogo {
    pub picture: NewPicture,
}

/// Clears the logo of the organization of the request, also if it is a URL.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct RemoveOrganizationLogo;

impl Command for SetAvatar {
    const NAME: &'static str = "pictures.set_avatar";
    type Reply = ManagedUser;

    fn apply(self, context: &mut ApplyContext<'_, '_>) -> Result<ManagedUser, ApplyError> {
        let NewPicture { id, image } = self.picture;
        context.put::<Avatar>(id, &Avatar(image))?;
        change_avatar(context, self.user, Some(id.path()))
    }
}

impl Command for RemoveAvatar {
    const NAME: &'static str = "pictures.remove_avatar";
    const CLASS: Class = Class::Removal;
    type Reply = ManagedUser;

    fn apply(self, context: &mut ApplyContext<'_, '_>) -> Result<ManagedUser, ApplyError> {
        change_avatar(context, self.user, None)
    }
}

impl Command for SetOrganizationLogo {
    const NAME: &'static str = "pictures.set_logo";
    type Reply = Organization;

    fn apply(self, context: &mut ApplyContext<'_, '_>) -> Result<Organization, ApplyError> {
        let NewPicture { id, image } = self.picture;
        let organization = change_logo(context, Some(id.path()))?;
        let logo = OrganizationLogo { organization: organization.id, image };
        context.put::<OrganizationLogo>(id, &logo)?;
        Ok(organization)
    }
}

impl Command for RemoveOrganizationLogo {
    const NAME: &'static str = "pictures.remove_logo";
    const CLASS: Class = Class::Removal;
    type Reply = Organization;

    fn apply(self, context: &mut ApplyContext<'_, '_>) -> Result<Organization, ApplyError> {
        change_logo(context, None)
    }
}

fn change_avatar(
    context: &mut ApplyContext<'_, '_>,
    user: Option<UserId>,
    avatar: Option<String>,
) -> Result<ManagedUser, ApplyError> {
    let mut user = if let Some(id) = user {
        context.get::<User>(id)?.ok_or(Rejection::NotFound)?
    } else {
        context.view().login_policy()?.account.require_editable(AccountField::Avatar)?;
        context.user()?
    };
    let before = std::mem::replace(&mut user.profile.avatar, avatar);
    if before != user.profile.avatar {
        release::<Avatar>(context, before.as_deref(), user.profile.avatar.as_deref());
        context.record(PendingEvent::new(users::UPDATED, user.profile.id).with("fields", "avatar"));
        user.save(context)?;
    }
    Ok(ManagedUser::new(&context.view(), user, context.now)?)
}

fn change_logo(
    context: &mut ApplyContext<'_, '_>,
    logo: Option<String>,
) -> Result<Organization, ApplyError> {
    let changes = organizations::Changes { logo: Some(logo), ..Default::default() };
    organizations::Update { changes }.apply(context)
}

/// Erases the picture to which a field has referred, unless it still does. `after` is `None` for a deleted owner.
pub(crate) fn release<R: for<'a> Record<Key<'a> = PictureId>>(
    context: &mut ApplyContext<'_, '_>,
    before: Option<&str>,
    after: Option<&str>,
) {
    if let Some(id) = before.filter(|_| before != after).and_then(PictureId::of_field) {
        context.delete::<R>(id);
    }
}
