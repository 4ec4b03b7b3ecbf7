//! Builds the state of block 0 from a [`Genesis`], and checks each field on the way.
//!
//! Start at `Genesis::build`. Every node builds this state for itself, so the same genesis must always give the same
//! state. Some steps are in other files: `check_runtime` and `add_emission` in `runtime.rs`, `add_neurons` in
//! `neurons.rs`, `restore_params` and `restore` in `history.rs`, and `restore_fork` in `fork/restore.rs`.
//!
//! A *dump* is a table of parameters that was pasted from the output of the SDK or `btcli`.
//!
//! Rules:
//! 1. A hotkey belongs to the first coldkey that the genesis lists with it.
//! 2. Each subnet's account holds the TAO of its pool. Root's account holds the TAO that is staked on root. Staked
//!    alpha is added to `alpha_out`, the subnet's total of alpha outside the pool.
//! 3. A started subnet emits from the first block on. Its moving price starts at the price of its pool.
//! 4. A subnet that is copied from another network gets its first emission block and its moving price from its recorded
//!    history instead ([`super::history`]).

use super::{Genesis, GenesisSubnet, ParamText, ParamTexts, RUNTIME, Timing, dumps};
use crate::{
    GenesisError,
    authority::{AuthoritySet, ConsensusMode, MAX_AUTHORITIES},
    block::Head,
    calls::{MAX_UIDS, create_subnet, free_symbol},
    crypto::AccountId,
    extensions::substrate::extrinsic::header,
    ledger::{
        accounts,
        added_params::{self, Place},
        authorities, blocks, claims, contracts,
        epochs::Mechanism,
        governance::{Governance, put_governance},
        issuance, null,
        params::{self, Settings},
        pools, stakes,
        subnets::{self, Creation, ROOT, Subnet},
    },
    params::{
        NetworkParams, Param, ParamId, SubnetParams, WhoMaySet, names,
        runtimes::{Runtime, RuntimeRule},
    },
    state::{Changes, MemoryState, Overlay, StateRead, tree::Tree},
};
use std::collections::BTreeSet;
use taonet_subnets::{
    amount::{Alpha, MAX_SUPPLY, Tao},
    pool::Pool,
    values,
};

/// The maximum number of characters in a network's name. The name is used in file names and in every handshake.
const MAX_ID: usize = 64;

impl Genesis {
    /// Builds block 0. Returns the head of the chain and the whole initial state.
    ///
    /// # Errors
    /// The first field with an invalid value.
    pub fn build(&self) -> Result<(Head, Changes), GenesisError> {
        let empty = MemoryState::default();
        let mut state = Overlay::new(&empty);
        params::init_revision(&mut state, self.revision());

        self.check_id()?;
        self.check_timing()?;
        self.check_runtime()?;
        let listed = self.listed_authorities()?;

        // The settings of the chain itself.
        let settings = Settings {
            genesis: self.hash(),
            dev: self.dev,
            slot_ms: self.timing.slot_ms,
            limits: self.limits,
        };
        params::init_settings(&mut state, &settings);
        if let Some(id) = self.chain_id {
            contracts::init_chain_id(&mut state, id);
        }
        contracts::init_deployer(&mut state);
        put_governance(&mut state, &Governance { account: self.sudo, ..Governance::default() });

        // The economy. The order matters: subnets need the parameters, and root stakes need the hotkeys of the
        // subnets' neurons.
        self.add_accounts(&mut state)?;
        self.add_params(&mut state)?;
        self.add_subnets(&mut state)?;
        self.add_emission(&mut state)?;
        self.add_root_stakes(&mut state)?;
        self.start_null_consensus(&mut state);

        // With baskets, only the members of root earn root dividends, so the hotkeys with the most root stake get its
        // slots. A fork copies the members of root instead.
        if self.fork.is_none() {
            crate::ledger::baskets::seat_validators(&mut state);
        }
        crate::ledger::burned::start(&mut state);

        // These come last. The record of a fork refers to the subnets and the root stakes, and an election counts
        // root stakes.
        self.restore_fork(&mut state)?;
        let authorities = self.choose_authorities(&mut state, &listed)?;

        // The state tree starts empty, so the changes are the whole state.
        let changes = state.into_changes();
        let tree = Tree::default();
        let state_root = tree.root_with(&tree.preview(&changes));

        // The genesis itself is the parent of block 1, so its hash serves as the id.
        let head = Head {
            height: self.height,
            id: self.hash(),
            timestamp_ms: self.timestamp_ms,
            state_root,
            authorities,
        };
        Ok((head, changes))
    }

