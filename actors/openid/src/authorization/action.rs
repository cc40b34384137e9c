//! The parameter `kc_action`, with which an application for Keycloak sends its user to a page of the account.
//!
//! Invariant: `kc_action_status` comes from comparing the account before and after the visit. A user can
//! return without changing anything, so the return alone must not count as `success`.

use janua_actors::error::RequestError;
use janua_actors::runtime::SessionCaller;
use janua_base::codec;
use janua_base::error::StorageError;
use janua_base::ids::UserId;
use janua_base::secret::SecretHash;
use janua_openid_state::Client;
use janua_state::features::mfa::Factors;
use janua_state::frame::view::View;
use janua_state::identity::users::{Passkey, User};
use serde::{Deserialize, Serialize};

use crate::Provider;

/// The part of an account that an action changes.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum AccountAction {
    Password,
    Authenticator,
    Passkey,
    Profile,
    Deletion,
}

impl AccountAction {
    fn named(name: &str) -> Option<Self> {
        Some(match name.to_ascii_lowercase().as_str() {
            "update_password" => Self::Password,
            "configure_totp" => Self::Authenticator,
            "webauthn-register" | "webauthn-register-passwordless" => Self::Passkey,
            "update_profile" | "update_email" => Self::Profile,
            "delete_account" => Self::Deletion,
            _ => return None,
        })
    }

    /// The digest of the part; `None` if the account lacks it.
    fn digest(self, view: &View<'_>, user: &User) -> Result<Option<SecretHash>, StorageError> {
        let profile = &user.profile;
        let bytes = match self {
            Self::Password => user.password_generation().map(|it| codec::encode(&it)),
            Self::Authenticator => {
                let app = view.get::<Factors>(profile.id)?.and_then(|factors| factors.totp);
                app.map(|app| codec::encode(&app.generation))
            }
            Self::Passkey => {
                let newest =
                    view.list::<Passkey>(profile.id)?.into_iter().map(|it| it.created).max();
                newest.map(|time| codec::encode(&time))
            }
            Self::Profile => {
                let names = (&profile.first_name, &profile.last_name, &profile.username);
                Some(codec::encode(&(names, &profile.email, &profile.phone_number)))
            }
            Self::Deletion => None,
        };
        Ok(bytes.transpose()?.as_deref().map(SecretHash::of_bytes))
    }
}

/// The action of an authorization request.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct ActionRequest {
    /// The value of `kc_action`.
    pub name: String,
    /// The user who was sent to the page, with the digest of the part before.
    opened: Option<(UserId, Option<SecretHash>)>,
}

impl ActionRequest {
    /// Creates the action of a request that has just arrived.
    pub fn new(name: &str) -> Self {
        Self { name: name.into(), opened: None }
    }
}

impl Provider {
    /// Returns the action whose page the user must see now, and records that in the request.
    ///
    /// Only a client of the backend starts one, and only in a session that may change its account.
    pub async fn open_action(
        &self,
        request: &mut ActionRequest,
        client: &Client,
        caller: &SessionCaller,
    ) -> Result<Option<AccountAction>, RequestError> {
        let active = &caller.active;
        let may_open = request.opened.is_none()
            && !client.is_self_registered()
            && !active.session.is_impersonated()
            && active.restriction.is_none();
        let Some(action) = AccountAction::named(&request.name).filter(|_| may_open) else {
            return Ok(None);
        };
        let before = self.read(|view| action.digest(view, &active.user)).await?;
        request.opened = Some((caller.user(), before));
        Ok(Some(action))
    }

    /// Returns `kc_action_status`: `success` after a change, `cancelled` without one, or `error` without a page.
    pub async fn action_status(
        &self,
        request: &ActionRequest,
        caller: &SessionCaller,
    ) -> Result<&'static str, RequestError> {
        let (Some(action), Some((user, before))) =
            (AccountAction::named(&request.name), request.opened)
        else {
            return Ok("error");
        };
        let after = self.read(|view| action.digest(view, &caller.active.user)).await?;
        let has_changed = user == caller.user() && after.is_some() && after != before;
        Ok(if has_changed { "success" } else { "cancelled" })
    }
}
