"""With SDK 11, the owner makes the validator its proxy for staking, and the validator stakes 10 TAO of the owner."""

import bittensor as bt

owner, judge = bt.Wallet("owner"), bt.Wallet("judge")
with bt.Subtensor("local") as client:
    proxy = bt.AddProxy(delegate_ss58=judge.coldkeypub.ss58_address, proxy_type="Staking")
    client.execute(proxy, owner).raise_for_failure()
    stake = bt.AddStake(netuid=120, hotkey_ss58=judge.hotkey.ss58_address, amount_tao=10)
    client.execute(stake, judge, proxy_for=owner.coldkeypub.ss58_address).raise_for_failure()
