//! The readers of typed values: the forms that they take and refuse, that they read back what is printed, and that no
//! text makes them panic.

use fuzzing::{Random, damaged_text, fuzz};
use taonet_chain::{
    DevOptions, Genesis,
    genesis::spellings::{check_integers, remarks},
    params::{Param, Unit},
};
use taonet_subnets::{
    amount::{Alpha, Tao},
    neurons::{MinerPolicy, Policy},
    values::{self, Currency},
};

fn param(name: &str) -> &'static Param {
    Param::by_name(name).expect("a parameter")
}

#[track_caller]
fn assert_refused<T: std::fmt::Debug>(read: Result<T, taonet_subnets::Error>, says: &str) {
    let error = read.expect_err(says).to_string();
    assert!(error.contains(says), "{error}");
}

/// A number of any magnitude.
fn any_size(random: &mut Random) -> u64 {
    random.bits() >> random.below(64)
}

#[test]
fn an_amount_has_many_spellings() {
    let thousand =
        "1000|1_000|1,000|1,000.0000 τ|1e3|1E+3|1000.0| 1000 TAO |1000tao|1000τ|τ1,000.0000|1.00k|0.001M";
    for text in thousand.split('|').chain(["1,000,000,000,000 rao"]) {
        assert_eq!(text.parse(), Ok(Tao::whole(1_000)), "{text}");
    }
    assert_eq!("1e-3".parse(), Ok(Tao::new(1_000_000)));
    assert_eq!("1,500 α".parse(), Ok(Alpha::whole(1_500)));
    for (text, says) in [
        ("1,500", "use `1500` or `1.5`"),
        ("1,5", "use `1.5` for a fraction, or `15`"),
        ("0,500", "use `0.5`"),
        ("1.000,50", "expected an amount"),
        ("1 000", "use `1_000` for one number"),
        ("5 alpha", "in TAO, not in alpha"),
        ("0.5 rao", "too many decimals"),
        ("1e-10", "too many decimals"),
        ("1e400", "too large"),
        ("nan", "expected an amount"),
        ("50%", "expected an amount"),
    ] {
        assert_refused(text.parse::<Tao>(), says);
    }
    assert_refused("100 TAO".parse::<Alpha>(), "in alpha, not in TAO");
}

#[test]
fn counts_ratios_durations_and_booleans_have_many_spellings() {
    for text in ["1500", "1_500", "1,500", "1.5e3", "1500.0", " +1500 "] {
        assert_eq!(values::count(text), Ok(1_500u16), "{text}");
    }
    for (text, says) in
        [("1.500", "`1500` or `1.5`"), ("1.5", "whole"), ("-1", "negative"), ("1e5", "too large")]
    {
        assert_refused(values::count::<u16>(text), says);
    }
    for text in ["0.5", ".5", "50%", "50.00 %", "5e-1"] {
        assert_eq!(values::ratio(text, 1_000), Ok(500), "{text}");
    }
    assert_eq!(
        [values::ratio("1", 7), values::ratio("100%", 7), values::ratio("0%", 7)],
        [Ok(7), Ok(7), Ok(0)]
    );
    assert_refused(values::ratio("18", 100), "use `18%` or `0.18`");
    assert_refused(values::ratio("100.0001%", 100), "from 0% to 100%");
    for text in ["90s", "1.5min", "90_000 ms", "1m30s", "1 min 30 s", "0.025h", "90"] {
        assert_eq!(values::millis(text, Some(1_000)), Ok(90_000), "{text}");
    }
    assert_refused(values::millis("12", None), "use `12ms` or `12s`");
    assert_refused(values::millis("1m30", Some(1)), "expected a duration");
    assert_eq!(["True", "ON", "no", "0"].map(values::boolean), [Ok(true), Ok(true), Ok(false), Ok(false)]);
    assert_eq!("slow:1.5s+offline:1_000..".parse::<MinerPolicy>(), "slow:1500+offline:1000..".parse());
    assert_eq!("withhold:50%".parse::<Policy<String>>().map(|policy| policy.withheld), Ok(50));
}