    fn check_id(&self) -> Result<(), GenesisError> {
        let is_allowed = |byte: u8| byte.is_ascii_alphanumeric() || b"-_.".contains(&byte);
        if !self.id.is_empty() && self.id.len() <= MAX_ID && self.id.bytes().all(is_allowed) {
            return Ok(());
        }

        let hint = "Use 1 to 64 letters, digits, dots, dashes or underscores.";
        Err(GenesisError::new("id", format!("invalid network name {:?}", self.id), hint))
    }

    fn check_timing(&self) -> Result<(), GenesisError> {
        let Timing { propose_ms, vote_ms, max_timeout_ms, .. } = self.timing;
        if propose_ms > 0 && vote_ms > 0 && max_timeout_ms >= propose_ms.max(vote_ms) {
            return Ok(());
        }

        let hint = "Set propose_ms and vote_ms above 0, and max_timeout_ms to at least the larger one.";
        Err(GenesisError::new("timing", "a timeout is zero or above max_timeout_ms", hint))
    }

    /// The authorities that the genesis lists, if the list is valid.
    fn listed_authorities(&self) -> Result<AuthoritySet, GenesisError> {
        let set = AuthoritySet::new(self.authorities.iter().map(|&authority| authority.into()));
        if set.is_empty() {
            let hint = "List at least one authority.";
            return Err(GenesisError::new("authorities", "the list of authorities is empty", hint));
        }

        // `AuthoritySet::new` drops invalid entries.
        if set.len() != self.authorities.len() {
            let sentence = format!(
                "an authority is listed twice or has no voting power, or the list has more than \
                 {MAX_AUTHORITIES} entries"
            );
            let hint = "List each account once, with a voting power above 0.";
            return Err(GenesisError::new("authorities", sentence, hint));
        }

        Ok(set)
    }

    /// Chooses the first authorities. In stake mode the root stakes must be in the state already.
    fn choose_authorities(
        &self,
        state: &mut Overlay<'_>,
        listed: &AuthoritySet,
    ) -> Result<AuthoritySet, GenesisError> {
        if self.consensus == ConsensusMode::Stake {
            for authority in listed.iter() {
                // This cannot fail, because the candidate list has room for more than the maximum number of
                // authorities.
                authorities::add_candidate(state, 0, &authority.id);
            }
        }

        authorities::init(state, self.consensus, listed).map_err(|shortfall| {
            let sentence = format!(
                "only {} authorities can be elected; {} are needed",
                shortfall.found, shortfall.needed
            );
            let hint =
                "In [root], stake at least authority_min_stake to each authority, or lower min_authorities.";
            GenesisError::new("authorities", sentence, hint)
        })
    }

    /// Mints the initial balances.
    fn add_accounts(&self, state: &mut Overlay<'_>) -> Result<(), GenesisError> {
        for (index, account) in self.accounts.iter().enumerate() {
            if !accounts::balance(state, &account.account).is_zero() {
                let sentence = format!("the account {} is listed twice", account.account);
                let hint = "List the account once, with its total balance.";
                return Err(GenesisError::new(format!("accounts[{index}]"), sentence, hint));
            }

            mint(state, &account.account, account.balance, &format!("accounts[{index}].balance"))?;
        }
        Ok(())
    }

