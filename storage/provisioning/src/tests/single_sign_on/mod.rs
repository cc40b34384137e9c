//! Single sign-on together with directories and setup links.

mod authority;
mod escapes;
mod people;
mod role_sources;
mod setup_links;

use janua_base::upstream_account::Account;
use janua_state::features::upstream::FlowOutcome;
use janua_state::frame::permission::Permission;
use janua_state::identity::organizations;
use janua_state::identity::organizations::Member;
use janua_state::identity::roles::RoleId;
use janua_state::identity::single_sign_on::{
    AddDomain, Connection, ConnectionChanges, CreateConnection, DeleteConnection, RemoveDomain,
    UpdateConnection, VerifyDomain,
};
use janua_state::testing::fixtures::roles::{ADMIN, MEMBER, VIEWER};
use janua_state::testing::fixtures::single_sign_on::{
    SETUP, authorization, connection, employee, organization,
};

use super::*;
