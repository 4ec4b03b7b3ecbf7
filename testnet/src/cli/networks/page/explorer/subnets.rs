//! The views of all subnets, of one subnet, and of one neuron.

use super::{
    Explorer, to_block, to_neuron, to_subnet,
    view::{Section, Text, View, Why, link, text},
};
use crate::cli::{
    chain::screens,
    output::{amount, grouped, share},
};
use taonet_chain::Code;
use taonet_node::{ApiError, proto};

fn tao(units: u64) -> Text {
    text(format!("{} τ", amount(units)))
}

/// An amount of a subnet's token. On root, that is TAO.
fn alpha(subnet: &proto::Subnet, units: u64) -> Text {
    if subnet.netuid == 0 { tao(units) } else { text(format!("{} α", amount(units))) }
}

fn new_tao(subnet: &proto::Subnet) -> Text {
    tao(subnet.last_block.map_or(0, |new| new.tao_in.saturating_add(new.bought)))
}

fn has_had_epoch(subnet: &proto::Subnet) -> bool {
    subnet.last_epoch_block > subnet.registered_at
}

impl Explorer<'_> {
    pub(super) async fn subnets(&self) -> Result<View, ApiError> {
        let all = self.client.subnets().await?.subnets;
        let path = "subnets".to_owned();
        let columns = &["Subnet", "Name", "Owner", "Price", "New TAO in a block", "Neurons"];
        let table = self.table((&path, "Subnets"), columns, &all, |one| {
            let owner = self.owner(one).unwrap_or_default();
            let price = one.pool.as_ref().map_or(0, |pool| pool.price);
            vec![to_subnet(one.netuid), text(&one.name), owner, tao(price), new_tao(one), text(one.neurons)]
        });
        let sections = vec![Section { title: "", ..table }];
        Ok(View { path, title: "Subnets".to_owned(), sections, continued: None })
    }

    fn owner(&self, subnet: &proto::Subnet) -> Option<Text> {
        (!subnet.owner.is_empty()).then(|| self.to_account(&subnet.owner))
    }

    async fn metagraph(&self, netuid: u16) -> Result<proto::Metagraph, ApiError> {
        self.client.metagraph(netuid).await.map_err(|error| match error.code {
            Code::SubnetNotExists => {
                ApiError::not_found(format!("there is no subnet {netuid}"), "See the list of subnets.")
            }
            _ => error,
        })
    }

    pub(super) async fn subnet(&self, netuid: u16) -> Result<View, ApiError> {
        let proto::Metagraph { subnet, neurons } = self.metagraph(netuid).await?;
        let (subnet, path) = (subnet.unwrap_or_default(), format!("subnet/{netuid}"));
        // Root has no pool.
        let pool = subnet.pool.as_ref().filter(|_| netuid != 0);
        let why = |title: &str, command| Why { title: title.to_owned(), command, answer: None };
        let price = why("Why the price moves", format!("explain price --netuid {netuid}"));
        let last = subnet.last_epoch_block;
        let now = subnet.height;
        let epoch = why("How this epoch paid", format!("explain epoch --netuid {netuid} --block {now}"));
        let stopped = screens::why_no_emission(&subnet).join("; ");
        let fields = Section::fields([
            ("Owner", self.owner(&subnet)),
            ("Price of α", pool.map(|pool| tao(pool.price) + price)),
            ("Moving price", pool.map(|pool| tao(pool.moving_price))),
            ("Pool", pool.map(|pool| tao(pool.tao) + " and " + alpha(&subnet, pool.alpha))),
            ("New TAO in a block", pool.map(|_| new_tao(&subnet))),
            ("No emission", (!stopped.is_empty()).then(|| text(&stopped))),
            ("Last epoch in block", has_had_epoch(&subnet).then(|| to_block(last) + epoch)),
            ("Blocks between epochs", pool.map(|_| text(subnet.tempo))),
            ("As of block", Some(to_block(subnet.height))),
        ]);
        let columns =
            &["Neuron", "Hotkey", "Coldkey", "Role", "Stake", "Incentive", "Dividends", "Last epoch’s pay"];
        let table = self.table((&path, "Neurons"), columns, &neurons, |one| {
            vec![
                to_neuron(subnet.netuid, one.uid),
                link(self.name(&one.hotkey), format!("neuron/{netuid}/{}", one.uid)),
                self.to_account(&one.coldkey),
                role(&subnet, one),
                alpha(&subnet, one.stake),
                text(share(screens::incentive(one, &subnet.mechanism_split))),
                text(share(one.dividends)),
                alpha(&subnet, one.emission),
            ]
        });
        let title = format!("Subnet {netuid} {}", subnet.name);
        Ok(View { path, title, sections: vec![fields, table], continued: None })
    }

    pub(super) async fn neuron(&self, netuid: u16, uid: u16) -> Result<View, ApiError> {
        let metagraph = self.metagraph(netuid).await?;
        let (Some(subnet), Some(one)) = (&metagraph.subnet, metagraph.neurons.get(usize::from(uid))) else {
            let remedy = format!("Use a UID below {}.", metagraph.neurons.len());
            return Err(ApiError::not_found(format!("subnet {netuid} has no UID {uid}"), &remedy));
        };
        let name = self.name(&one.hotkey);
        let last = subnet.last_epoch_block;
        let command = format!("explain neuron {uid} --netuid {netuid} --block {}", subnet.height);
        let why = Why { title: format!("Why {name} earns this"), command, answer: None };
        let note =
            if screens::is_withheld(&metagraph, one) { " (withheld: a hotkey of the owner)" } else { "" };
        let was_in_epoch = has_had_epoch(subnet) && one.registered_at < last;
        let fields = Section::fields([
            ("Subnet", Some(to_subnet(netuid) + " " + subnet.name.as_str())),
            ("Hotkey", Some(self.to_account(&one.hotkey))),
            ("Coldkey", Some(self.to_account(&one.coldkey))),
            ("Role", Some(role(subnet, one))),
            ("Stake", Some(alpha(subnet, one.stake))),
            ("Emission of the last epoch", was_in_epoch.then(|| alpha(subnet, one.emission) + note + why)),
            ("Incentive", Some(text(share(screens::incentive(one, &subnet.mechanism_split))))),
            ("Dividends", Some(text(share(one.dividends)))),
            ("Vtrust", Some(text(share(one.validator_trust)))),
            ("Registered in block", (one.registered_at > 0).then(|| to_block(one.registered_at))),
            ("As of block", Some(to_block(subnet.height))),
        ]);
        Ok(View {
            path: format!("neuron/{netuid}/{uid}"),
            title: format!("Neuron {name}, UID {}", grouped(uid.into())),
            sections: vec![fields],
            continued: Some(format!("calls/{},{}", one.hotkey, one.coldkey)),
        })
    }
}

/// Root has only validators.
fn role(subnet: &proto::Subnet, neuron: &proto::Neuron) -> Text {
    text(if subnet.netuid == 0 || screens::validates(neuron) { "validator" } else { "miner" })
}
