// The command `lockstep`, which makes one run.

import { exitWith } from "./exit.js";
import { USAGE, parse } from "./options.js";
import { asText, summarize } from "./report.js";
import { run } from "./run.js";
import { Node } from "./taonet/node.js";

await exitWith(async () => {
  const options = parse(process.argv.slice(2));
  if (options.help) {
    console.log(USAGE);
    return 0;
  }

  using node = new Node(options.taonet);
  const stop = new AbortController();
  for (const signal of ["SIGINT", "SIGTERM"]) process.on(signal, () => stop.abort());
  const result = await run(node, options, stop.signal);
  const summary = summarize(result);
  console.log(options.json ? JSON.stringify(summary) : asText(summary));
  if (stop.signal.aborted) return 2;
  if (summary.differing) return 1;

  result.recording?.write(options.record);
  return 0;
});
