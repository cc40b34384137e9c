//! Schemas of users and groups (RFC 7643 §4 and §8.7).

/// Schema of users.
pub const USER_URN: &str = "urn:ietf:params:scim:schemas:core:2.0:User";
/// Schema of groups.
pub const GROUP_URN: &str = "urn:ietf:params:scim:schemas:core:2.0:Group";
/// Schema of the attributes that companies use.
pub const ENTERPRISE_URN: &str = "urn:ietf:params:scim:schemas:extension:enterprise:2.0:User";

/// Data type of an attribute (RFC 7643 §2.3).
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum DataType {
    /// Text.
    String,
    /// `true` or `false`.
    Boolean,
    /// A time (RFC 3339).
    DateTime,
    /// A URI.
    Reference,
    /// Base64.
    Binary,
    /// An object with attributes of its own.
    Complex,
}

/// Mutability of an attribute (RFC 7643 §7).
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Mutability {
    /// Clients can change it.
    ReadWrite,
    /// Only the server can change it.
    ReadOnly,
    /// Clients set it once.
    Immutable,
    /// Clients can change it, and no response contains it.
    WriteOnly,
}

/// An attribute.
#[derive(Debug, Clone, Copy)]
pub struct Attribute {
    pub name: &'static str,
    pub description: &'static str,
    pub data_type: DataType,
    pub mutability: Mutability,
    /// True if it has a list of values.
    pub is_multi_valued: bool,
    /// True if each resource has it.
    pub is_required: bool,
    /// True if comparisons distinguish upper and lower case.
    pub is_case_exact: bool,
    /// True if no two resources have the same value.
    pub is_unique: bool,
    /// Usual values.
    pub canonical_values: &'static [&'static str],
    /// Types of the resources to which a reference can point.
    pub reference_types: &'static [&'static str],
    /// Attributes of a complex attribute.
    pub attributes: &'static [Self],
}

impl Attribute {
    const fn of_type(name: &'static str, description: &'static str, data_type: DataType) -> Self {
        Self {
            name,
            description,
            data_type,
            mutability: Mutability::ReadWrite,
            is_multi_valued: false,
            is_required: false,
            is_case_exact: false,
            is_unique: false,
            canonical_values: &[],
            reference_types: &[],
            attributes: &[],
        }
    }

    const fn text(name: &'static str, description: &'static str) -> Self {
        Self::of_type(name, description, DataType::String)
    }

    const fn reference(
        name: &'static str,
        description: &'static str,
        reference_types: &'static [&'static str],
    ) -> Self {
        let reference = Self::of_type(name, description, DataType::Reference);
        Self { reference_types, is_case_exact: true, ..reference }
    }

    const fn complex(
        name: &'static str,
        description: &'static str,
        attributes: &'static [Self],
    ) -> Self {
        Self { attributes, ..Self::of_type(name, description, DataType::Complex) }
    }

    const fn list(
        name: &'static str,
        description: &'static str,
        attributes: &'static [Self],
    ) -> Self {
        Self { is_multi_valued: true, ..Self::complex(name, description, attributes) }
    }

    const fn required(self) -> Self {
        Self { is_required: true, ..self }
    }

    const fn case_exact(self) -> Self {
        Self { is_case_exact: true, ..self }
    }

    const fn read_only(self) -> Self {
        Self { mutability: Mutability::ReadOnly, ..self }
    }

    const fn immutable(self) -> Self {
        Self { mutability: Mutability::Immutable, ..self }
    }

    const fn usually(self, canonical_values: &'static [&'static str]) -> Self {
        Self { canonical_values, ..self }
    }
}

const PRIMARY: Attribute =
    Attribute::of_type("primary", "True for the preferred value", DataType::Boolean);

/// Attributes of most lists: a text, its label and its type.
const TEXTS: &[Attribute] = &[
    Attribute::text("value", "Value"),
    Attribute::text("display", "Text to display"),
    Attribute::text("type", "Kind of the value"),
    PRIMARY,
];

/// Attributes that every resource has (RFC 7643 §3).
pub const COMMON: &[Attribute] = &[
    Attribute { is_multi_valued: true, ..Attribute::text("schemas", "URNs of the schemas") }
        .case_exact()
        .read_only(),
    Attribute::text("id", "Id that the server assigns").case_exact().read_only(),
    Attribute::text("externalId", "Id in the directory").case_exact(),
    Attribute::complex(
        "meta",
        "Data about the resource",
        &[
            Attribute::text("resourceType", "Type of the resource").case_exact(),
            Attribute::of_type("created", "Time of creation", DataType::DateTime),
            Attribute::of_type("lastModified", "Time of the last change", DataType::DateTime),
            Attribute::reference("location", "URL of the resource", &["uri"]),
            Attribute::text("version", "Version, as in the ETag header").case_exact(),
        ],
    )
    .read_only(),
];

