//! The things that would end with a change, in the visitor's language.

use janua_base::ids::UserId;
use janua_http::error::Error;
use janua_identity::previews::Consequences;

use crate::page::Page;
use crate::texts::{Texts, fill};

/// Maximum number of names in a sentence.
const MAX_NAMES: usize = 8;

/// Returns a sentence for each kind of thing that ends. The new role of the member `subject` is the change itself.
pub fn sentences(t: &Texts, found: &Consequences, subject: Option<UserId>) -> Vec<String> {
    let losses = found.role_changes.iter().filter(|change| change.loses_rights);
    let losers = losses.map(|change| &change.profile).filter(|user| Some(user.id) != subject);
    let lists: [(&str, Vec<&str>); 5] = [
        (&t.ends_organizations, found.organizations.iter().map(String::as_str).collect()),
        (&t.ends_access_keys, found.access_keys.iter().map(String::as_str).collect()),
        (&t.ends_invitations, found.invitations.iter().map(String::as_str).collect()),
        (&t.ends_rights, losers.map(|user| user.login_name()).collect()),
        (&t.ends_rights_later, found.at_next_login.iter().map(|user| user.login_name()).collect()),
    ];
    let mut sentences = Vec::new();
    for (text, names) in lists.into_iter().filter(|(_, names)| !names.is_empty()) {
        let mut listed = names[..names.len().min(MAX_NAMES)].join(", ");
        if names.len() > MAX_NAMES {
            listed += &format!(" (+{})", names.len() - MAX_NAMES);
        }
        sentences.push(fill(text, "names", &listed));
    }
    sentences.extend((found.scim_tokens > 0).then(|| t.ends_scim_token.clone()));
    sentences.extend((found.setup_links > 0).then(|| t.ends_setup_links.clone()));
    sentences.extend(found.has_more.then(|| t.ends_more.clone()));
    sentences
}

impl Page {
    /// Lets a change proceed if nothing ends with it, or if the visitor has confirmed exactly these consequences.
    pub fn require_accepted(
        &self,
        found: &Consequences,
        subject: Option<UserId>,
    ) -> Result<(), Error> {
        let t = &self.frame.t;
        self.require_confirmed(sentences(t, found, subject), &t.ends_confirm)
    }
}
