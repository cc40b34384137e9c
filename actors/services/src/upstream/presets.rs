//! Built-in providers: endpoints, and deviations from the standard.

use super::exchange::ClientAuthentication::{Basic, Post};
use super::oauth_api::{OAuthApi, UserFields};
use super::provider::ProviderQuirks;

/// Built-in OpenID Connect provider.
pub struct OpenIdPreset {
    /// Issuer, for OpenID Connect Discovery.
    pub issuer: &'static str,
    /// Authorization endpoint. A login starts without a request to the issuer.
    pub authorize: &'static str,
    /// Deviations of the issuer.
    pub quirks: ProviderQuirks,
}

/// Names and display names of the built-in providers.
pub const NAMES: [(&str, &str); 12] = [
    ("google", "Google"),
    ("github", "GitHub"),
    ("microsoft", "Microsoft"),
    ("apple", "Apple"),
    ("discord", "Discord"),
    ("facebook", "Facebook"),
    ("gitlab", "GitLab"),
    ("linkedin", "LinkedIn"),
    ("slack", "Slack"),
    ("spotify", "Spotify"),
    ("twitch", "Twitch"),
    ("x", "X"),
];

/// Returns the built-in OpenID Connect provider with this name. Microsoft and GitHub are defined in
/// `provider`, because their base URL can change.
pub fn open_id(name: &str) -> Option<OpenIdPreset> {
    const STANDARD: ProviderQuirks = ProviderQuirks::STANDARD;
    let (issuer, authorize, quirks) = match name {
        "google" => (
            "https://accounts.google.com",
            "https://accounts.google.com/o/oauth2/v2/auth",
            STANDARD,
        ),
        // Names and addresses are returned only in a form.
        "apple" => (
            "https://appleid.apple.com",
            "https://appleid.apple.com/auth/authorize",
            ProviderQuirks { posts_response: true, scopes: Some("name email"), ..STANDARD },
        ),
        "gitlab" => ("https://gitlab.com", "https://gitlab.com/oauth/authorize", STANDARD),
        "linkedin" => (
            "https://www.linkedin.com/oauth",
            "https://www.linkedin.com/oauth/v2/authorization",
            ProviderQuirks {
                omits_nonce: true,
                rejects_pkce: true,
                posts_secret: true,
                ..STANDARD
            },
        ),
        // Only public clients may use PKCE.
        "slack" => (
            "https://slack.com",
            "https://slack.com/openid/connect/authorize",
            ProviderQuirks { rejects_pkce: true, ..STANDARD },
        ),
        // Tokens contain an address only if the request names the claim.
        "twitch" => (
            "https://id.twitch.tv/oauth2",
            "https://id.twitch.tv/oauth2/authorize",
            ProviderQuirks {
                posts_secret: true,
                scopes: Some("user:read:email"),
                claims: Some(r#"{"id_token":{"email":null,"email_verified":null,"picture":null}}"#),
                ..STANDARD
            },
        ),
        _ => return None,
    };
    Some(OpenIdPreset { issuer, authorize, quirks })
}

/// Returns the built-in OAuth 2.0 provider with this name.
pub fn oauth_api(name: &str) -> Option<&'static OAuthApi> {
    match name {
        "discord" => Some(&DISCORD),
        "facebook" => Some(&FACEBOOK),
        "spotify" => Some(&SPOTIFY),
        "x" => Some(&X),
        _ => None,
    }
}

static DISCORD: OAuthApi = OAuthApi {
    authorize: "https://discord.com/oauth2/authorize",
    token: "https://discord.com/api/oauth2/token",
    user: "https://discord.com/api/users/@me",
    authentication: &[Post, Basic],
    scopes: "identify email",
    fields: UserFields {
        id: "/id",
        email: "/email",
        verified: "/verified",
        name: "/global_name",
        picture: "",
    },
};

static FACEBOOK: OAuthApi = OAuthApi {
    authorize: "https://www.facebook.com/dialog/oauth",
    token: "https://graph.facebook.com/oauth/access_token",
    user: "https://graph.facebook.com/me?fields=id,name,email,picture",
    authentication: &[Post],
    scopes: "public_profile email",
    fields: UserFields {
        id: "/id",
        email: "/email",
        verified: "",
        name: "/name",
        picture: "/picture/data/url",
    },
};

/// Spotify does not verify addresses.
static SPOTIFY: OAuthApi = OAuthApi {
    authorize: "https://accounts.spotify.com/authorize",
    token: "https://accounts.spotify.com/api/token",
    user: "https://api.spotify.com/v1/me",
    authentication: &[Basic, Post],
    scopes: "user-read-email",
    fields: UserFields {
        id: "/id",
        email: "/email",
        verified: "",
        name: "/display_name",
        picture: "/images/0/url",
    },
};

static X: OAuthApi = OAuthApi {
    authorize: "https://x.com/i/oauth2/authorize",
    token: "https://api.x.com/2/oauth2/token",
    user: "https://api.x.com/2/users/me?user.fields=confirmed_email,profile_image_url",
    authentication: &[Basic],
    scopes: "users.read tweet.read users.email",
    fields: UserFields {
        id: "/data/id",
        email: "/data/confirmed_email",
        verified: "/data/confirmed_email",
        name: "/data/name",
        picture: "/data/profile_image_url",
    },
};
