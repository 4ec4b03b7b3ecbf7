//! Generates Kubernetes manifests for a network file, or for a command that is split into shards.
//!
//! Rules:
//! 1. Every node and every neuron has its own Deployment with a single pod, which runs `taonet start`. The pod reads
//!    the network file from a ConfigMap.
//! 2. Each node has a volume and a Service. The other nodes connect to the Service's DNS name. A node's old pod ends
//!    before its new pod starts.
//! 3. No pod runs as root. The root filesystem is read-only, except in pods that run a user's own miner or validator.
//! 4. The scheduler spreads the nodes over the workers as far as it can. That is no condition, because a pod must also
//!    run where its volume is. A disruption budget refuses to evict a node that the quorum needs.

use super::{P2P_PORT, RPC_PORT, hosts::SETUP};
use crate::{
    disk::{NeuronRecord, sdk},
    launch::Options,
};
use serde_json::{Value, json};
use std::collections::BTreeSet;
use taonet_p2p::Limits;

/// The port of every axon. All axons can use the same port, because each pod has its own IP address.
const AXON_PORT: u16 = 8_091;

/// The user and the group of all pods: `nonroot` in distroless images.
const USER: u32 = 65_532;

/// The settings of all manifests.
#[derive(Debug)]
pub struct Manifests {
    /// The prefix of the name of every object.
    pub name: String,
    /// The image with `taonet`.
    pub image: String,
    /// The image with `taonet` and the user's own miners and validators (the *custom programs*).
    pub programs_image: Option<String>,
}

impl Manifests {
    /// The objects of a network. `text` is the contents of the network file.
    ///
    /// # Errors
    /// Fails if a custom program has no image, or a name is not valid in Kubernetes.
    pub fn network(&self, options: &Options, text: &str) -> Result<Vec<Value>, String> {
        let nodes: Vec<String> = (0..options.node_count()).map(|index| format!("n{index}")).collect();
        let hosts = nodes.iter().map(|node| self.name_of(node)).collect::<Vec<_>>().join(",");
        let mut all = vec![
            self.object("v1", "ConfigMap", &self.name, json!({ "data": { "network.toml": text } })),
            self.service(&self.name, self.all_nodes()),
            self.budget(options.node_count()),
        ];

        all.extend(nodes.iter().flat_map(|node| self.node(node, &hosts)));
        for neuron in options.neurons()?.into_iter().filter(|neuron| !neuron.is_idle()) {
            all.push(self.neuron(&neuron, &hosts)?);
        }
        checked(all)
    }

    /// An indexed Job with one pod per shard. Each pod runs the `taonet` command in `words` for its own shard.
    ///
    /// # Errors
    /// Fails if the name is not valid in Kubernetes.
    pub fn job(&self, words: &[String], shards: u16) -> Result<Vec<Value>, String> {
        let shard = format!("--shard=$(JOB_COMPLETION_INDEX)/{shards}");
        let words: Vec<&str> = words.iter().map(String::as_str).chain(["--quiet", &shard]).collect();

        let mut pod = pod(container("shard", &self.image, &words, ("1", "1Gi")));
        pod["containers"][0]["resources"]["requests"]["cpu"] = json!("1");
        pod["restartPolicy"] = json!("Never");

        let spec = json!({
            "completionMode": "Indexed", "completions": shards, "parallelism": shards, "backoffLimitPerIndex": 1,
            "template": { "spec": pod },
        });
        checked(vec![self.object("batch/v1", "Job", &self.name, json!({ "spec": spec }))])
    }

    /// The labels that the pods of all nodes have.
    fn all_nodes(&self) -> Value {
        json!({ "taonet/network": self.name, "taonet/role": "node" })
    }

    /// A disruption budget that refuses to evict a node which the quorum needs.
    fn budget(&self, nodes: u16) -> Value {
        let spec = json!({
            "minAvailable": quorum(nodes), "selector": { "matchLabels": self.all_nodes() },
            // A node that is not ready does not vote, so it need not hold up a drain.
            "unhealthyPodEvictionPolicy": "AlwaysAllow",
        });
        self.object("policy/v1", "PodDisruptionBudget", &self.name, json!({ "spec": spec }))
    }

