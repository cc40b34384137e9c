//! Inline SVG icons. `assets/icons.txt` contains their shapes.

use std::fmt;

use askama::filters::HtmlSafe;

const SHAPES: &str = include_str!("../assets/icons.txt");

/// A decorative icon. Screen readers skip it.
#[derive(Debug, Clone, Copy)]
pub struct Icon(&'static str);

impl Icon {
    /// Returns the icon with this name; an unknown one is empty.
    pub fn named(name: &str) -> Self {
        Self::find(name).unwrap_or(Self(""))
    }

    /// Returns the logo of an identity provider, or a neutral icon.
    pub fn of_provider(id: &str) -> Self {
        Self::find(&format!("logo-{id}")).unwrap_or_else(|| Self::named("globe"))
    }

    /// Returns the logo of an identity provider as an SVG file.
    pub(crate) fn logo_file(id: &str) -> Option<String> {
        let Self(shape) = Self::find(&format!("logo-{id}"))?;
        Some(format!(
            r#"<svg xmlns="http://www.w3.org/2000/svg" viewBox="0 0 24 24">{shape}</svg>"#
        ))
    }

    fn find(name: &str) -> Option<Self> {
        SHAPES.lines().find_map(|line| line.strip_prefix(name)?.strip_prefix(' ')).map(Self)
    }
}

impl fmt::Display for Icon {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, r#"<svg class="icon" viewBox="0 0 24 24" aria-hidden="true">{}</svg>"#, self.0)
    }
}

impl HtmlSafe for Icon {}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn every_icon_of_a_template_exists() {
        let directory = concat!(env!("CARGO_MANIFEST_DIR"), "/templates");
        for file in std::fs::read_dir(directory).unwrap() {
            let template = std::fs::read_to_string(file.unwrap().path()).unwrap();
            for rest in template.split("page.icon(\"").skip(1) {
                let name = rest.split('"').next().unwrap();
                assert!(Icon::find(name).is_some(), "{name}");
            }
        }
    }
}