    /// Stores the parameters of the network, and those with which every new subnet starts.
    fn add_params(&self, state: &mut Overlay<'_>) -> Result<(), GenesisError> {
        let mut texts = self.params.clone();
        if let Some(ParamText(text)) = texts.remove(header::SETTING) {
            let field = format!("params.{}", header::SETTING);
            let invalid = |_| GenesisError::new(field, format!("invalid value {text}"), "Use true or false.");
            if values::boolean(&text).map_err(invalid)? {
                blocks::init_substrate_hashes(state);
            }
        }

        // In the state, the runtime is a parameter.
        texts.extend(self.runtime.map(|runtime| (RUNTIME.to_owned(), runtime.number.into())));
        let mut network = NetworkParams::fresh();
        set_params(state, Place::Network, "params", &texts, |id, value| network.set(id, value))?;
        params::put_network(state, &network);

        let mut defaults = SubnetParams::fresh();
        defaults.emission_enabled |= added_params::has_rule(state, RuntimeRule::NewSubnetsEmit);
        set_params(state, Place::NewSubnet, "new_subnet", &self.new_subnet, |id, value| {
            defaults.set(id, value)
        })?;
        check_slots(&defaults, false, "new_subnet")?;
        params::put_new_subnet(state, &defaults);

        // The cost of creating a subnet starts at its minimum.
        let last_lock = Tao::new(network.network_min_lock);
        subnets::set_creation(state, &Creation { last_block: 0, last_lock });
        Ok(())
    }

    /// Creates root, and then the listed subnets.
    fn add_subnets(&self, state: &mut Overlay<'_>) -> Result<(), GenesisError> {
        let mut values = SubnetParams::ROOT;
        let place = Place::Subnet(ROOT);
        set_params(state, place, "root.params", &self.root.params, |id, value| values.set(id, value))?;
        check_slots(&values, false, "root.params")?;

        let root = Subnet {
            name: "root".to_owned(),
            symbol: free_symbol(&BTreeSet::new(), ROOT),
            owner: self.root_owner.map(|owner| owner.coldkey),
            owner_hotkey: self.root_owner.map(|owner| owner.hotkey),
            ..Subnet::default()
        };
        create_subnet(state, ROOT, &root, &values, Pool::stable(Tao::ZERO, Alpha::ZERO));

        // Once all symbols are taken, every further subnet gets the same one, so the search can stop.
        let mut taken = BTreeSet::from([root.symbol]);
        let mut last_resort: Option<String> = None;
        for (index, subnet) in self.subnets.iter().enumerate() {
            let symbol = last_resort.clone().unwrap_or_else(|| free_symbol(&taken, subnet.netuid));
            // `replace` returns the symbol only if it was taken already.
            last_resort = taken.replace(symbol.clone());
            subnet.add(state, &format!("subnets[{index}]"), self.height, symbol)?;
        }

        // Assign each subnet's owner hotkey to the subnet's owner. In a copied subnet, that hotkey may already belong
        // to another coldkey, and `own` then changes nothing.
        for subnet in &self.subnets {
            stakes::own(state, &subnet.owner_hotkey, &subnet.owner);
        }
        Ok(())
    }

    /// Gives each subnet that starts with Null consensus its only validator permit. A copied subnet keeps its permits.
    fn start_null_consensus(&self, state: &mut Overlay<'_>) {
        for GenesisSubnet { netuid, .. } in self.subnets.iter().filter(|subnet| subnet.history.is_none()) {
            if null::is_null(state, *netuid) {
                let mut values = params::subnet(state, *netuid);
                null::enter(state, *netuid, &mut values);
                params::put_subnet(state, *netuid, &values);
            }
        }
    }

