//! Backups in a directory of the node that writes them.

use std::io;
use std::path::Path;

use futures::StreamExt;
use tokio::fs::{self, DirBuilder, File, OpenOptions};
use tokio::io::{AsyncReadExt, AsyncWriteExt};

use super::{BackupName, Chunks, StoreError};

/// End of the name of a file that is being written.
const PARTIAL: &str = ".partial";

pub(super) fn failure(path: &Path) -> impl Fn(io::Error) -> StoreError {
    move |error| StoreError(format!("{}: {error}", path.display()))
}

pub(super) async fn put(
    directory: &Path,
    name: &BackupName,
    chunks: Chunks<'_>,
) -> Result<(), StoreError> {
    DirBuilder::new()
        .recursive(true)
        .mode(0o700)
        .create(directory)
        .await
        .map_err(failure(directory))?;
    remove_partial_files(directory, name).await?;
    let partial = directory.join(format!("{}{PARTIAL}", name.as_str()));
    if let Err(error) = write(&partial, chunks).await {
        // The next backup removes a file that stays.
        drop(fs::remove_file(&partial).await);
        return Err(error);
    }
    fs::rename(&partial, directory.join(name.as_str())).await.map_err(failure(&partial))?;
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

/// Removes the files that interrupted backups of the same cluster have left.
async fn remove_partial_files(directory: &Path, own: &BackupName) -> Result<(), StoreError> {
    for (file, _) in list(directory).await? {
        let name = file.strip_suffix(PARTIAL).and_then(BackupName::parse);
        if name.is_some_and(|name| name.has_cluster_of(own)) {
            remove(directory, &file).await?;
        }
    }
    Ok(())
}

/// Lists the names and sizes of all files.
pub(super) async fn list(directory: &Path) -> Result<Vec<(String, u64)>, StoreError> {
    let mut entries = fs::read_dir(directory).await.map_err(failure(directory))?;
    let mut files = Vec::new();
    while let Some(entry) = entries.next_entry().await.map_err(failure(directory))? {
        if let (Ok(name), Ok(metadata)) =
            (entry.file_name().into_string(), fs::metadata(entry.path()).await)
            && metadata.is_file()
        {
            files.push((name, metadata.len()));
        }
    }
    Ok(files)
}

pub(super) async fn read_start(path: &Path, length: usize) -> Result<Vec<u8>, StoreError> {
    let (file, mut start) = (File::open(path).await.map_err(failure(path))?, Vec::new());
    file.take(length as u64).read_to_end(&mut start).await.map_err(failure(path))?;
    Ok(start)
}

pub(super) async fn remove(directory: &Path, name: &str) -> Result<(), StoreError> {
    let path = directory.join(name);
    match fs::remove_file(&path).await {
        Err(error) if error.kind() != io::ErrorKind::NotFound => Err(failure(&path)(error)),
        _ => Ok(()),
    }
}
