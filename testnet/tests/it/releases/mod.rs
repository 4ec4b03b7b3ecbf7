//! What users wrote for a release, or stored with it, still works.

pub(crate) mod defaults;
mod encodings;
mod network_files;
mod node_files;
mod old_forms;
mod settings;
mod stored_data;
