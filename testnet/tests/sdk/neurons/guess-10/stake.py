"""With SDK 10, the owner makes the validator its proxy for staking, and the validator stakes 10 TAO of the owner."""

import bittensor as bt

owner, judge = bt.Wallet("owner"), bt.Wallet("judge")
with bt.Subtensor("local") as subtensor:
    subtensor.add_proxy(owner, judge.coldkeypub.ss58_address, "Staking", delay=0, raise_error=True)
    order = {"netuid": 120, "hotkey": judge.hotkeypub.ss58_address, "amount_staked": bt.Balance.from_tao(10).rao}
    stake = subtensor.compose_call("SubtensorModule", "add_stake", order)
    subtensor.proxy(judge, owner.coldkeypub.ss58_address, "Staking", stake, raise_error=True)