#[test]
fn a_parameter_is_read_as_people_think_of_it() {
    for (name, texts, value, shown) in [
        ("kappa", "0.5|50%|32767|32_767 raw", 32_767, "50 %"),
        ("bonds_moving_average", "0.9|90%|900000", 900_000, "90 %"),
        ("min_burn", "0.0005|5e-4|0.0005 TAO|500000 raw|500000 rao", 500_000, "0.0005 τ"),
        ("subnet_moving_alpha", "1|1.0|100%|4294967296", 1 << 32, "1.0"),
        ("subnet_moving_alpha", "1 raw", 1, "0.000000000233"),
        ("burn_increase_mult", "2|36893488147419103232", 2 << 64, "2.0"),
        ("activity_cutoff_factor", "2.0|2000", 2_000, "2.0"),
        ("tempo", "1_000|1,000|1e3|1000.0|1000 blocks", 1_000, "1000"),
        ("liquid_alpha_enabled", "True|on|1", 1, "true"),
        ("epoch_consensus", "Null|1", 1, "null"),
    ] {
        texts.split('|').for_each(|text| assert_eq!(param(name).read(text), Ok(value), "{name} {text}"));
        assert_eq!(param(name).display(value), shown);
    }
    assert_refused(param("max_burn").read("1e9"), "use `\"1e9 TAO\"` or `\"1e9 RAO\"`");
    assert_refused(param("fee_rate").read("0.0001%"), "rounded to 0");
    assert_refused(param("tempo").read("12s"), "a whole number of blocks");
    assert_eq!(param("collateral_drain_ratio").read("20"), Ok(20 << 64), "out of range, but not raw bits");
    assert_refused(
        param("kappa").read("50"),
        "`\"50%\"`, or `\"50 raw\"` for the chain's integer, which is 0.077 %",
    );
    for (name, largest) in [("kappa", 100), ("activity_cutoff_factor", 100), ("max_burn", 21_000_000)] {
        let is_read = |raw: i128| param(name).read(&raw.to_string()) == Ok(raw);
        assert_eq!([0, 1, largest, largest + 1].map(is_read), [true, false, false, true], "{name}");
    }
}

#[test]
fn a_genesis_keeps_the_meaning_of_its_integers_and_says_so() {
    assert_eq!(param("subnet_moving_alpha").parse("1"), Some(1));
    assert_eq!(param("burn_increase_mult").parse("2"), Some(2 << 64), "2 as raw bits was never valid");
    let written = Genesis::dev(DevOptions::default()).to_toml();
    assert_eq!(remarks(&written, true), [""; 0]);
    let line = written.lines().find(|line| line.starts_with("balance = ")).expect("an account");
    let with = |balance: &str| written.replacen(line, &format!("balance = {balance}"), 1);
    for (balance, rao) in [("50000", 50_000), ("0.5", 500_000_000), ("5e4", 50_000_000_000_000)] {
        assert_eq!(Genesis::from_toml(&with(balance)).expect(balance).accounts[0].balance, Tao::new(rao));
        assert_eq!(remarks(&with(balance), true).len(), usize::from(balance == "50000"));
    }
    let remark = remarks(&with("50000"), true).concat();
    assert!(remark.contains("\"0.00005\"") && remark.contains("use \"50000\""), "{remark}");
    let respelled = written.replace("slot_ms = 250", "slot_ms = \"0.25s\"").replace("= true", "= \"True\"");
    assert_ne!(respelled, written);
    assert_eq!(
        Genesis::from_toml(&respelled.replace("power = 1", "power = 1.0")),
        Genesis::from_toml(&written)
    );
}

#[test]
fn no_small_integer_of_a_genesis_means_base_units_without_a_remark() {
    let table = [
        ("[[subnets.stakes]]\nalpha = 700000", Some("use \"700000\"")),
        ("[limits]\nfee_per_cost = 1", Some("use \"1\"")),
        ("[limits]\njail_burn = 100", Some("use \"100\"")),
        ("[params]\nstake_threshold = \"1000\"", Some("which is 0.000001 α")),
        ("[params]\nstake_threshold = \"100000\"", Some("which is 0.0001 α")),
        ("[subnets.params]\nmin_burn = \"500000\"", None),
        ("[params]\nstake_threshold = \"1000000000000\"", None),
        ("[subnets.params]\ntao_reservoir = 5", Some("use \"5000000000\"")),
        ("[subnets.params]\ntao_reservoir = \"5\"", Some("use \"5000000000\"")),
        ("[subnets.params]\ntao_reservoir = \"5000000000\"", None),
        ("[subnets.history.pending]\nserver = 40", Some("use \"40\"")),
        ("[subnets.history.pending]\nserver = 40000000000", None),
        ("[fork]\nburned = 700000", Some("use \"700000\"")),
        ("[[fork.collateral]]\nlocked = 50", Some("use \"50\"")),
        ("[[fork.collateral]]\nlocked = \"50\"", None),
        ("[[fork.collateral]]\nlocked = 50000000000", None),
        ("[[fork.collateral]]\nmin_locked = \"50\"", Some("use \"50000000000\"")),
        ("[[fork.baskets]]\nholdings = [[1, 50], [2, 50000000000]]", Some("use \"50\"")),
    ];
    for (text, says) in table {
        let found = remarks(text, true);
        assert_eq!(found.len(), usize::from(says.is_some()), "{text}: {found:?}");
        assert!(says.is_none_or(|says| found[0].ends_with(says)), "{text}: {found:?}");
    }
}