    /// Mints the TAO that is staked on root, and records the stakes.
    fn add_root_stakes(&self, state: &mut Overlay<'_>) -> Result<(), GenesisError> {
        // In stake mode, authorities need root stake, and only a hotkey with an owner can have any.
        if self.consensus == ConsensusMode::Stake {
            for authority in &self.authorities {
                stakes::own(state, &authority.account, &authority.account);
            }
        }

        for (index, stake) in self.root.stakes.iter().enumerate() {
            let field = format!("root.stakes[{index}]");
            if stake.hotkey == stake.coldkey {
                stakes::own(state, &stake.hotkey, &stake.coldkey);
            }
            check_owned(state, &field, &stake.hotkey)?;

            mint(state, &accounts::subnet_account(ROOT), stake.tao, &format!("{field}.tao"))?;
            pools::add_root_stake(state, &stake.hotkey, &stake.coldkey, stake.tao);
            claims::enter(state, &stake.coldkey);
        }
        Ok(())
    }
}

impl GenesisSubnet {
    /// Adds the subnet to a genesis at `height`. `field` is its place in the file, for error messages.
    fn add(
        &self,
        state: &mut Overlay<'_>,
        field: &str,
        height: u64,
        symbol: String,
    ) -> Result<(), GenesisError> {
        let has_index = Mechanism { netuid: self.netuid, number: 0 }.index().is_some();
        if self.netuid == ROOT || !has_index || subnets::exists(state, self.netuid) {
            let sentence = format!("netuid {} is out of range or used twice", self.netuid);
            let hint = "Give each subnet a unique netuid from 1 to 4095.";
            return Err(GenesisError::new(format!("{field}.netuid"), sentence, hint));
        }

        // A subnet with a history is a copy from another network, and is exempt from some checks.
        let is_new = self.history.is_none();
        if is_new && (self.tao.is_zero() || self.alpha.is_zero()) {
            let hint = "Fund the pool with both TAO and alpha; their ratio is the price.";
            return Err(GenesisError::new(format!("{field}.tao"), "an empty pool has no price", hint));
        }

        // The parameters: the defaults for new subnets, overridden by the subnet's own.
        let mut values = params::new_subnet(state);
        added_params::start_subnet(state, self.netuid);
        let place = Place::Subnet(self.netuid);
        let table = format!("{field}.params");
        // A copied subnet may have values outside today's ranges. `restore_params` sets those, and returns the
        // rest.
        let texts = self.restore_params(state, &mut values);
        set_params(state, place, &table, &texts, |id, value| values.set(id, value))?;
        if is_new && !dumps::is_dump(&self.params) {
            check_slots(&values, null::is_null(state, self.netuid), &table)?;
        }
        values.subtoken_enabled |= self.started;

        // The subnet, and the TAO behind its pool.
        let subnet = Subnet {
            name: self.name.clone(),
            symbol,
            owner: Some(self.owner),
            owner_hotkey: Some(self.owner_hotkey),
            registered_at: height,
            locked: self.tao,
        };
        create_subnet(state, self.netuid, &subnet, &values, Pool::new(self.tao, self.alpha));
        let held = if is_new { self.tao } else { self.tao.max(accounts::EXISTENTIAL_DEPOSIT) };
        mint(state, &accounts::subnet_account(self.netuid), held, &format!("{field}.tao"))?;
        issuance::stake(state, self.tao);

        if self.started {
            subnets::update(state, self.netuid, |subnet| {
                subnet.first_emission_block = Some(height.saturating_add(1));
                subnet.moving_price = subnet.pool.price().convert();
            });
        }

        if is_new {
            set_owner(state, field, &self.owner_hotkey, &self.owner)?;
        }
        // The order matters: the history needs the neurons, and must be restored before the stakes are added.
        self.add_neurons(state, field, values.max_allowed_uids, height)?;
        if let Some(history) = &self.history {
            self.restore(state, history, field)?;
        }

        // The listed stakes are new alpha outside the pool.
        for (index, stake) in self.stakes.iter().enumerate() {
            check_owned(state, &format!("{field}.stakes[{index}]"), &stake.hotkey)?;
            stakes::increase(state, self.netuid, &stake.hotkey, &stake.coldkey, stake.alpha);
            subnets::update(state, self.netuid, |subnet| {
                subnet.alpha_out = subnet.alpha_out.saturating_add(stake.alpha);
            });
        }

        Ok(())
    }
}

