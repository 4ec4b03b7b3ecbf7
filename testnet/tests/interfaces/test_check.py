"""Tests the check of the Rust API on a small crate. Like that check, it needs the rustdoc of Rust 1.95."""

import os
import shutil
import subprocess
import sys
import tempfile
import unittest
from pathlib import Path

from rust_api import OPTIONS

RELEASE = """
pub struct Open { pub a: u8 }
#[non_exhaustive] pub struct Closed { pub a: u8 }
"""
HIDDEN = "#[doc(hidden)] pub fn helper() {} impl Open { #[doc(hidden)] pub fn helper() {} }"


class AfterARelease(unittest.TestCase):
    def setUp(self):
        root = tempfile.TemporaryDirectory()
        self.addCleanup(root.cleanup)
        self.folder = Path(root.name, "testnet/tests/interfaces")
        shutil.copytree(Path(__file__).parent, self.folder, ignore=shutil.ignore_patterns("released"))
        self.check(RELEASE + HIDDEN, 0, "recorded", "--record", "1.0.0")

    def check(self, source, code, says, *options):
        (self.folder / "taonet_small.rs").write_text(source)
        rustdoc = ["rustdoc", "taonet_small.rs", "--edition", "2024", *OPTIONS.split()]
        subprocess.run(rustdoc, cwd=self.folder, env={**os.environ, "RUSTC_BOOTSTRAP": "1"}, check=True)
        line = [sys.executable, "-B", "check.py", "rust", "--rustdoc", "doc", *options]
        done = subprocess.run(line, cwd=self.folder, capture_output=True, text=True, check=False)
        self.assertIn(says, done.stdout, done.stderr)
        self.assertEqual(done.returncode, code, done.stdout)
        self.printed = done.stdout

    def name_additions(self):
        """Follows the remedy of the last check."""
        lines = self.printed.partition("no release offered this:\n")[2].partition("\nKeep it private")[0]
        (self.folder / "additions.txt").write_text(lines)

    def test_a_new_literal_is_refused(self):
        for new in [
            "pub struct New { pub a: u8 }",
            "pub struct New(pub u8);",
            "pub struct New;",
            "#[doc(hidden)] pub mod inner { pub struct New(pub u8); } pub use inner::New;",
        ]:
            self.check(RELEASE + new, 1, "taonet_small::New can be written as a literal")
        self.check(RELEASE.replace("#[non_exhaustive]", ""), 1, "taonet_small::Closed can be written as a literal")

    def test_other_new_structs_are_accepted_and_hidden_items_may_go(self):
        new = """
            #[non_exhaustive] pub struct A { pub a: u8 }
            #[non_exhaustive] pub struct B;
            pub struct C { pub a: u8, b: u8 }
            pub(crate) struct D(pub u8);
            #[doc(hidden)] pub struct E(pub u8);
            #[doc(hidden)] pub mod inner { pub struct F(pub u8); }
        """
        self.check(RELEASE + new, 1, "no release offered this")
        self.name_additions()
        self.check(RELEASE + new, 0, "facts hold")

    def test_a_hidden_field_is_no_addition(self):
        self.check(RELEASE.replace("Closed {", "Closed { #[doc(hidden)] pub b: u8,"), 0, "facts hold")

    def test_a_new_item_must_be_on_the_list(self):
        for new, says in [
            ("pub fn more() {}", "taonet_small::more\n  fn()"),
            ("impl Open { pub fn more() {} }", "taonet_small::Open\n  fn more()"),
            ("pub mod more {}", "taonet_small::more\n  module"),
        ]:
            self.check(RELEASE + new, 1, f"no release offered this:\n{says}")
            self.name_additions()
            self.check(RELEASE + new, 0, "facts hold")
        self.check(RELEASE + "pub fn other() {}", 1, "taonet_small::other")

    def test_a_released_literal_may_get_a_new_name_but_no_field(self):
        renamed = RELEASE.replace("Open", "Ajar") + "#[doc(hidden)] pub use Ajar as Open;"
        self.check(renamed, 1, "facts hold")
        self.name_additions()
        self.check(renamed, 0, "facts hold")
        self.check(RELEASE.replace("Open {", "Open { pub b: u8,"), 1, "taonet_small::Open\n  {a}")


if __name__ == "__main__":
    unittest.main()
