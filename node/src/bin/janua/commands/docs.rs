//! `janua docs`: the documentation as a static site.

use std::path::Path;
use std::{fs, io};

use janua_console::documentation::{Host, Site};

use crate::failure::{Failure, failed};
use crate::output::print;

/// Writes all files of the site.
pub fn run(directory: &Path) -> Result<(), Failure> {
    let site = Site::new(Host::Static);
    for path in site.paths() {
        let content = site.file(path).ok_or_else(|| failed(format!("{path} has no source")))?;
        let file = directory.join(path);
        write(&file, &content)
            .map_err(|error| failed(format!("{} cannot be written: {error}", file.display())))?;
    }
    print(&format!(
        "Wrote {} files. The first page is {}.\nThe search needs a web server.\n",
        site.paths().count(),
        directory.join("index.html").display()
    ))
}

fn write(file: &Path, content: &[u8]) -> io::Result<()> {
    if let Some(parent) = file.parent() {
        fs::create_dir_all(parent)?;
    }
    fs::write(file, content)
}
