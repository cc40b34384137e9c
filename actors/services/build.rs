//! Derives the fields of `Texts` from the keys of `texts/en.json`, so that the compiler finds a misspelled key.

use std::collections::BTreeMap;
use std::error::Error;
use std::path::Path;
use std::{env, fs};

fn main() -> Result<(), Box<dyn Error>> {
    println!("cargo::rerun-if-changed=texts/en.json");
    let english = fs::read_to_string("texts/en.json")?;
    let mut own = String::new();
    let mut keys = String::new();
    let mut sections = BTreeMap::<&str, String>::new();
    // Each text has one line.
    for key in english.lines().filter_map(|line| line.split('"').nth(1)) {
        let (fields, prefix, name) = match key.split_once('.') {
            Some((section, name)) => {
                (sections.entry(section).or_default(), format!("{section}."), name)
            }
            None => (&mut own, String::new(), key),
        };
        let field = name.replace('.', "_");
        *fields += &format!("r#{field} ");
        keys += &format!("{key:?} => {prefix}r#{field},\n");
    }
    let mut code = String::new();
    let mut nested = String::from("product_events: ProductSentences,");
    for (section, fields) in sections {
        let name = format!("{}{}Texts", section[..1].to_uppercase(), &section[1..]);
        code += &format!("section! {{ {name} {{ {fields} }} }}\n");
        nested += &format!("{section}: {name},");
    }
    code += &format!("section! {{ Texts {{ tag {own} }} {nested} }}\nkeys! {{ {keys} }}\n");
    Ok(fs::write(Path::new(&env::var("OUT_DIR")?).join("texts.rs"), code)?)
}
