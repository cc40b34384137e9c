//! The options of a client that have a fixed set of values.

use janua_openid_state as records;
use janua_state::identity::tenants::Algorithm;
use serde::{Deserialize, Serialize};
use utoipa::ToSchema;

/// Declares an enum of the API with the variants of a stored one, and the conversions between them.
macro_rules! mirror {
    ($(#[$doc:meta])* $name:ident = $stored:path { $($variant:ident = $text:tt,)* }) => {
        $(#[$doc])*
        #[derive(Clone, Copy, Serialize, Deserialize, ToSchema)]
        pub enum $name {
            $(#[serde(rename = $text)] $variant,)*
        }

        impl From<$name> for $stored {
            fn from(value: $name) -> Self {
                match value {
                    $($name::$variant => Self::$variant,)*
                }
            }
        }

        impl From<$stored> for $name {
            fn from(value: $stored) -> Self {
                use $stored as Stored;
                match value {
                    $(Stored::$variant => Self::$variant,)*
                }
            }
        }
    };
}

mirror! {
    /// Authentication method of a client. The two methods with a secret accept each other.
    ClientAuthMethod = records::AuthMethod {
        SecretBasic = "client_secret_basic",
        SecretPost = "client_secret_post",
        PrivateKeyJwt = "private_key_jwt",
        None = "none",
        FederatedJwt = "federated_jwt",
    }
}

mirror! {
    /// A grant type that a client may use.
    ClientGrantType = records::GrantType {
        AuthorizationCode = "authorization_code",
        RefreshToken = "refresh_token",
        ClientCredentials = "client_credentials",
        DeviceCode = "urn:ietf:params:oauth:grant-type:device_code",
        TokenExchange = "urn:ietf:params:oauth:grant-type:token-exchange",
    }
}

mirror! {
    /// Source of the claim `preferred_username`. `username` and `email` fall back to each other.
    ClientUsername = records::Username {
        Name = "username",
        Email = "email",
        Id = "id",
    }
}

mirror! {
    /// Source of the claim `sub`. A user without that value has the id.
    ClientSubject = records::SubjectSource {
        Id = "id",
        ExternalId = "externalId",
        FormerId = "formerId",
    }
}

mirror! {
    /// The header `typ` of access tokens.
    ClientAccessTokenType = records::AccessTokenType {
        AtJwt = "at+jwt",
        Jwt = "JWT",
    }
}

mirror! {
    /// The factor that a login needs.
    ClientMfa = records::MfaRule {
        Optional = "optional",
        Required = "required",
        Passkey = "passkey",
    }
}

mirror! {
    /// Kind of a NameID: the client's `sub`, the verified address, the username, or a new value each time.
    SamlNameId = records::NameIdFormat {
        Persistent = "persistent",
        Email = "email",
        Username = "username",
        Transient = "transient",
    }
}

mirror! {
    /// The `NameFormat` of a SAML attribute.
    SamlAttributeFormat = records::AttributeFormat {
        Basic = "basic",
        Uri = "uri",
        Unspecified = "unspecified",
    }
}

/// Signature algorithm of tokens.
#[derive(Clone, Copy, Serialize, Deserialize, ToSchema)]
pub enum TokenAlgorithm {
    RS256,
    ES256,
}

impl From<TokenAlgorithm> for Algorithm {
    fn from(algorithm: TokenAlgorithm) -> Self {
        match algorithm {
            TokenAlgorithm::RS256 => Self::RS256,
            TokenAlgorithm::ES256 => Self::ES256,
        }
    }
}

impl From<Algorithm> for TokenAlgorithm {
    fn from(algorithm: Algorithm) -> Self {
        if algorithm == Algorithm::ES256 { Self::ES256 } else { Self::RS256 }
    }
}

/// Origin of a client.
#[derive(Serialize, ToSchema)]
#[serde(rename_all = "lowercase")]
pub enum ClientSource {
    Api,
    Registration,
}
