//! Use cases of SCIM and setup links.
