//! What users wrote for a release, or stored with it, still works.

mod encodings;
mod node_files;
mod old_forms;
mod settings;
mod stored_data;