/// Checks that a subnet has no more slots than Yuma consensus allows, unless it uses Null consensus.
fn check_slots(values: &SubnetParams, is_null: bool, field: &str) -> Result<(), GenesisError> {
    if is_null || values.max_allowed_uids <= MAX_UIDS {
        return Ok(());
    }
    let sentence = format!("only a subnet with Null consensus can have more than {MAX_UIDS} slots");
    let hint = "Lower the value, or set it for one subnet, together with epoch_consensus = \"null\".";
    Err(GenesisError::new(format!("{field}.max_allowed_uids"), sentence, hint))
}

/// Creates TAO in an account.
fn mint(state: &mut Overlay<'_>, to: &AccountId, amount: Tao, field: &str) -> Result<(), GenesisError> {
    let hint =
        "Use an amount of at least the existential deposit, and keep the total within the maximum supply.";
    if issuance::mint(state, amount) != amount {
        let sentence = format!("the issuance would exceed {} TAO", Tao::new(MAX_SUPPLY));
        return Err(GenesisError::new(field, sentence, hint));
    }
    if accounts::deposit(state, to, amount).is_err() {
        let sentence =
            format!("{amount} TAO is below the existential deposit of {}", accounts::EXISTENTIAL_DEPOSIT);
        return Err(GenesisError::new(field, sentence, hint));
    }
    Ok(())
}

fn check_owned(state: &dyn StateRead, field: &str, hotkey: &AccountId) -> Result<(), GenesisError> {
    if stakes::owner(state, hotkey).is_some() {
        return Ok(());
    }
    let sentence = format!("no coldkey owns the hotkey {hotkey}");
    Err(GenesisError::new(field, sentence, "List the hotkey and its coldkey as a neuron of a subnet."))
}

/// Makes `coldkey` the owner of `hotkey`, unless the genesis has already given the hotkey to somebody else.
pub(super) fn set_owner(
    state: &mut Overlay<'_>,
    field: &str,
    hotkey: &AccountId,
    coldkey: &AccountId,
) -> Result<(), GenesisError> {
    if !stakes::is_new_or_owned(state, hotkey, coldkey) || accounts::is_subnet_account(hotkey) {
        let sentence = format!("the hotkey {hotkey} already belongs to another coldkey, or to a subnet");
        return Err(GenesisError::new(
            field,
            sentence,
            "Use the same coldkey wherever this hotkey is listed.",
        ));
    }
    stakes::own(state, hotkey, coldkey);
    Ok(())
}

/// Sets parameters by name. `set` stores a value in a struct of parameters, and returns whether that has such a field.
/// The parameters that were added after those structs are written directly into the state.
fn set_params(
    state: &mut Overlay<'_>,
    place: Place,
    field: &str,
    texts: &ParamTexts,
    mut set: impl FnMut(ParamId, i128) -> bool,
) -> Result<(), GenesisError> {
    let texts = dumps::settings(texts, added_params::runtime(state));
    for (name, ParamText(text)) in &texts {
        let field = format!("{field}.{name}");

        // The file may use another name for the parameter, such as subtensor's.
        let (own, text) = names::own_setting(name, text);
        if own != name && texts.contains_key(own) {
            return Err(GenesisError::new(
                field,
                format!("this parameter is also set as {own}"),
                "Remove one of them.",
            ));
        }
        let param = Param::by_name(own).ok_or_else(|| unknown_param(&field, name))?;

        // Root may also have some values that are outside the range for other subnets.
        let is_allowed =
            |value| param.allows(value) || (place == Place::Subnet(ROOT) && Runtime::has_on_root(own, value));
        let is_set = match param.parse(text) {
            Some(value) if param.who != WhoMaySet::Constant && is_allowed(value) => {
                set(param.id, value) || added_params::set(state, place, param.id, value)
            }
            _ => false,
        };
        if !is_set {
            let hint = "Use a value within the allowed range. Put network parameters under [params].";
            let reason = param.read(text).err().map_or_default(|error| format!(": {error}"));
            return Err(GenesisError::new(field, format!("invalid value {text}{reason}"), hint));
        }
    }
    Ok(())
}

