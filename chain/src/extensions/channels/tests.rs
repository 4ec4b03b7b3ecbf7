//! Tests of payment channels, including attempts by a customer or a miner to cheat.

use crate::{
    call::Voucher,
    calls::tests::*,
    ledger::channels::{Channel, revenue},
    roles::{
        Subnet,
        payments::{ChannelView, DEFAULT_PRICE as PRICE, Seller},
    },
    testing::{any_revision, chain_of_revision},
};
use proptest::prelude::*;

/// The channel from //Charlie to the miner //m1. The owner of that miner is //Two.
fn channel() -> Channel {
    Channel { payer: account("//Charlie"), payee: account("//m1"), netuid: 1 }
}

fn view(state: &dyn StateRead) -> ChannelView {
    ChannelView::read(state, 1, 0, channel())
}

fn pay(view: &ChannelView, last: Option<&Voucher>, price: Tao) -> Voucher {
    view.pay(&key("//Charlie"), last, price, b"question")
}

fn fill(state: &mut Overlay<'_>) {
    let transfer = Call::Transfer { to: channel().account(), amount: PRICE.saturating_mul(3) };
    call(state, 1, "//Charlie", &transfer).expect("a transfer");
}

fn collect(voucher: Voucher, limit: u64) -> Call {
    Call::CollectPayment { payer: channel().payer, netuid: 1, voucher: Box::new(voucher), limit }
}

fn close() -> Call {
    Call::CloseChannel { payee: channel().payee, netuid: 1 }
}

#[test]
fn errors() {
    use CallError::{ChannelEmpty, InvalidVoucher, NothingToCollect, NoticePeriodNotOver};
    let view = view(&dev_state());
    let good = pay(&view, None, PRICE);
    let signed_for = |view: ChannelView| collect(pay(&view, None, PRICE), u64::MAX);
    let on = |channel| signed_for(ChannelView { channel, ..view });
    let closing = |state: &mut Overlay<'_>| {
        fill(state);
        call(state, 1, "//Charlie", &close()).expect("the notice period starts");
    };
    check_errors(
        40,
        vec![
            ("an empty channel", |_| {}, "//m1", signed_for(view), NothingToCollect),
            (
                "the total equals the fee",
                fill,
                "//m1",
                collect(pay(&view, None, view.fee), u64::MAX),
                NothingToCollect,
            ),
            ("a stolen voucher", fill, "//m2", signed_for(view), NothingToCollect),
            ("a raised total", fill, "//m1", collect(Voucher { total: Tao::MAX, ..good }, 0), InvalidVoucher),
            (
                "another miner",
                fill,
                "//m1",
                on(Channel { payee: account("//m2"), ..channel() }),
                InvalidVoucher,
            ),
            ("another subnet", fill, "//m1", on(Channel { netuid: 2, ..channel() }), InvalidVoucher),
            (
                "another network",
                fill,
                "//m1",
                signed_for(ChannelView { genesis: Hash::ZERO, ..view }),
                InvalidVoucher,
            ),
            ("a stranger closes the channel", fill, "//Eve", close(), ChannelEmpty),
            ("one block early", closing, "//Charlie", close(), NoticePeriodNotOver),
        ],
    );
}

#[test]
fn a_payment_buys_alpha_for_the_miner_and_pays_its_own_fee() {
    let base = dev_state();
    let mut state = Overlay::new(&base);
    fill(&mut state);
    let collect = collect(pay(&view(&state), None, PRICE), u64::MAX);
    let events = call(&mut state, 1, "//m1", &collect).expect("collected");
    let Event::PaymentCollected { amount: PRICE, fee, alpha, .. } = events[0] else { panic!("{events:?}") };
    assert!(!alpha.is_zero() && stakes::stake(&state, 1, &account("//m1"), &account("//Two")) == alpha);
    let gain =
        |who| accounts::balance(&state, &account(who)).checked_sub(accounts::balance(&base, &account(who)));
    assert!(gain("//Bob") >= Some(fee) && gain("//Two") == Some(Tao::ZERO));
    let price = |state: &dyn StateRead| Subnet::read(state, 1, 1).expect("a subnet").alpha_price;
    assert!(price(&state) > price(&base));
    assert_eq!(call(&mut state, 2, "//m1", &collect), Err(CallError::NothingToCollect));
}

