//! Endpoints of SCIM, and pages of setup links.
