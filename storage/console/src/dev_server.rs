//! The account with which the link of a development server signs in.

use janua_state::frame::administrator::{AdministratorId, Grant};
use janua_state::frame::authorization::Principal;
use janua_state::frame::command::{ApplyError, Class, Command};
use janua_state::frame::context::ApplyContext;
use janua_state::identity::sessions::{self, Login, Method, NewSession, StartedSession};
use serde::{Deserialize, Serialize};

use super::Administrator;

const EMAIL: &str = "admin@janua.example";
const NAME: &str = "Developer";

/// Starts a session of the development server's administrator. Creates that account as an operator without a login
/// method, if it is missing. Only a node of `janua serve --dev` proposes it.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct StartDevServerSession {
    /// Id of the account, if it is a new one.
    pub id: AdministratorId,
    pub session: NewSession,
}

impl Command for StartDevServerSession {
    const NAME: &'static str = "administrators.start_dev_server_session";
    const CLASS: Class = Class::Login;
    type Reply = StartedSession;

    fn apply(self, context: &mut ApplyContext<'_, '_>) -> Result<StartedSession, ApplyError> {
        let existing = context.view().user_by_email(EMAIL)?;
        let id = existing.as_ref().map_or(self.id.user(), |user| user.profile.id);
        context.principal = Principal::User { user: id, session: self.session.session };
        let mut user = match existing {
            Some(user) => user,
            None => {
                let grants = vec![Grant::OPERATOR];
                let new = Administrator { grants, is_active: true, ..Administrator::new(self.id) };
                new.save(context)?;
                new.create(context, EMAIL, NAME.into())?
            }
        };
        let login = Login::new(&user, Method::MagicLink, &self.session);
        Ok(sessions::start(context, &mut user, login, self.session)?.into_session()?)
    }
}
