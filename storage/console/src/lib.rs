//! Records and commands of administrators.
