// An indexer with Subsquid, which catches up and then follows new blocks. `test_javascript.py` runs this file.
import assert from "node:assert/strict";
import { execFile } from "node:child_process";
import { promisify } from "node:util";
import { SubstrateBatchProcessor } from "@subsquid/substrate-processor";

const taonet = (line) => promisify(execFile)("taonet", line.split(" "));
const transfer = (tao) => taonet(`tx transfer -k sdk://Alice --to sdk://Bob --amount ${tao}`);

// Like Subsquid's database for Postgres, this one takes blocks that are not final yet.
let followed = 0;
const database = {
  supportsHotBlocks: true,
  connect: async () => ({ height: -1, hash: "0x", top: [] }),
  transact: (_, handle) => handle(),
  async transactHot({ newBlocks }, handle) {
    for (const block of newBlocks) await handle(undefined, block);
    followed += 1;
  },
};

let sent = 1;
await transfer(sent);

const amounts = [];
const caughtUp = new Promise((resolve) => {
  new SubstrateBatchProcessor()
    .setRpcEndpoint(process.env.NODE_URL)
    .addEvent({ name: ["Balances.Transfer"], extrinsic: true, call: true })
    .setFields({ block: { timestamp: true }, extrinsic: { hash: true, fee: true, success: true } })
    .run(database, async ({ blocks }) => {
      for (const event of blocks.flatMap((block) => block.events)) {
        assert.ok(event.extrinsic.success && event.extrinsic.fee > 0n);
        amounts.push(Number(event.args.amount) / 1e9);
        resolve();
      }
    });
});
await caughtUp;

// A busy indexer may skip a head, and then reads that block with the next one.
while (followed < 3 || amounts.length < 4) {
  sent += 1;
  assert.ok(sent < 500, "the indexer does not follow the chain");
  await transfer(sent);
}
const expected = amounts.map((_, index) => index + 1);
assert.deepEqual(amounts, expected);
process.exit(0);
