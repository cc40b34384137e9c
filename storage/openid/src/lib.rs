//! Records and commands of the OpenID provider.
