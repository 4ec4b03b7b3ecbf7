//! Empty, so that `cargo build --lib` compiles the dependencies before a node has supplied the metadata.