#[test]
fn a_miner_refuses_vouchers_that_it_could_not_collect() {
    let view = ChannelView { balance: PRICE.saturating_mul(2), ..view(&dev_state()) };
    let (mut seller, first) = (Seller::new(None), pay(&view, None, PRICE));
    seller.accept(&view, first, b"question").expect("paid");
    let second = pay(&view, Some(&first), PRICE);
    let table = [
        (view, first, "question", "the voucher's total is too low"),
        (view, second, "another question", "invalid voucher"),
        (view, Voucher { signature: first.signature, ..second }, "question", "invalid voucher"),
        (ChannelView { branch: 1, ..view }, second, "question", "invalid voucher"),
        (view, pay(&view, Some(&second), PRICE), "question", "the channel is underfunded"),
        (ChannelView { closes_at: Some(9), ..view }, second, "question", "the channel is closing"),
    ];
    for (view, voucher, question, reason) in table {
        let refused = seller.accept(&view, voucher, question.as_bytes());
        assert!(refused.is_err_and(|error| error.starts_with(reason)), "{reason}: {refused:?}");
    }
    assert_eq!(seller.collect(&ChannelView { branch: 1, ..view }, 0), None, "the chain was reverted");
}

#[test]
fn a_customer_adds_only_to_a_total_that_it_signed_on_this_branch() {
    let view = view(&dev_state());
    let first = pay(&view, None, PRICE);
    assert_eq!(pay(&view, Some(&Voucher { total: Tao::whole(9), ..first }), PRICE).total, PRICE);
    assert_eq!(pay(&ChannelView { branch: 1, ..view }, Some(&first), PRICE).total, PRICE);
}

#[test]
fn a_raised_price_neither_stops_a_collection_nor_makes_the_miner_buy() {
    let base = dev_state();
    for closes_at in [None, Some(40)] {
        let (mut state, mut seller) = (Overlay::new(&base), Seller::new(None));
        fill(&mut state);
        let view = view(&state);
        seller.accept(&view, pay(&view, None, PRICE), b"question").expect("paid");
        let collect = seller.collect(&ChannelView { closes_at, ..view }, 1_250_000_000).expect("a call");
        let buy = Call::AddStake { hotkey: account("//val-a"), netuid: 1, amount: Tao::whole(500) };
        call(&mut state, 1, "//Charlie", &buy).expect("bought");
        call(&mut state, 1, "//m1", &collect).expect("collected");
        let balance = |state: &dyn StateRead| accounts::balance(state, &account("//Two"));
        assert_eq!(balance(&state).checked_sub(balance(&base)), PRICE.checked_sub(view.fee));
        assert_eq!(violations(&state), []);
    }
}

#[test]
fn a_stranger_who_claims_a_swapped_hotkey_gets_none_of_its_payments() {
    let base = dev_state();
    let (mut state, hotkey) = (Overlay::new(&base), channel().payee);
    fill(&mut state);
    let swap = Call::SwapHotkey { hotkey, new_hotkey: account("//new"), netuid: None };
    call(&mut state, 10_000, "//Two", &swap).expect("swapped");
    call(&mut state, 10_000, "//Eve", &Call::TryAssociateHotkey { hotkey }).expect("claimed");
    let view = view(&state);
    call(&mut state, 10_000, "//m1", &collect(pay(&view, None, PRICE), u64::MAX)).expect("collected");
    assert_eq!(accounts::balance(&state, &account("//Eve")), accounts::balance(&base, &account("//Eve")));
    assert_eq!(Some(accounts::balance(&state, &hotkey)), PRICE.checked_sub(view.fee));
}

