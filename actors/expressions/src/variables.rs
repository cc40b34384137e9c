//! The variables of expressions, with the largest value of each field.

use std::ops::BitOr;

use crate::Value;
use crate::shape::Shape;

/// A field of a variable, or the variable `scopes`.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Field {
    UserId,
    Email,
    EmailVerified,
    Username,
    FirstName,
    LastName,
    FormerId,
    ExternalId,
    Groups,
    DirectGroups,
    AppMetadata,
    Metadata,
    OrganizationId,
    Slug,
    OrganizationExternalId,
    Plan,
    SubscriptionStatus,
    Features,
    OrganizationMetadata,
    Roles,
    Permissions,
    Amr,
    AuthTime,
    ClientId,
    AllRoles,
    ClientRoles,
    RealmRoles,
    Scopes,
}

/// The fields of a variable, with their names.
pub(crate) type Fields = &'static [(&'static str, Field)];

const USER: Fields = &[
    ("metadata", Field::Metadata),
    ("appMetadata", Field::AppMetadata),
    ("directGroups", Field::DirectGroups),
    ("email", Field::Email),
    ("emailVerified", Field::EmailVerified),
    ("externalId", Field::ExternalId),
    ("firstName", Field::FirstName),
    ("formerId", Field::FormerId),
    ("groups", Field::Groups),
    ("id", Field::UserId),
    ("lastName", Field::LastName),
    ("username", Field::Username),
];

const ORGANIZATION: Fields = &[
    ("externalId", Field::OrganizationExternalId),
    ("features", Field::Features),
    ("id", Field::OrganizationId),
    ("metadata", Field::OrganizationMetadata),
    ("plan", Field::Plan),
    ("slug", Field::Slug),
    ("subscriptionStatus", Field::SubscriptionStatus),
];

/// Finds a variable that has fields.
pub(crate) fn fields_of(variable: &str, has_user_input: bool) -> Option<Fields> {
    Some(match variable {
        "user" if has_user_input => USER,
        "user" => &USER[1..],
        "organization" => ORGANIZATION,
        "member" => &[("permissions", Field::Permissions), ("roles", Field::Roles)],
        "session" => &[("amr", Field::Amr), ("authTime", Field::AuthTime)],
        "client" => &[("id", Field::ClientId)],
        "roles" => &[
            ("all", Field::AllRoles),
            ("clients", Field::ClientRoles),
            ("realm", Field::RealmRoles),
        ],
        _ => return None,
    })
}

impl Field {
    /// The bounds of the field's values.
    pub(crate) fn shape(self) -> Shape {
        let texts = |count, bytes| Shape::list(count, Shape::text(bytes));
        match self {
            Self::EmailVerified | Self::AuthTime => Shape::text(0),
            Self::UserId | Self::OrganizationId | Self::Slug | Self::ClientId => Shape::text(64),
            Self::Email
            | Self::Username
            | Self::ExternalId
            | Self::FormerId
            | Self::OrganizationExternalId => Shape::text(255),
            Self::FirstName | Self::LastName | Self::Plan | Self::SubscriptionStatus => {
                Shape::text(400)
            }
            Self::AppMetadata | Self::Metadata | Self::OrganizationMetadata | Self::ClientRoles => {
                Shape::json(16 * 1024)
            }
            // Inherited groups may exceed this number. Such a list works until the evaluation has used its steps.
            Self::Groups | Self::DirectGroups => texts(200, 256),
            // The same holds for roles. One claim often joins several lists of them.
            Self::RealmRoles => texts(100, 256),
            Self::AllRoles => {
                let parts = ["client".len() as u64, 128, "name".len() as u64, 256];
                Shape::list(100, Shape::collection(2, parts.map(Shape::text)))
            }
            Self::Roles => texts(21, 32),
            Self::Permissions => texts(600, 81),
            Self::Amr => texts(8, 8),
            Self::Features => texts(53, 64),
            Self::Scopes => texts(207, 128),
        }
    }
}

/// A set of fields.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq)]
pub struct FieldSet(u32);

impl FieldSet {
    pub(crate) fn insert(&mut self, field: Field) {
        self.0 |= 1 << field as u32;
    }
}

impl BitOr for FieldSet {
    type Output = Self;

    fn bitor(self, other: Self) -> Self {
        Self(self.0 | other.0)
    }
}

/// The inputs of an evaluation.
#[derive(Debug, Default)]
pub struct Variables([Option<Value>; Field::Scopes as usize + 1]);

impl Variables {
    /// Reads some fields. `read` returns `None` for the fields of a variable that is null.
    pub fn read<E>(
        fields: FieldSet,
        mut read: impl FnMut(Field) -> Result<Option<Value>, E>,
    ) -> Result<Self, E> {
        let names = ["user", "organization", "member", "session", "client", "roles"];
        let named = names.into_iter().filter_map(|name| fields_of(name, true)).flatten();
        let mut variables = Self::default();
        for field in named.map(|(_, field)| *field).chain([Field::Scopes]) {
            if fields.0 & (1 << field as u32) != 0 {
                variables.0[field as usize] = read(field)?;
            }
        }
        Ok(variables)
    }

    pub(crate) fn get(&self, field: Field) -> Option<&Value> {
        self.0[field as usize].as_ref()
    }

    /// A whole variable, as a map.
    pub(crate) fn collect(&self, fields: Fields) -> Option<Value> {
        let entry = |&(name, field): &(&str, _)| Some((name.into(), self.get(field)?.clone()));
        Value::map(fields.iter().map(entry).collect::<Option<_>>()?).ok()
    }
}
