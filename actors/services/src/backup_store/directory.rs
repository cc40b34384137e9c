//! Backups in a directory of the node that writes them.

use std::io;
use std::os::unix::fs::MetadataExt;
use std::path::Path;

use futures::StreamExt;
use janua_base::task;
use tokio::fs::{self, DirBuilder, File, OpenOptions};
use tokio::io::{AsyncReadExt, AsyncWriteExt};

use super::name::PREFIX;
use super::{BackupName, Chunks, StoreError, Visit};

/// End of the name of a file that is being written.
pub(super) const PARTIAL: &str = ".partial";

/// Number of bytes read at once.
const BLOCK: usize = 256 * 1024;

pub(super) fn failure(path: &Path) -> impl Fn(io::Error) -> StoreError {
    move |error| StoreError(format!("{}: {error}", path.display()))
}

pub(super) async fn put(
    directory: &Path,
    name: &str,
    chunks: Chunks<'_>,
) -> Result<(), StoreError> {
    DirBuilder::new()
        .recursive(true)
        .mode(0o700)
        .create(directory)
        .await
        .map_err(failure(directory))?;
    let partial = directory.join(format!("{name}{PARTIAL}"));
    if let Err(error) = write(&partial, chunks).await {
        // The next backup removes a file that stays.
        drop(fs::remove_file(&partial).await);
        return Err(error);
    }
    fs::rename(&partial, directory.join(name)).await.map_err(failure(&partial))?;
    let opened = File::open(directory).await.map_err(failure(directory))?;
    opened.sync_all().await.map_err(failure(directory))
}

async fn write(path: &Path, mut chunks: Chunks<'_>) -> Result<(), StoreError> {
    let opened = OpenOptions::new().write(true).create_new(true).mode(0o600).open(path).await;
    let mut file = opened.map_err(failure(path))?;
    while let Some(chunk) = chunks.next().await {
        file.write_all(&chunk?).await.map_err(failure(path))?;
    }
    file.flush().await.map_err(failure(path))?;
    file.sync_all().await.map_err(failure(path))
}

/// Removes the files that interrupted backups of the same cluster have left. It tries all, and returns the first error.
pub(super) async fn remove_partial_files(
    directory: &Path,
    own: &BackupName,
) -> Result<(), StoreError> {
    let mut result = Ok(());
    for (file, _) in list(directory, PREFIX).await? {
        let name = file.strip_suffix(PARTIAL).and_then(BackupName::parse);
        if name.is_some_and(|name| name.precedes(own)) {
            result = result.and(remove(directory, &file).await);
        }
    }
    result
}

/// Lists the names that begin with `start`. It reads no metadata, because a store can have 100,000 files.
pub(super) async fn names(directory: &Path, start: &str) -> Result<Vec<String>, StoreError> {
    let mut entries = fs::read_dir(directory).await.map_err(failure(directory))?;
    let mut names = Vec::new();
    while let Some(entry) = entries.next_entry().await.map_err(failure(directory))? {
        names.extend(entry.file_name().into_string().ok().filter(|name| name.starts_with(start)));
    }
    Ok(names)
}

/// Lists the names and sizes of the files whose names begin with `start`, also of incomplete ones.
pub(super) async fn list(directory: &Path, start: &str) -> Result<Vec<(String, u64)>, StoreError> {
    let names = names(directory, start).await?;
    let directory = directory.to_owned();
    let with_size = move |name: String| {
        let metadata = directory.join(&name).metadata().ok()?;
        metadata.is_file().then_some((name, metadata.len()))
    };
    let files = task::named("backup")
        .spawn_blocking(move || names.into_iter().filter_map(with_size).collect());
    files.await.map_err(|error| StoreError(error.to_string()))
}

pub(super) async fn size(path: &Path) -> Result<Option<u64>, StoreError> {
    match fs::metadata(path).await {
        Ok(metadata) => Ok(Some(metadata.len())),
        Err(error) if error.kind() == io::ErrorKind::NotFound => Ok(None),
        Err(error) => Err(failure(path)(error)),
    }
}

pub(super) async fn read_start(path: &Path, length: usize) -> Result<Vec<u8>, StoreError> {
    let file = File::open(path).await.map_err(failure(path))?;
    let mut start = Vec::new();
    file.take(length as u64).read_to_end(&mut start).await.map_err(failure(path))?;
    Ok(start)
}

pub(super) async fn read(path: &Path, visit: Visit<'_>) -> Result<(), StoreError> {
    let mut file = File::open(path).await.map_err(failure(path))?;
    let mut block = vec![0; BLOCK];
    loop {
        match file.read(&mut block).await.map_err(failure(path))? {
            0 => return Ok(()),
            length => visit(&block[..length]),
        }
    }
}

/// Returns the device of a path, or else of its nearest ancestor that exists.
pub(super) fn device(path: &Path) -> Option<u64> {
    let path = std::path::absolute(path).ok()?;
    path.ancestors().find_map(|path| path.metadata().ok()).map(|metadata| metadata.dev())
}

pub(super) async fn remove(directory: &Path, name: &str) -> Result<(), StoreError> {
    let path = directory.join(name);
    match fs::remove_file(&path).await {
        Err(error) if error.kind() != io::ErrorKind::NotFound => Err(failure(&path)(error)),
        _ => Ok(()),
    }
}