#[test]
fn a_longer_tempo_does_not_delay_a_collection_beyond_the_notice_period() {
    let view = ChannelView { balance: PRICE, ..view(&dev_state()) };
    let subnet = |height, tempo| Subnet { height, tempo, next_epoch: tempo, ..Subnet::default() };
    let after_dissolution = params::subnet(&dev_state(), 9).tempo.into();
    for (tempo, half_of_notice) in [(20, 20), (50_400, after_dissolution)] {
        let mut seller = Seller::new(None);
        seller.accept(&view, pay(&view, None, PRICE), b"question").expect("paid");
        assert_eq!(seller.due(&subnet(1, tempo)), []);
        assert_eq!(seller.due(&subnet(1 + half_of_notice, 50_400)), [channel().payer]);
    }
}

proptest! {
    /// One random action happens in each block. The customer can fund the channel, buy an answer, or close the channel.
    /// The miner can replay an old voucher. Governance can dissolve the subnet.
    #[test]
    fn in_any_order_the_miner_gets_what_it_sold_and_the_customer_the_rest(
        steps in prop::collection::vec(0..200_usize, 1..200),
        revision in any_revision(),
    ) {
        let (base, payer, channel, close) = (chain_of_revision(revision).state, key("//Charlie"), channel(), close());
        let (mut state, mut seller, mut sold) = (Overlay::new(&base), Seller::new(None), Vec::new());
        // At the end the customer tries to close in every block.
        for (height, step) in (1..).zip(steps.into_iter().chain([100; 45])) {
            let view = ChannelView::read(&state, height, 0, channel);
            match step {
                0..30 => fill(&mut state),
                30..100 => {
                    let voucher = view.pay(&payer, seller.offer(&view).1.as_ref(), PRICE, b"");
                    sold.extend(seller.accept(&view, voucher, b"").map(|()| voucher));
                }
                100..106 => drop(dispatch(&mut state, &block(height), &channel.payer, &close)),
                106 => drop(call(&mut state, height, "//Alice", &Call::DissolveNetwork { netuid: 1 })),
                107..120 if !sold.is_empty() => {
                    let _ = call(&mut state, height, "//m1", &collect(sold[step % sold.len()], u64::MAX));
                }
                _ => {}
            }
            let subnet = Subnet { height, tempo: 20, next_epoch: (height / 20 + 1) * 20, ..Subnet::default() };
            if !seller.due(&subnet).is_empty()
                && let Some(due) = seller.collect(&ChannelView::read(&state, height, 0, channel), 1_250_000_000)
            {
                prop_assert_eq!(call(&mut state, height, "//m1", &due).err(), None);
            }
        }
        let owed = PRICE.saturating_mul(sold.len() as u64);
        prop_assert_eq!(revenue(&state, &channel.payee, 1), owed);
        let kept = accounts::balance(&state, &channel.payer).saturating_add(view(&state).balance);
        prop_assert_eq!(kept.saturating_add(owed), accounts::balance(&base, &channel.payer));
        prop_assert!(view(&state).balance.is_zero() || !subnets::exists(&state, 1));
        prop_assert_eq!(violations(&state), []);
    }
}

#[test]
fn the_smallest_payment_the_price_limit_and_the_shortest_notice() {
    let mut chain = limits::network("");
    chain.change(fill);
    let view = view(&chain.state);

    chain.limit([500, 499], CallError::NothingToCollect, |chain, rao| {
        chain.call("//m1", &collect(pay(&view, None, view.fee.saturating_add(Tao::new(rao))), 0))
    });

    let price_after = |chain: &mut properties::Bare, limit| {
        chain.ok("//m1", collect(pay(&view, None, PRICE), limit));
        chain.subnet(1).pool.worth(Alpha::whole(1)).units()
    };
    let raised = price_after(&mut chain.clone(), u64::MAX);
    assert_eq!(chain.each([raised, raised - 1], price_after), [raised, 1_250_000_000]);

    chain.ok("//Charlie", close());
    chain.limit([21, 20], CallError::NoticePeriodNotOver, |chain, now| {
        chain.at(now).call("//Charlie", &close())
    });
}