#[test]
fn an_integer_of_a_genesis_is_refused_if_it_has_two_meanings_and_taonet_never_writes_it() {
    for (text, says) in [
        ("[[subnets]]\nburn = 2", "use \"2\" if you meant tokens, or \"0.000000002\""),
        ("[subnets.params]\ntao_reservoir = 5", "use \"5000000000\" if you meant tokens, or \"5\""),
        ("[params]\nstake_threshold = 1000", "`\"1000 alpha\"`, or `\"1000 raw\"`"),
        ("[params]\nsubnet_moving_alpha = 1", "`\"1.0\"`, or `\"1 raw\"`"),
        ("[new_subnet]\nkappa = 50", "`\"50%\"`, or `\"50 raw\"`"),
    ] {
        let error = check_integers(text).expect_err(text);
        assert!(error.starts_with("line 2") && error.contains(says), "{error}");
    }

    let dump = "[[subnets]]\nparams = { max_weight_limit = 65535, min_burn = 500000 }";
    let clear = "[new_subnet]\nkappa = 32767\ntempo = 5\nburn_increase_mult = 2\nmin_burn = \"500000\"";
    for text in [dump, clear, "[[fork.collateral]]\nlocked = 50"] {
        assert_eq!(check_integers(text), Ok(()));
    }
}

#[test]
fn a_genesis_with_units_has_the_same_values() {
    let mut genesis = Genesis::dev(DevOptions::default());
    genesis.params.insert("stake_threshold".into(), 1_000.into());
    genesis.new_subnet.insert("fee_rate".into(), 40.into());

    let spelled = genesis.clone().with_units();
    assert_eq!(
        [&spelled.params["stake_threshold"].0, &spelled.new_subnet["fee_rate"].0],
        ["1000 RAO", "40 raw"]
    );
    assert_eq!(remarks(&spelled.to_toml(), true), [""; 0]);
    for (name, text) in genesis.params.iter().chain(&genesis.new_subnet) {
        let with_unit = spelled.params.get(name).unwrap_or_else(|| &spelled.new_subnet[name]);
        assert_eq!(param(name).parse(&with_unit.0), param(name).parse(&text.0), "{name}");
    }
}

#[test]
fn fuzzed_values_are_read_back_as_they_are_printed() {
    let params: Vec<&Param> = Param::all().collect();
    fuzz(2_000, |random| {
        let units = any_size(random);
        for text in [Tao::new(units).to_string(), values::show_amount(units) + " τ"] {
            assert_eq!(text.parse(), Ok(Tao::new(units)), "{text}");
        }
        let whole = any_size(random).max(units).max(1);
        assert_eq!(values::ratio(&values::show_percent(units, whole), whole), Ok(units), "of {whole}");
        let param = random.pick(&params).expect("a parameter");
        let size = (i128::from(random.bits() >> 1) << 64 | i128::from(random.bits())) >> random.below(127);
        let value = param.min + size % (param.max - param.min + 1);
        let text = param.display(value);
        let back = param.read(&text).unwrap_or_else(|error| panic!("{param} {text}: {error}"));
        match param.unit {
            // Twelve decimals are shown.
            Unit::Fixed64 => assert!(back.abs_diff(value) < 1 << 24 && param.display(back) == text, "{text}"),
            _ => assert_eq!(back, value, "{param} {text}"),
        }
        assert_eq!(param.read(&format!("{value} raw")).ok(), has_raw(param).then_some(value), "{param}");
    });
}

fn has_raw(param: &Param) -> bool {
    param.unit != Unit::Flag && param.unit.choices().is_empty()
}

#[test]
fn fuzzed_texts_are_read_or_refused_by_every_reader() {
    let good = ["1,000.0000 τ", "τ1.5k", "50.00 %", "1e-3", "1h 30min", "-0.25", "True", "1_000 blocks"];
    let good = good.map(str::to_owned);
    let words = ["e", "e2147483647", "e-2147483648", ",", ".", "_", "%", "α", "−", " raw", "M", "0000000000"];
    let params: Vec<&Param> = Param::all().collect();
    fuzz(4_000, |random| {
        let text = damaged_text(random, &good, &words);
        if let Ok(units) = values::amount(&text, Currency::Tao) {
            assert_eq!(values::amount(&values::show_amount(units), Currency::Tao), Ok(units), "{text}");
        }
        if let Ok(count @ 1..) = values::count::<u32>(&text) {
            assert_eq!(values::millis(&text, Some(1)), Ok(count.into()), "{text}");
        }
        assert!(values::ratio(&text, 1_000).ok().is_none_or(|part| part <= 1_000), "{text}");
        assert!(values::boolean(&text).is_err() || text.trim().len() <= 5, "{text}");
        let param = random.pick(&params).expect("a parameter");
        if let Ok(value) = param.read(&text) {
            assert!(param.parse(&text).is_some() && !param.display(value).is_empty(), "{param} {text}");
        }
    });
}