    /// Says what the disruption budget means for a network that can spare no node.
    pub fn warning(&self, nodes: u16) -> Option<String> {
        (quorum(nodes) == nodes).then(|| {
            format!(
                "with fewer than 4 authorities, block production needs every node, so `kubectl drain` will not \
                 evict any. Set `authorities = 4`, or allow evictions to pause the chain: kubectl delete pdb {}",
                self.name
            )
        })
    }

    /// The volume claim, the Service and the Deployment of a node.
    fn node(&self, node: &str, hosts: &str) -> [Value; 3] {
        let name = self.name_of(node);
        // A node refuses unknown peers once its memory use reaches `memory_bytes`. Peers that are already connected can
        // push the memory use higher, so give the pod twice that amount.
        let memory = format!("{}Mi", 2 * (Limits::default().memory_bytes >> 20));
        let mut container = container(&name, &self.image, &start(node, hosts), ("1", &memory));

        let probe = |period: u32, failures: u32| {
            json!({
                "grpc": { "port": RPC_PORT },
                "periodSeconds": period, "timeoutSeconds": 5, "failureThreshold": failures,
            })
        };

        // A new node does not serve its API until enough other nodes have started, so the startup probe allows an hour.
        container["startupProbe"] = probe(2, 1_800);
        container["readinessProbe"] = probe(2, 3);
        container["livenessProbe"] = probe(10, 3);

        let claim =
            json!({ "accessModes": ["ReadWriteOnce"], "resources": { "requests": { "storage": "2Gi" } } });
        let mut service = self.service(&name, json!({ "taonet/member": name }));
        // New nodes must reach each other before any of them is ready.
        service["spec"]["publishNotReadyAddresses"] = json!(true);

        let volume = json!({ "name": "data", "persistentVolumeClaim": { "claimName": name } });
        let mut deployment = self.deployment(&name, "node", container, volume);
        deployment["spec"]["template"]["spec"]["topologySpreadConstraints"] = json!([{
            "topologyKey": "kubernetes.io/hostname", "maxSkew": 1, "whenUnsatisfiable": "ScheduleAnyway",
            "labelSelector": { "matchLabels": self.all_nodes() },
        }]);

        [self.object("v1", "PersistentVolumeClaim", &name, json!({ "spec": claim })), service, deployment]
    }

    /// The Deployment of a miner or a validator.
    fn neuron(&self, neuron: &NeuronRecord, hosts: &str) -> Result<Value, String> {
        let name = self.name_of(&neuron.name);
        let port = format!("--port={AXON_PORT}");
        let (image, limits) = match (neuron.is_built_in(), &self.programs_image) {
            (true, _) => (&self.image, ("500m", "256Mi")),
            (false, Some(image)) => (image, ("1", "2Gi")),
            (false, None) => {
                return Err(format!("{} runs your own program, so it needs --programs-image", neuron.name));
            }
        };

        let words = [&start(&neuron.name, hosts)[..], &["--workdir=.", &port]].concat();
        let mut container = container(&name, image, &words, limits);
        container["securityContext"]["readOnlyRootFilesystem"] = json!(neuron.is_built_in());
        if neuron.is_miner() {
            container["readinessProbe"] = json!({ "tcpSocket": { "port": AXON_PORT } });
        }

        Ok(self.deployment(&name, &neuron.role, container, json!({ "name": name, "emptyDir": {} })))
    }

    /// A Deployment with one pod, which has the volume `data` and the network file mounted.
    fn deployment(&self, name: &str, role: &str, mut container: Value, data: Value) -> Value {
        container["env"] = json!([
            // The image does not know this user, so the home would be `/`. The official SDK writes there when imported.
            { "name": "HOME", "value": "/data" },
            { "name": "TAONET_HOME", "value": "/data" },
            { "name": SETUP, "value": "/etc/taonet/network.toml" },
        ]);

        container["volumeMounts"] = json!([
            { "name": data["name"], "mountPath": "/data" },
            { "name": "network", "mountPath": "/etc/taonet", "readOnly": true },
        ]);

        let mut pod = pod(container);
        pod["volumes"] = json!([data, { "name": "network", "configMap": { "name": self.name } }]);

        let labels = json!({ "taonet/network": self.name, "taonet/role": role, "taonet/member": name });
        let spec = json!({
            "replicas": 1, "strategy": { "type": "Recreate" }, "selector": { "matchLabels": { "taonet/member": name } },
            "template": { "metadata": { "labels": labels }, "spec": pod },
        });
        self.object("apps/v1", "Deployment", name, json!({ "spec": spec }))
    }

