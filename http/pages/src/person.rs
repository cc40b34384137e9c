//! A user as the pages show it: picture, name, and email address or username.

use janua_state::identity::users::Profile;

/// A user on a page.
#[derive(Debug, Clone)]
pub struct Person {
    /// Full name; empty if the user has none.
    pub name: String,
    /// Email address, or the username if the user has no email address.
    pub login_name: String,
    /// The stored field `avatar`. [`Frame::picture`](crate::frame::Frame::picture) returns its address.
    pub avatar: Option<String>,
}

impl Person {
    /// Describes a user.
    pub fn of(profile: &Profile) -> Self {
        let name = profile.full_name();
        let login_name = profile.login_name().into();
        Self { name, login_name, avatar: profile.avatar.clone() }
    }

    /// Returns the full name, or the login name if the full name is empty.
    pub fn title(&self) -> &str {
        if self.name.is_empty() { &self.login_name } else { &self.name }
    }

    /// Returns up to two initials, which a page shows if there is no picture.
    pub fn initials(&self) -> String {
        let mut letters = self.title().split(' ').filter_map(|word| word.chars().next());
        [letters.next(), letters.next_back()]
            .into_iter()
            .flatten()
            .flat_map(char::to_uppercase)
            .collect()
    }
}
