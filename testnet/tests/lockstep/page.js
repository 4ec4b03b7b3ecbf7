// Writes the table of exceptions into the specification. With `--check`, it only fails if that would change the page.
// It also fails if the page has no link to a section with a deviation.

import { globSync, readFileSync, writeFileSync } from "node:fs";
import { dirname, join } from "node:path";
import { parseArgs } from "node:util";
import { EXCEPTIONS } from "./src/exceptions.js";
import { exitWith } from "./src/exit.js";

/** @import { Exception } from "./src/exceptions.js" */

const PAGE = "docs/spec/compared.md";
const TABLE = /(?<=<!-- exceptions -->\n).*(?=<!-- end of exceptions -->)/s;
const DEVIATION = /\*\*Deviations?:\*\*|^[\d. ]+Deviations\n/;

/** @param {Exception} exception */
function rowOf({ items, reason, isExcluded, accepts }) {
  const kind = isExcluded ? "excluded" : accepts ? "accepted" : "adjusted";
  const cells = [reason, kind, `\`${items.source}\``].map((cell) => cell.replaceAll("|", "\\|"));
  return `| ${cells.join(" | ")} |\n`;
}

/**
 * The sections of the specification that mark a deviation, as links from the page.
 * @param {string} folder
 */
function deviations(folder) {
  return globSync("*.md", { cwd: folder }).flatMap((name) => {
    const sections = readFileSync(join(folder, name), "utf8").split(/^#+ /m);
    const headings = sections
      .filter((section) => DEVIATION.test(section))
      .map((section) => section.split("\n")[0]);
    return headings.map(
      (heading) =>
        `(${name}#${heading
          .toLowerCase()
          .replaceAll(/[^\w ]/g, "")
          .replaceAll(" ", "-")})`,
    );
  });
}

await exitWith(async () => {
  const { values } = parseArgs({ options: { check: { type: "boolean" } } });
  const file = join(import.meta.dirname, "../../..", PAGE);
  const page = readFileSync(file, "utf8");
  if (!TABLE.test(page)) throw new Error(`${PAGE} has lost the comments around its table of exceptions`);
  const unlisted = deviations(dirname(file)).filter((link) => !page.includes(link));
  if (unlisted.length) throw new Error(`add ${unlisted.join(", ")} to the deviations in ${PAGE}`);

  const current = page.replace(
    TABLE,
    () => `| exception | kind | items |\n|---|---|---|\n${EXCEPTIONS.map(rowOf).join("")}`,
  );
  if (current === page) return 0;
  if (values.check) throw new Error(`${PAGE} is out of date; run node testnet/tests/lockstep/page.js`);
  writeFileSync(file, current);
  return 0;
});
