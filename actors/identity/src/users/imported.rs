//! The list of imported users. An importer compares it with its source, to find those who were deleted there.

use janua_actors::error::RequestError;
use janua_base::ids::UserId;
use janua_state::features::accounts::import::FormerOrganizationId;
use janua_state::identity::organizations::Member;
use janua_state::identity::users::User;

use super::Users;

/// Number of users that a page examines.
const PAGE: usize = 2000;

/// A user whom an import has created.
pub struct KnownUser {
    pub user: User,
    /// The memberships, each with the former id of its organization.
    pub memberships: Vec<(Member, Option<String>)>,
}

impl Users<'_> {
    /// Returns the imported users behind an id, and the id for the next page.
    pub async fn imported(
        self,
        after: Option<UserId>,
    ) -> Result<(Vec<KnownUser>, Option<UserId>), RequestError> {
        let tenant = self.tenant.clone();
        let records = self.tenant.read().await?;
        let read = move || {
            let view = tenant.view(&records);
            let mut found = Vec::new();
            let users = view.list_after::<User>((), after, PAGE)?;
            let next = users.get(PAGE - 1).map(|last| last.profile.id);
            for user in
                users.into_iter().filter(|user| user.is_imported || user.former_id.is_some())
            {
                let mut memberships = Vec::new();
                for (organization, member) in view.rules_of(user.profile.id)? {
                    let former_id = view.get::<FormerOrganizationId>(organization.id)?;
                    memberships.push((member, former_id.map(|id| id.0)));
                }
                found.push(KnownUser { user, memberships });
            }
            Ok((found, next))
        };
        self.tenant.scan(self.tenant.payer(None), read).await
    }
}