    fn service(&self, name: &str, selector: Value) -> Value {
        let ports = [("p2p", P2P_PORT), ("grpc", RPC_PORT), ("sdk", sdk::PORT)];
        let ports = ports.map(|(name, port)| json!({ "name": name, "port": port }));
        self.object("v1", "Service", name, json!({ "spec": { "selector": selector, "ports": ports } }))
    }

    /// Adds the fields that every Kubernetes object has.
    fn object(&self, version: &str, kind: &str, name: &str, mut object: Value) -> Value {
        object["apiVersion"] = json!(version);
        object["kind"] = json!(kind);
        object["metadata"] = json!({ "name": name, "labels": { "taonet/network": self.name } });
        object
    }

    fn name_of(&self, member: &str) -> String {
        format!("{}-{}", self.name, member.to_lowercase().replace('_', "-"))
    }
}

/// The fewest nodes that are more than two thirds of all.
fn quorum(nodes: u16) -> u16 {
    nodes - nodes.saturating_sub(1) / 3
}

fn start<'a>(member: &'a str, hosts: &'a str) -> [&'a str; 5] {
    ["start", member, "--hosts", hosts, "--insecure"]
}

/// A container that runs `taonet` with the arguments `words`, and with these limits for processor and memory.
fn container(name: &str, image: &str, words: &[&str], (cpu, memory): (&str, &str)) -> Value {
    json!({
        "name": name, "image": image, "command": ["taonet"], "args": words,
        "resources": { "requests": { "cpu": "50m", "memory": "64Mi" }, "limits": { "cpu": cpu, "memory": memory } },
        "securityContext": {
            "runAsUser": USER, "runAsGroup": USER, "runAsNonRoot": true, "readOnlyRootFilesystem": true,
            "allowPrivilegeEscalation": false, "capabilities": { "drop": ["ALL"] },
        },
    })
}

fn pod(container: Value) -> Value {
    json!({
        "containers": [container], "automountServiceAccountToken": false, "enableServiceLinks": false,
        "securityContext": { "fsGroup": USER, "seccompProfile": { "type": "RuntimeDefault" } },
    })
}

/// Checks that every name is a DNS label, and unique among the objects of its kind.
fn checked(objects: Vec<Value>) -> Result<Vec<Value>, String> {
    let mut seen = BTreeSet::new();
    for object in &objects {
        let name = object["metadata"]["name"].as_str().unwrap_or_default();
        let is_plain = name.bytes().all(|byte| matches!(byte, b'a'..=b'z' | b'0'..=b'9' | b'-'));
        if !is_plain || name.len() > 63 || !name.starts_with(char::is_lowercase) || name.ends_with('-') {
            return Err(format!(
                "invalid Kubernetes name `{name}`: use at most 63 lower-case letters, digits and dashes; \
                 begin with a letter, and do not end with a dash"
            ));
        }

        if !seen.insert((object["kind"].as_str(), name)) {
            return Err(format!("two nodes or neurons would have the name `{name}` in Kubernetes"));
        }
    }
    Ok(objects)
}

/// Formats objects as YAML documents. Scalars and lists of scalars are written as JSON, which is valid YAML.
pub fn yaml(objects: &[Value]) -> String {
    objects.iter().map(|object| format!("---{}\n", block(object, ""))).collect()
}