const USER_ATTRIBUTES: &[Attribute] = &[
    Attribute { is_unique: true, ..Attribute::text("userName", "Unique name in the directory") }
        .required(),
    Attribute::complex(
        "name",
        "Parts of the name",
        &[
            Attribute::text("formatted", "Complete text to display"),
            Attribute::text("familyName", "Family name"),
            Attribute::text("givenName", "Given name"),
            Attribute::text("middleName", "Middle names"),
            Attribute::text("honorificPrefix", "Title before the name"),
            Attribute::text("honorificSuffix", "Suffix after the name"),
        ],
    ),
    Attribute::text("displayName", "Name to display"),
    Attribute::text("nickName", "Informal name"),
    Attribute::reference("profileUrl", "URL of the profile", &["external"]),
    Attribute::text("title", "Job title"),
    Attribute::text("userType", "Relation to the organization"),
    Attribute::text("preferredLanguage", "Preferred language"),
    Attribute::text("locale", "Locale for dates and numbers"),
    Attribute::text("timezone", "Time zone"),
    Attribute::of_type("active", "False if the user is suspended", DataType::Boolean),
    Attribute { mutability: Mutability::WriteOnly, ..Attribute::text("password", "New password") }
        .case_exact(),
    Attribute::list(
        "emails",
        "Email addresses; the primary one is that of the account",
        &[
            Attribute::text("value", "Email address").required(),
            Attribute::text("display", "Text to display"),
            Attribute::text("type", "Kind of the value").usually(&["work", "home", "other"]),
            PRIMARY,
        ],
    )
    .required(),
    Attribute::list("phoneNumbers", "Phone numbers", TEXTS),
    Attribute::list("ims", "Instant messaging addresses", TEXTS),
    Attribute::list(
        "photos",
        "Pictures",
        &[
            Attribute::reference("value", "URL of the picture", &["external"]),
            Attribute::text("display", "Text to display"),
            Attribute::text("type", "Kind of the value").usually(&["photo", "thumbnail"]),
            PRIMARY,
        ],
    ),
    Attribute::list(
        "addresses",
        "Postal addresses",
        &[
            Attribute::text("formatted", "Complete text to display"),
            Attribute::text("streetAddress", "Street and number"),
            Attribute::text("locality", "City"),
            Attribute::text("region", "State or region"),
            Attribute::text("postalCode", "Postal code"),
            Attribute::text("country", "Country"),
            Attribute::text("type", "Kind of the value").usually(&["work", "home", "other"]),
            PRIMARY,
        ],
    ),
    Attribute::list(
        "groups",
        "Groups of the user",
        &[
            Attribute::text("value", "Id of the group").case_exact().read_only(),
            Attribute::reference("$ref", "URL of the group", &["Group"]).read_only(),
            Attribute::text("display", "Text to display").read_only(),
            Attribute::text("type", "Kind of the value").usually(&["direct"]).read_only(),
        ],
    )
    .read_only(),
    Attribute::list("entitlements", "Entitlements", TEXTS),
    Attribute::list("roles", "Roles in the directory", TEXTS),
    Attribute::list(
        "x509Certificates",
        "X.509 certificates",
        &[
            Attribute::of_type("value", "Certificate in DER", DataType::Binary).case_exact(),
            Attribute::text("display", "Text to display"),
            Attribute::text("type", "Kind of the value"),
            PRIMARY,
        ],
    ),
];

const GROUP_ATTRIBUTES: &[Attribute] = &[
    Attribute::text("displayName", "Name to display").required(),
    Attribute::list(
        "members",
        "Members of the group",
        &[
            Attribute::text("value", "Id of the user").case_exact().immutable(),
            Attribute::reference("$ref", "URL of the user", &["User"]).immutable(),
            Attribute::text("display", "Text to display").immutable(),
            Attribute::text("type", "Type of the resource").usually(&["User"]).immutable(),
        ],
    ),
];

const ENTERPRISE_ATTRIBUTES: &[Attribute] = &[
    Attribute::text("employeeNumber", "Employee number"),
    Attribute::text("costCenter", "Cost center"),
    Attribute::text("organization", "Organization"),
    Attribute::text("division", "Division"),
    Attribute::text("department", "Department"),
    Attribute::complex(
        "manager",
        "Manager of the user",
        &[
            Attribute::text("value", "Id of the manager").case_exact(),
            Attribute::reference("$ref", "URL of the manager", &["User"]),
            Attribute::text("displayName", "Name to display"),
        ],
    ),
];

/// A schema.
#[derive(Debug)]
pub struct Schema {
    /// URN of the schema.
    pub id: &'static str,
    /// Display name of the schema.
    pub name: &'static str,
    pub description: &'static str,
    pub attributes: &'static [Attribute],
}

/// All schemas.
pub static SCHEMAS: [Schema; 3] = [
    Schema { id: USER_URN, name: "User", description: "User account", attributes: USER_ATTRIBUTES },
    Schema { id: GROUP_URN, name: "Group", description: "Group", attributes: GROUP_ATTRIBUTES },
    Schema {
        id: ENTERPRISE_URN,
        name: "EnterpriseUser",
        description: "Attributes of employees",
        attributes: ENTERPRISE_ATTRIBUTES,
    },
];

/// Type of a resource.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub enum ResourceType {
    User,
    Group,
}

impl ResourceType {
    /// Both types.
    pub const ALL: [Self; 2] = [Self::User, Self::Group];

    /// Name of the type in `meta.resourceType`.
    pub fn name(self) -> &'static str {
        self.schema().name
    }

    /// Path of its resources below the base URL.
    pub const fn endpoint(self) -> &'static str {
        match self {
            Self::User => "/Users",
            Self::Group => "/Groups",
        }
    }

    /// Schema of the type.
    pub fn schema(self) -> &'static Schema {
        match self {
            Self::User => &SCHEMAS[0],
            Self::Group => &SCHEMAS[1],
        }
    }

    /// The schema of an extension of the type, by its URN.
    pub fn extension(self, urn: &str) -> Option<&'static Schema> {
        let enterprise = &SCHEMAS[2];
        (self == Self::User && urn.eq_ignore_ascii_case(enterprise.id)).then_some(enterprise)
    }

    /// An attribute of the core schema, or one that every resource has.
    pub fn attribute(self, name: &str) -> Option<&'static Attribute> {
        find(self.schema().attributes, name).or_else(|| find(COMMON, name))
    }
}

/// Finds an attribute. Names ignore case (RFC 7643 §2.1).
pub fn find(attributes: &'static [Attribute], name: &str) -> Option<&'static Attribute> {
    attributes.iter().find(|attribute| attribute.name.eq_ignore_ascii_case(name))
}
