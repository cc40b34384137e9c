//! The options of a client that have a fixed set of values.

use janua_base::named_enum;
use janua_state::identity::users::Profile;

named_enum! {
    /// Authentication method of a client (RFC 7591 §2).
    AuthMethod {
        SecretBasic = "client_secret_basic",
        SecretPost = "client_secret_post",
        PrivateKeyJwt = "private_key_jwt",
        None = "none",
        FederatedJwt = "federated_jwt",
    }
}

named_enum! {
    /// Grant type of a token request.
    GrantType {
        AuthorizationCode = "authorization_code",
        RefreshToken = "refresh_token",
        ClientCredentials = "client_credentials",
        DeviceCode = "urn:ietf:params:oauth:grant-type:device_code",
        TokenExchange = "urn:ietf:params:oauth:grant-type:token-exchange",
    }
}

named_enum! {
    /// Source of the claim `preferred_username`.
    Username {
        Name = "username",
        Email = "email",
        Id = "id",
    }
}

named_enum! {
    /// Source of the claim `sub`.
    SubjectSource {
        Id = "id",
        ExternalId = "externalId",
        FormerId = "formerId",
    }
}

named_enum! {
    /// The header `typ` of access tokens. Some libraries reject that of RFC 9068 §2.1.
    AccessTokenType {
        AtJwt = "at+jwt",
        Jwt = "JWT",
    }
}

named_enum! {
    /// The factor that a login needs, from the weakest rule to the strongest.
    MfaRule {
        Optional = "optional",
        Required = "required",
        Passkey = "passkey",
    }
}

impl Username {
    /// The username of a user.
    pub fn of(self, profile: &Profile) -> String {
        match self {
            Self::Email => profile.login_name().into(),
            Self::Id => profile.id.to_string(),
            Self::Name => profile.preferred_username().into(),
        }
    }
}

impl GrantType {
    /// True if only a confidential client that a server has created may use it.
    pub fn is_for_services(self) -> bool {
        matches!(self, Self::ClientCredentials | Self::TokenExchange)
    }
}

impl AuthMethod {
    /// The methods that the metadata lists, and that a self-registered client may choose.
    pub const STANDARD: [Self; 4] =
        [Self::SecretBasic, Self::SecretPost, Self::PrivateKeyJwt, Self::None];

    /// True if the client authenticates with a secret.
    pub fn has_secret(self) -> bool {
        matches!(self, Self::SecretBasic | Self::SecretPost)
    }
}