/// Formats a value as YAML. The result is the text that comes after `key:`.
fn block(value: &Value, indent: &str) -> String {
    let inner = |value| block(value, &format!("{indent}  "));
    match value {
        Value::Object(fields) if !fields.is_empty() => {
            fields.iter().map(|(key, value)| format!("\n{indent}{key}:{}", inner(value))).collect()
        }
        Value::Array(items) if items.iter().any(Value::is_object) => {
            items.iter().map(|item| format!("\n{indent}- {}", inner(item).trim_start())).collect()
        }
        scalar => format!(" {scalar}"),
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use taonet_simulator::scenario::read_setup;

    fn network(miners: &str) -> Result<Vec<Value>, String> {
        let text = format!("network.authorities = 2\n[[subnet]]\nname = 's'\nminers = [{miners}]");
        let manifests = Manifests { name: "lab".into(), image: "taonet:1".into(), programs_image: None };
        manifests.network(&Options::of(read_setup(&text).expect("a network")), &text)
    }

    #[test]
    fn every_host_is_a_service_of_its_node() {
        let all = network("{ name = 'Big_one' }").expect("manifests");
        let spec = |kind: &str, name: &str| {
            &all.iter().find(|one| one["kind"] == kind && one["metadata"]["name"] == name).expect(name)["spec"]
        };
        let words = &spec("Deployment", "lab-big-one")["template"]["spec"]["containers"][0]["args"];
        assert_eq!([&words[1], &words[3]], ["Big_one", "lab-n0,lab-n1"]);
        for host in ["lab-n0", "lab-n1"] {
            assert_eq!(
                spec("Service", host)["selector"],
                spec("Deployment", host)["selector"]["matchLabels"]
            );
        }
    }

    #[test]
    fn a_node_is_not_killed_while_it_waits_for_others_or_keeps_its_own_limits() {
        let all = network("").expect("manifests");
        let node = all.iter().find(|one| one["kind"] == "Deployment").expect("a node");
        let container = &node["spec"]["template"]["spec"]["containers"][0];
        assert_eq!(container["resources"]["limits"]["memory"], "2048Mi");
        let probe = &container["startupProbe"];
        let seconds: Option<u64> =
            ["periodSeconds", "failureThreshold"].iter().map(|key| probe[key].as_u64()).product();
        assert_eq!(seconds, Some(3_600));
    }

    #[test]
    fn the_nodes_are_spread_and_a_drain_leaves_them_a_quorum() {
        let all = network("{ name = 'a' }").expect("manifests");
        let budget = &all.iter().find(|one| one["kind"] == "PodDisruptionBudget").expect("a budget")["spec"];
        assert_eq!(budget["minAvailable"], 2);
        let wanted = budget["selector"]["matchLabels"].as_object().expect("labels");
        for one in all.iter().filter(|one| one["kind"] == "Deployment") {
            let pod = &one["spec"]["template"];
            let is_node = one["metadata"]["name"] != "lab-a";
            assert_eq!(wanted.iter().all(|(key, value)| pod["metadata"]["labels"][key] == *value), is_node);
            let spread = &pod["spec"]["topologySpreadConstraints"][0];
            assert_eq!(spread["labelSelector"] == budget["selector"], is_node);
        }
        assert_eq!([1, 2, 3, 4, 6, 7, 64].map(quorum), [1, 2, 3, 3, 5, 5, 43]);
        let manifests = Manifests { name: "lab".into(), image: String::new(), programs_image: None };
        assert_eq!([1, 3, 4].map(|nodes| manifests.warning(nodes).is_some()), [true, true, false]);
    }

    #[test]
    fn what_kubernetes_could_not_run_is_refused() {
        for (miners, says) in [
            ("{ name = 'a', command = 'x' }", "needs --programs-image"),
            ("{ name = 'a_' }", "name `lab-a-`"),
            ("{ name = 'a' }, { name = 'A' }", "two nodes or neurons"),
        ] {
            assert!(network(miners).expect_err(miners).contains(says), "{miners}");
        }
    }

    #[test]
    fn yaml_nests_by_indentation() {
        let object = json!({ "a": [{ "b": {}, "c": { "d": ["no", 1] } }] });
        assert_eq!(yaml(&[object]), "---\na:\n  - b: {}\n    c:\n      d: [\"no\",1]\n");
    }
}
