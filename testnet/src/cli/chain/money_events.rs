//! The events whose amounts the command line adds up, read into types.
//!
//! A node sends the fields of an event as JSON. The compiler checks each struct here against the chain's [`Event`], so
//! a misspelled field does not compile. An event that lacks a field is an error, and never counts as 0.

use serde::{Deserialize, de::DeserializeOwned};
use taonet_api::{ApiError, client::other_version, proto};
use taonet_chain::{AccountId, Event, event::EventKind};
use taonet_subnets::amount::{Alpha, Tao};

/// Some fields of one kind of event.
pub(crate) trait MoneyEvent: DeserializeOwned {
    const KIND: EventKind;

    /// Reads the events of this kind, and skips the others.
    fn all_in(events: &[proto::Event]) -> Result<Vec<Self>, ApiError> {
        let name = Self::KIND.name();
        let read = |event: &proto::Event| {
            serde_json::from_str(&event.fields_json)
                .map_err(|error| other_version(&format!("failed to read the node's event {name}: {error}")))
        };
        events.iter().filter(|event| event.name == name).map(read).collect()
    }
}

/// Declares a struct for each row, with the name of its event and the fields that the command line needs.
macro_rules! money_events {
    ($($event:ident { $($field:ident: $type:ty),* })*) => {$(
        #[derive(Debug, PartialEq, Deserialize)]
        pub(crate) struct $event {
            $(pub(crate) $field: $type),*
        }

        impl MoneyEvent for $event {
            const KIND: EventKind = EventKind::$event;
        }

        // This compiles only if the chain's event has these fields, with these types.
        const _: fn(Event) -> Option<$event> = |event| match event {
            Event::$event { $($field,)* .. } => Some($event { $($field),* }),
            _ => None,
        };
    )*};
}

money_events! {
    StakeAdded { netuid: u16, tao_in: Tao, alpha_out: Alpha }
    StakeRemoved { netuid: u16, alpha_in: Alpha, fee: Alpha, tao_out: Tao }
    AlphaBurned { amount: Alpha }
    AlphaRecycled { amount: Alpha }
    CollateralLocked { locked: Alpha }
    RootClaimed { tao: Tao, alpha: Alpha }
    BasketClaimed { tao: Tao }
    PricePaid { amount: Tao }
    PaymentCollected { netuid: u16, payer: AccountId, payee: AccountId, amount: Tao, fee: Tao, alpha: Alpha }
}

/// The sum of an amount over the events of its kind, in base units.
pub(crate) fn sum<E: MoneyEvent>(events: &[proto::Event], units: fn(E) -> u64) -> Result<u64, ApiError> {
    Ok(E::all_in(events)?.into_iter().map(units).fold(0, u64::saturating_add))
}

#[cfg(test)]
mod tests {
    use super::*;
    use taonet_api::ErrorName;

    fn sent(event: &Event) -> proto::Event {
        let tagged = serde_json::to_value(event).expect("JSON");
        let (name, fields) = tagged.as_object().and_then(|variant| variant.iter().next()).expect("a variant");
        proto::Event { name: name.clone(), fields_json: fields.to_string(), netuid: None }
    }

    fn sale(tao_out: Tao) -> proto::Event {
        let key = taonet_chain::Keypair::from_seed([1; 32]).account();
        let alpha_in = Alpha::new(u64::MAX);
        sent(&Event::StakeRemoved {
            coldkey: key,
            hotkey: key,
            tao_out,
            alpha_in,
            netuid: 7,
            fee: Alpha::new(3),
        })
    }

    #[test]
    fn only_the_events_of_one_kind_are_added_up() {
        let who = taonet_chain::Keypair::from_seed([2; 32]).account();
        let events =
            [sale(Tao::new(5)), sent(&Event::PricePaid { who, amount: Tao::new(100) }), sale(Tao::new(6))];

        assert_eq!(sum(&events, |sale: StakeRemoved| sale.tao_out.units()), Ok(11));
        assert_eq!(sum(&events, |sale: StakeRemoved| sale.alpha_in.units()), Ok(u64::MAX));
        assert_eq!(sum(&events, |paid: PricePaid| paid.amount.units()), Ok(100));
        assert_eq!(StakeAdded::all_in(&events), Ok(Vec::new()));
    }

    #[test]
    fn an_event_without_a_field_is_an_error() {
        let mut event = sale(Tao::new(5));
        event.fields_json = event.fields_json.replace("tao_out", "tao");

        let error = StakeRemoved::all_in(&[event]).expect_err("a field is missing");
        assert!(error.is(ErrorName::OtherVersion) && error.sentence.contains("tao_out"), "{error}");
    }
}
