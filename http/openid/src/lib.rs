//! Endpoints and pages of the OpenID provider.
