//! Use cases of users, login methods, organizations, roles, single sign-on and audit.
