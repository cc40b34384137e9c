//! Records and commands of SCIM and setup links.