/// The error for a name that is not a parameter's.
fn unknown_param(field: &str, name: &str) -> GenesisError {
    if let Some(sentence) = dumps::refusal(name) {
        return GenesisError::new(field, sentence, "Correct it, or remove it.");
    }

    let suggestion = names::similar(name).map(|right| format!("; did you mean `{right}`?"));
    let sentence = format!("there is no such parameter{}", suggestion.unwrap_or_default());
    GenesisError::new(field, sentence, "`taonet hparams list` shows the names.")
}

#[cfg(test)]
mod tests {
    use crate::{
        GenesisError,
        genesis::{
            DevOptions, Genesis, GenesisAuthority, MainnetOptions, NeuronHistory, ParamText, SubnetHistory,
            Timing,
        },
    };
    use crate::{
        call::SubnetIdentity,
        ledger::{accounts, issuance, params, subnets},
        memory::MemoryChain,
        query,
        testing::{account, chain, dev_genesis},
        violations,
    };
    use taonet_subnets::amount::Tao;

    fn mainnet() -> Genesis {
        Genesis::mainnet(MainnetOptions {
            id: "main".to_owned(),
            sudo: account("//Alice"),
            authorities: vec![account("//Bob")],
            accounts: vec![(account("//Alice"), Tao::whole(1))],
        })
    }

    fn localnet() -> Genesis {
        Genesis::localnet("local".to_owned(), 2)
    }

    /// The dev genesis, with a default history for the neuron `uid`.
    fn with_history(uid: usize) -> Genesis {
        let mut genesis = dev_genesis();
        genesis.subnets[0].neurons[uid].history = Some(NeuronHistory::default());
        genesis
    }

    #[test]
    fn presets_survive_their_file() {
        for genesis in [dev_genesis(), mainnet(), localnet()] {
            let text = genesis.to_toml();
            let read = Genesis::from_toml(&text).unwrap_or_else(|error| panic!("{error}\n{text}"));
            assert_eq!(read, genesis);
            assert_eq!(read.hash(), genesis.hash());
            assert_eq!(read.build(), genesis.build());
        }
    }

    #[test]
    fn every_option_changes_the_genesis_hash() {
        let hashes = [
            dev_genesis(),
            Genesis::dev(DevOptions { id: "other".to_owned(), ..DevOptions::default() }),
            Genesis::dev(DevOptions { authorities: 1, ..DevOptions::default() }),
            Genesis::dev(DevOptions { tempo: 21, ..DevOptions::default() }),
            Genesis::dev(DevOptions { timestamp_ms: 1, ..DevOptions::default() }),
            mainnet(),
            localnet(),
            Genesis { root_owner: None, ..localnet() },
            Genesis { height: 7, ..dev_genesis() },
            with_history(0),
            with_history(1),
        ]
        .map(|genesis| genesis.hash());
        for (index, hash) in hashes.iter().enumerate() {
            assert!(!hashes[..index].contains(hash), "{index}");
        }
        // Optional fields that are not set must not change the hash, so the encoding must end with `subnets`.
        let bytes = borsh::to_vec(&dev_genesis()).expect("encoding cannot fail");
        assert!(bytes.ends_with(&borsh::to_vec(&dev_genesis().subnets).expect("encoding cannot fail")));
    }

