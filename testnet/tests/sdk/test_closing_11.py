"""A client of SDK 11 can be closed while the answer to a cancelled request arrives, as after an error in btcli."""

# The answer takes several turns of the event loop to reach the SDK. The program closes a client in each of them.
CLOSES_AT_EACH_TURN = """
import asyncio, os, select, sys
from bittensor.client import Client

async def close_after(turns):
    client = await Client(sys.argv[1]).connect()
    session = client._substrate.raw._session
    request = asyncio.create_task(session.request("system_name"))
    await asyncio.sleep(0)
    select.select([session._ws.transport.get_extra_info("socket")], [], [])
    request.cancel()
    for _ in range(turns):
        await asyncio.sleep(0)

    closed, _ = await asyncio.wait([asyncio.create_task(client.close())], timeout=60)
    if not closed:
        print(f"the client hangs if it is closed after {turns} turns", flush=True)
        os._exit(1)

    # It can be opened again.
    async with client:
        print(await client.block())

for turns in range(8):
    asyncio.run(close_after(turns))
"""


def test_a_client_closes_while_an_answer_arrives(localnet):
    height = localnet.taonet("query block")["height"]
    printed = localnet.run("taonet", "run", "--", "python", "-c", CLOSES_AT_EACH_TURN, localnet.url)
    assert printed.split() == [str(height)] * 8
