//! Use cases and actors of the OpenID provider.