    #[test]
    fn the_dev_network_at_block_0() {
        let chain = chain();
        assert_eq!(violations(&chain.state), []);
        assert_eq!((chain.head.height, chain.head.timestamp_ms, chain.head.authorities.len()), (0, 0, 4));
        assert_eq!(chain.head.state_root, chain.tree.root());
        assert_eq!(accounts::balance(&chain.state, &account("//Alice")), Tao::whole(1_000_000));
        assert_eq!(accounts::balance(&chain.state, &account("//Four")), Tao::whole(100_000));
        // The issuance is the sum of the ten dev accounts, the TAO in the pool, and the root stake.
        assert_eq!(issuance::issuance(&chain.state).total, Tao::whole(1_900_000 + 5_000 + 100_000));
        let subnet = query::subnet(&chain.state, 1).expect("the dev subnet");
        assert_eq!((subnet.name.as_str(), subnet.neurons, subnet.epochs.next_block), ("tour", 8, Some(20)));
        assert_eq!(subnet.pool.price, subnet.pool.moving_price);
        assert!(subnet.started && subnet.emits && subnet.emission_enabled);
        assert!(!params::subnet(&chain.state, 1).commit_reveal_enabled);
        assert!(dev_genesis().is_dev() && dev_genesis().timing() == Timing::DEV);
    }

    #[test]
    fn authorities_beyond_the_dev_accounts_have_keys_too() {
        let genesis = Genesis::dev(DevOptions { authorities: 6, ..DevOptions::default() });
        let accounts: Vec<_> = genesis.authorities.iter().map(|authority| authority.account).collect();
        let uris = ["//Bob", "//Charlie", "//Dave", "//Eve", "//authority//4", "//authority//5"];
        assert_eq!(accounts, uris.map(account));
        assert_eq!((0..6).map(DevOptions::authority_uri).collect::<Vec<_>>(), uris);
    }

    #[test]
    fn a_mainnet_starts_empty_with_the_public_defaults() {
        let chain = MemoryChain::new(&mainnet()).expect("the genesis is valid");
        assert_eq!(subnets::netuids(&chain.state), [0]);
        let new = params::new_subnet(&chain.state);
        assert_eq!((new.tempo, new.commit_reveal_enabled, new.emission_enabled), (360, true, true));
        assert_eq!(mainnet().timing().slot_ms, 12_000);
        assert_eq!(violations(&chain.state), []);
    }

    #[test]
    fn under_425_a_new_subnet_of_a_mainnet_starts_without_emission() {
        let genesis = mainnet().with_runtime(crate::params::runtimes::Runtime::up_to(425));
        let chain = MemoryChain::new(&genesis).expect("the genesis is valid");
        assert!(!params::new_subnet(&chain.state).emission_enabled);
    }

