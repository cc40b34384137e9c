//! The order of the users who receive another email address or username.
//!
//! Decision: these lines come last, each after that of the user who gives its name up. A node repeats a line with a
//! conflict only within one request, and then suspends the account.

use std::collections::{HashMap, HashSet};

use janua_base::email::EmailAddress;
use janua_base::username::Username;
use janua_importers::lines::{ExportedLine, Subject};

use super::replies::ImportedUser;

/// The lines that change a login name, or that take one of another user.
#[derive(Default)]
pub struct Renames {
    /// The former ids of the imported users.
    ids: HashSet<String>,
    /// The same ids, by the present email addresses and usernames.
    holders: HashMap<String, String>,
    held: Vec<HeldUser>,
    /// Positions in `held`, by former id.
    positions: HashMap<String, usize>,
}

#[derive(Default)]
struct HeldUser {
    lines: Vec<ExportedLine>,
    /// The former ids of the users who have the names of these lines.
    holders: Vec<String>,
}

impl Renames {
    pub fn of(imported: &[ImportedUser]) -> Self {
        let mut renames = Self::default();
        for ImportedUser { former_id, email, username, .. } in imported {
            renames.ids.insert(former_id.clone());
            let names = email.iter().chain(username);
            renames.holders.extend(names.map(|name| (name.clone(), former_id.clone())));
        }
        renames
    }

    /// Keeps a line that must come last. Returns any other.
    pub fn hold(&mut self, line: ExportedLine) -> Option<ExportedLine> {
        let user = match &line.subject {
            Subject::User(user) if !self.ids.is_empty() && !user.is_rejected() => user,
            _ => return Some(line),
        };
        let id = user.kept_id.as_ref().unwrap_or(&user.line.external_id);
        let email = user.line.email.as_ref().and_then(|it| it.parse::<EmailAddress>().ok());
        let username = user.line.username.as_ref().and_then(|it| it.parse::<Username>().ok());
        let names = email.map(|it| it.to_string()).into_iter().chain(username.map(String::from));
        // The lines of one user keep their order.
        let mut is_held = self.positions.contains_key(id);
        let mut holders = Vec::new();
        for name in names {
            match self.holders.get(&name) {
                Some(holder) if holder == id => {}
                Some(holder) => holders.push(holder.clone()),
                None => is_held |= self.ids.contains(id),
            }
        }
        if !is_held && holders.is_empty() {
            return Some(line);
        }
        let position = *self.positions.entry(id.clone()).or_insert(self.held.len());
        self.held.resize_with(self.positions.len(), HeldUser::default);
        self.held[position].holders.extend(holders);
        self.held[position].lines.push(line);
        None
    }

    /// Removes the lines, and returns them in their order. Users who swap their names have no order that works.
    pub fn take(&mut self) -> Vec<ExportedLine> {
        let Self { mut held, mut positions, .. } = std::mem::take(self);
        let mut ordered = Vec::new();
        let mut stack = Vec::from_iter((0..held.len()).rev());
        while let Some(&position) = stack.last() {
            match held[position].holders.pop() {
                Some(holder) => stack.extend(positions.remove(&holder)),
                None => {
                    ordered.append(&mut held[position].lines);
                    stack.pop();
                }
            }
        }
        ordered
    }
}
