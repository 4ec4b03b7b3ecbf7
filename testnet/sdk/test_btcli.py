"""What subnet owners, miners and holders do with btcli."""


def test_the_commands_of_the_page(localnet):
    shown = localnet.run_page("bring-your-subnet.md")
    # btcli ends with exit code 0 also when a transaction fails.
    assert "❌" not in shown, shown
    owner, bob = localnet.taonet("query metagraph 2")["neurons"]
    assert owner["coldkey"] != bob["coldkey"] and bob["stake"] > 0
