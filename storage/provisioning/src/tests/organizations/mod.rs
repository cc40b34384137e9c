//! SCIM tokens and setup links under the rules of organizations.

mod strangers;

use janua_state::frame::permission::Permission;
use janua_state::identity::organizations::{
    Invitation, InvitationId, Leave, Member, RemoveMember, Transfer,
};
use janua_state::identity::roles::{AssignRole, CustomRoleId, DeleteRole, UpdateRole};
use janua_state::testing::fixtures::organizations::{
    accept, custom, invite, permissions, register_by, role,
};
use janua_state::testing::fixtures::roles::{ADMIN, MEMBER, OWNER, VIEWER};

use super::*;
