//! The files of the admin console and its sign-in pages.