    #[test]
    fn an_invalid_genesis_names_the_field() {
        type Change = fn(&mut Genesis);
        let table: Vec<(&str, Change)> = vec![
            ("id", |genesis| genesis.id = "a b".to_owned()),
            ("id", |genesis| genesis.id = String::new()),
            ("timing", |genesis| genesis.timing.propose_ms = 0),
            ("authorities", |genesis| genesis.authorities.clear()),
            ("authorities", |genesis| genesis.authorities[1] = genesis.authorities[0]),
            ("authorities", |genesis| {
                genesis.authorities[0] = GenesisAuthority { power: 0, ..genesis.authorities[0] };
            }),
            ("accounts[1]", |genesis| genesis.accounts[1] = genesis.accounts[0]),
            ("accounts[2].balance", |genesis| genesis.accounts[2].balance = Tao::new(499)),
            ("accounts[2].balance", |genesis| genesis.accounts[2].balance = Tao::whole(21_000_000)),
            ("params.tempo", |genesis| drop(genesis.params.insert("tempo".to_owned(), ParamText::from(3)))),
            ("new_subnet.kappa", |genesis| {
                drop(genesis.new_subnet.insert("kappa".to_owned(), ParamText::from(-1)));
            }),
            ("new_subnet.x", |genesis| drop(genesis.new_subnet.insert("x".to_owned(), ParamText::from(1)))),
            ("root.stakes[0]", |genesis| genesis.root.stakes[0].hotkey = account("//nobody")),
            ("root.stakes[0].tao", |genesis| genesis.root.stakes[0].tao = Tao::new(1)),
            ("subnets[0].netuid", |genesis| genesis.subnets[0].netuid = 0),
            ("subnets[0].tao", |genesis| genesis.subnets[0].tao = Tao::ZERO),
            ("subnets[0].params.x", |genesis| {
                genesis.subnets[0].params.insert("x".to_owned(), ParamText::from(true));
            }),
            ("subnets[0].neurons[1]", |genesis| {
                genesis.subnets[0].neurons[1] = genesis.subnets[0].neurons[0].clone();
            }),
            ("subnets[0].neurons[1]", |genesis| {
                genesis.subnets[0].neurons[1].hotkey = genesis.subnets[0].neurons[0].hotkey;
            }),
            ("subnets[0].neurons[3]", |genesis| {
                genesis.subnets[0].params.insert("max_allowed_uids".to_owned(), ParamText::from(3));
            }),
            ("subnets[0].stakes[0]", |genesis| genesis.subnets[0].stakes[0].hotkey = account("//nobody")),
            ("subnets[0].neurons[0].history.weights", |genesis| {
                genesis.subnets[0].neurons[0].history.get_or_insert_default().weights =
                    vec![(3, 1), (4, 1), (3, 2)];
            }),
            ("subnets[0].neurons[0].history.bonds", |genesis| {
                genesis.subnets[0].neurons[0].history.get_or_insert_default().bonds =
                    vec![(3, 1), (4, 1), (3, 2)];
            }),
            ("subnets[0].history.identity", |genesis| {
                let identity = SubnetIdentity { subnet_name: "x".repeat(257), ..SubnetIdentity::default() };
                let history = SubnetHistory { identity: Some(identity), ..SubnetHistory::default() };
                genesis.subnets[0].history = Some(history);
            }),
        ];
        for (field, change) in table {
            let mut genesis = dev_genesis();
            change(&mut genesis);
            let error = genesis.build().expect_err(field);
            let GenesisError { field: found, sentence, remedy, .. } = &error;
            assert_eq!(found, field, "{error}");
            assert!(remedy.ends_with('.') && !sentence.ends_with('.'), "{error}");
        }
    }

    #[test]
    fn a_broken_file_names_the_line() {
        let text = dev_genesis().to_toml();
        let line_of = |start| Some(text.lines().position(|line| line.starts_with(start)).expect(start) + 1);
        let table = [
            (text.replacen("id = ", "id == ", 1), Some(1)),
            (text.replacen("dev = true", "dev = maybe", 1), Some(2)),
            (text.replacen("dev = true", "devil = true", 1), Some(2)),
            (text.replacen("slot_ms = 250", "slot_ms = -250", 1), None),
            (String::new(), None),
            (text.replacen("netuid = 1", "netuid = 0", 1), line_of("netuid = 1")),
            (text.replacen("tempo = ", "tempi = ", 1), line_of("tempo = ")),
            (format!("\n\nrevision = 999\n{}", text.replace("revision = ", "# ")), Some(3)),
        ];
        for (text, line) in table {
            let error = Genesis::from_toml(&text).expect_err("the file is invalid");
            assert!(
                line.is_none() || matches!(error, GenesisError { line: at, .. } if at == line),
                "{error}"
            );
            assert!(error.to_string().starts_with("genesis"), "{error}");
        }
    }

    #[test]
    fn amounts_may_be_whole_tao_as_text_or_rao() {
        let text = dev_genesis().to_toml();
        assert!(text.contains("balance = \"1000000\""), "{text}");
        let in_rao = text.replacen("balance = \"1000000\"", "balance = 1000000000000000", 1);
        assert_eq!(Genesis::from_toml(&in_rao), Ok(dev_genesis()));
    }
}
