//! Serialization of ids and times.

/// Implements `Serialize` and `Deserialize` for a newtype. JSON has its text form, and the binary
/// format has its content.
#[macro_export]
macro_rules! serde_with_text_form {
    ($name:ident) => {
        impl serde::Serialize for $name {
            fn serialize<S: serde::Serializer>(&self, output: S) -> Result<S::Ok, S::Error> {
                if output.is_human_readable() {
                    return output.collect_str(self);
                }
                serde::Serialize::serialize(&self.0, output)
            }
        }

        impl<'de> serde::Deserialize<'de> for $name {
            fn deserialize<D: serde::Deserializer<'de>>(input: D) -> Result<Self, D::Error> {
                if input.is_human_readable() {
                    let text: String = serde::Deserialize::deserialize(input)?;
                    return text.parse::<Self>().map_err(serde::de::Error::custom);
                }
                serde::Deserialize::deserialize(input).map(Self)
            }
        }
    };
}
