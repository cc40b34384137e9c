//! Rules of the section `backup`.

use std::time::Duration;

use super::Config;
use super::layers::Layers;

pub(super) fn check(config: &Config, layers: &mut Layers) {
    let backup = &config.backup;
    let is_long_enough =
        backup.interval.is_none_or(|interval| interval.0 >= Duration::from_secs(1));
    layers.require(is_long_enough, "backup.interval", "must be at least 1s, or empty");
    layers.require(
        backup.interval.is_none() || has_store(config),
        "backup.interval",
        "needs backup.directory or backup.bucket",
    );
    layers.require(
        backup.directory.is_none() || backup.bucket.is_none(),
        "backup.directory",
        "only one of backup.directory and backup.bucket may be given",
    );
    let absolute = |path| std::path::absolute(path).unwrap_or_default();
    let data_dir = absolute(&config.node.data_dir);
    layers.require(
        backup
            .directory
            .as_ref()
            .is_none_or(|directory| !absolute(directory).starts_with(&data_dir)),
        "backup.directory",
        "must be outside node.data_dir",
    );
    let Some(bucket) = &backup.bucket else {
        let is_unused = backup.endpoint.is_none() && backup.prefix.is_none();
        return layers.require(
            is_unused,
            "backup.bucket",
            "must be given with backup.endpoint or backup.prefix",
        );
    };
    let is_name = bucket.bytes().all(|byte| byte.is_ascii_alphanumeric() || b"-._".contains(&byte));
    layers.require(
        is_name,
        "backup.bucket",
        "must be only the name of a bucket; backup.prefix names a folder",
    );
    let rule = "must be given with backup.bucket";
    layers.require(backup.access_key_id.is_some(), "backup.access_key_id", rule);
    layers.require(backup.secret_access_key.is_some(), "backup.secret_access_key", rule);
}

fn has_store(config: &Config) -> bool {
    config.backup.directory.is_some() || config.backup.bucket.is_some()
}

pub(super) fn warning(config: &Config) -> Option<String> {
    let is_unused = has_store(config) && config.backup.interval.is_none();
    is_unused.then(|| "no backups are scheduled until backup.interval is set".into())
}
