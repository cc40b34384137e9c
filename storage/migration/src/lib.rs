//! Converts the data of Janua 0.2.0 and 0.3.0 to the present formats.
