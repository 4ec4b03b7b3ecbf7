//! The targets that logs had in earlier releases.

use tracing_subscriber::filter::Targets;

/// Lets a filter for a module, such as `taonet_node::substrate=debug`, also apply where that module is today.
pub(crate) fn with_moved_targets(filter: Targets) -> Targets {
    const PLACES: [&str; 4] =
        ["taonet_node::endpoints", "taonet_node::operations", "taonet_neuron", "taonet_neuron::system"];

    let mut moved = Targets::new();
    for (target, level) in &filter {
        match target.strip_prefix("taonet_node") {
            Some("") => moved.extend([("taonet_neuron", level)]),
            Some(module) => moved.extend(PLACES.map(|place| (format!("{place}{module}"), level))),
            None => {}
        }
    }
    let filter = filter.with_targets(moved);

    // This crate's modules were in `taonet_neuron` next.
    let mut extracted = Targets::new();
    for (target, level) in &filter {
        if let Some(module) = target.strip_prefix("taonet_neuron") {
            extracted.extend([(format!("taonet_api{module}"), level)]);
        }
    }
    // A level that the filter gives to today's name wins.
    let explicit = filter.clone();
    filter.with_targets(extracted).with_targets(explicit)
}

#[cfg(test)]
mod tests {
    use super::*;
    use tracing::Level;

    #[test]
    fn a_filter_finds_a_module_that_has_moved() {
        let filter = "info,taonet_node::substrate=debug,taonet_node::refusals=off".parse().expect("a filter");
        let filter = with_moved_targets(filter);
        assert!(filter.would_enable("taonet_node::endpoints::substrate::server", &Level::DEBUG));
        assert!(!filter.would_enable("taonet_node::endpoints::ethereum", &Level::DEBUG));
        assert!(!filter.would_enable("taonet_node::operations::refusals", &Level::INFO));
        assert!(filter.would_enable("taonet_node::operations::health", &Level::INFO));

        let filter = with_moved_targets("taonet_node::roles=debug".parse().expect("a filter"));
        assert!(filter.would_enable("taonet_neuron::roles::miner", &Level::DEBUG));
    }

    #[test]
    fn a_filter_finds_the_modules_of_this_crate_under_their_earlier_names() {
        let shows_debug = |filter: &str| {
            let filter = with_moved_targets(filter.parse().expect("a filter"));
            filter.would_enable("taonet_api::system::connections", &Level::DEBUG)
        };

        for old in ["taonet_node", "taonet_node::connections", "taonet_neuron", "taonet_neuron::system"] {
            assert!(shows_debug(&format!("info,{old}=debug")), "{old}");
            assert!(!shows_debug(&format!("debug,{old}=info")), "{old}");
        }
        assert!(!shows_debug("info,taonet_neuron::roles=debug"));
        assert!(!shows_debug("taonet_neuron=debug,taonet_api=info"));
    }
}
