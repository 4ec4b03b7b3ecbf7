//! `taonet top`: the live page in a terminal.
//!
//! Rules:
//! 1. Separate threads read the keyboard, poll the nodes and run commands. A hanging node therefore never blocks
//!    keyboard input.
//! 2. Some keys trigger a command that is destructive or needs a value. Such a key only writes its command into the
//!    prompt, and the user confirms with Enter.
//! 3. Without a terminal, or with `--json`, `taonet top` prints the current state once and exits.
//!
//! `interact` is the main loop: it receives each `Update`, applies it to the `View` (in `frame.rs`), and redraws.
//! `poll` reads the network through `Live` (in `read.rs`). The polling thread keeps the history in an `Overview` of its
//! own, and sends copies of it. `press` handles a key. A command line that it returns is run by `commands::run`, which
//! refuses any line that matches none of its patterns. `HELP` in `frame.rs` lists the keys for the user.

use super::{
    commands,
    frame::{HELP, Overview, Pager, Position, StoryProgress, TABS, View},
    read::{Live, MAX_BLOCKS},
};
use crate::cli::output::{CliError, CommandResult, Output, Signals, block_on, system};
use clap::Args;
use std::{
    io::{self, IsTerminal, Write},
    process::ExitCode,
    sync::{
        Arc,
        mpsc::{Receiver, RecvTimeoutError, SyncSender, channel, sync_channel},
    },
    thread,
    time::Duration,
};
use taonet_api::ApiError;
use taonet_chain::Code;
use taonet_node::cli::Global;
use taonet_orchestrator::base::screen::{WIDTH, wrapping::stdout_width};
use termion::{
    cursor::HideCursor, event::Key, input::TermRead, raw::IntoRawMode, screen::IntoAlternateScreen,
};

const POLL_INTERVAL: Duration = Duration::from_millis(500);

// How much history is kept for the screen.
const KEPT_EPOCHS: usize = 12;
const KEPT_PRICES: usize = 60;
const KEPT_MARKS: usize = 100;

#[derive(Debug, Args)]
pub(crate) struct Top {
    /// The subnet to show first [default: the one with the lowest number]
    #[arg(long, short = 'u')]
    netuid: Option<u16>,
}

/// A message from another thread to the one that draws the screen.
enum Update {
    Key(Key),
    Polled(Box<Overview>),
    /// A command, and what it printed.
    Printed(String, String),
    End,
}

/// An action that a key press triggers. Keys that only change the view have no action.
#[derive(Debug, PartialEq, Eq)]
enum KeyAction {
    /// Run this `taonet` command line.
    Run(String),
    /// Switch to this subnet.
    Show(u16),
    Quit,
}

impl Top {
    pub(crate) fn run(self, global: &Global) -> CommandResult {
        if self.netuid == Some(0) {
            return Err(CliError::new(
                "the root subnet has no epochs to show",
                "See its validators with `taonet subnets show -u 0`.",
            ));
        }

        let live = Live::open(global)?;
        let mut view = View::default();
        view.overview.netuid = self.netuid.unwrap_or_default();

        let mut screen = Output::from(global).screen();
        screen.status(" Loading …");
        let first = poll(&live, &mut view.overview);
        screen.end_status();
        first?;

        // `poll` falls back to the first subnet if the wanted one does not exist.
        if let Some(netuid) = self.netuid
            && netuid != view.overview.netuid
        {
            return Err(CliError::new(
                format!("there is no subnet {netuid}"),
                "`taonet subnets list` shows all subnets.",
            ));
        }

        if global.json || !io::stdin().is_terminal() || !io::stdout().is_terminal() {
            view.width = stdout_width().unwrap_or(WIDTH);
            Output::from(global).result(&view.overview, || view.text());
        } else {
            interact(&Arc::new(live), view).map_err(|error| system("cannot use the terminal", &error))?;
        }
        Ok(ExitCode::SUCCESS)
    }
}

/// Adds new blocks and epochs to `overview`, and drops old or reverted entries.
fn poll(live: &Live, overview: &mut Overview) -> Result<(), ApiError> {
    let before = std::mem::replace(&mut overview.network, live.network());
    let Some(subnet) = overview.subnet().or(overview.network.subnets.first()).cloned() else { return Ok(()) };
    let netuid = subnet.netuid;
    let height = overview.network.height;

    // Start a new history if the old one cannot be continued: after a jump, on another subnet, or after a revert.
    let is_far = height.abs_diff(before.height) > MAX_BLOCKS;
    if is_far || netuid != overview.netuid || before.branch != overview.network.branch {
        *overview = Overview { netuid, network: overview.network.clone(), ..Overview::default() };
    }
    if is_far && before.height > 0 {
        // The height has jumped, so `taonet dev warp` is probably running. Reading blocks now would slow that command
        // down.
        return Ok(());
    }

    let from =
        overview.prices.last().map_or(0, |(block, _)| *block).max(height.saturating_sub(MAX_BLOCKS)) + 1;
    if from <= height {
        let new = live.blocks(netuid, from, height)?;
        append(&mut overview.prices, new.prices, KEPT_PRICES);
        append(&mut overview.marks, new.marks, KEPT_MARKS);
    }

    // Follow the epochs backwards, until a known one or one that the node no longer has.
    let mut block = subnet.last_epoch;
    let mut new = Vec::new();
    while block > overview.epochs.last().map_or(0, |epoch| epoch.block) && new.len() < KEPT_EPOCHS {
        let found = match live.epoch(netuid, block) {
            Err(error) if error.code == Code::NotFound => break,
            found => found?,
        };
        overview.validator_hotkeys.insert(block, found.validators);
        new.insert(0, found.epoch);
        block = new[0].previous;
    }

    append(&mut overview.epochs, new, KEPT_EPOCHS);
    overview.validator_hotkeys.retain(|block, _| overview.epochs.iter().any(|epoch| epoch.block == *block));
    Ok(())
}

fn append<T>(list: &mut Vec<T>, new: Vec<T>, kept: usize) {
    list.extend(new);
    list.drain(..list.len().saturating_sub(kept));
}

/// Sends a new overview after every poll, until the screen is closed. `chosen` receives the subnets that the user
/// switches to.
fn keep_polling(live: &Live, mut overview: Overview, chosen: &Receiver<u16>, messages: &SyncSender<Update>) {
    while messages.send(Update::Polled(Box::new(overview.clone()))).is_ok() {
        match chosen.recv_timeout(POLL_INTERVAL) {
            Ok(netuid) => {
                overview =
                    Overview { netuid: chosen.try_iter().last().unwrap_or(netuid), ..Overview::default() }
            }
            Err(RecvTimeoutError::Timeout) => {}
            Err(RecvTimeoutError::Disconnected) => return,
        }

        if let Err(error) = poll(live, &mut overview) {
            overview.network.problem = Some(error.sentence);
        }
    }
}

/// Takes over the terminal, and redraws the screen after each update until the user quits.
fn interact(live: &Arc<Live>, mut view: View) -> io::Result<()> {
    let (sender, messages) = sync_channel(16);
    let (choose, chosen) = channel();
    let mut terminal =
        HideCursor::from(taonet_support::streams::stdout().into_raw_mode()?.into_alternate_screen()?);

    // The keyboard, the signals and the polling each have a thread.
    let keys = sender.clone();
    thread::spawn(move || {
        for key in io::stdin().keys().map_while(Result::ok) {
            if keys.send(Update::Key(key)).is_err() {
                return;
            }
        }
        let _ = keys.send(Update::End);
    });

    let signals = sender.clone();
    thread::spawn(move || {
        if block_on(async { Ok(Signals::listen()?.next().await) }).is_ok() {
            let _ = signals.send(Update::End);
        }
    });

    let polls = sender.clone();
    let polled = Arc::clone(live);
    let overview = view.overview.clone();
    thread::spawn(move || keep_polling(&polled, overview, &chosen, &polls));

    let has_colors = taonet_support::logging::wants_color();
    let mut running = Vec::new();
    for message in messages {
        match message {
            Update::End => break,
            Update::Polled(overview) => view.update(*overview),
            Update::Printed(command, text) => {
                running.retain(|other| *other != command);
                view.show_result(&command, &text);
            }
            Update::Key(key) => match press(&mut view, key) {
                Some(KeyAction::Quit) => break,
                Some(KeyAction::Show(netuid)) => drop(choose.send(netuid)),
                // Holding a key down repeats the key press, so ignore a command that is already running.
                Some(KeyAction::Run(command)) if !running.contains(&command) => {
                    if !commands::only_reads(&command) {
                        view.go_live();
                    }
                    view.show_result(&command, "…");
                    running.push(command.clone());

                    let live = Arc::clone(live);
                    let sender = sender.clone();
                    thread::spawn(move || {
                        let text = commands::run(&live, &command)
                            .map_or_else(|error| error.sentence, |done| done.text);
                        sender.send(Update::Printed(command, text))
                    });
                }
                _ => {}
            },
        }

        let (width, height) = termion::terminal_size().ok().filter(|size| size.0 > 0).unwrap_or((80, 24));
        view.width = width.into();
        view.height = height.into();
        terminal.write_all(view.screen(has_colors).as_bytes())?;
        terminal.flush()?;
    }

    Ok(())
}

/// Handles a key press. The story gets the keys first, then the prompt, then the pager, and then the tab.
fn press(view: &mut View, key: Key) -> Option<KeyAction> {
    if let Some(StoryProgress { step, answer }) = &mut view.story_progress
        && key != Key::Ctrl('c')
    {
        match (key, *step) {
            (Key::Char('\n') | Key::Right, step) => view.show_step(step + 1),
            (Key::Left, step) => view.show_step(step.saturating_sub(1)),
            (Key::Char(letter @ 'a'..='c'), _) => *answer = Some(letter as usize - 'a' as usize),
            (Key::Esc | Key::Char('q' | 'l'), _) => view.go_live(),
            _ => {}
        }
        return None;
    }

    match (key, &mut view.prompt) {
        (Key::Ctrl('c'), _) => return Some(KeyAction::Quit),
        (Key::Char('\n'), Some(_)) => {
            return view.prompt.take().map(|line| KeyAction::Run(line.trim().to_owned()));
        }
        (Key::Char(letter), Some(line)) => line.push(letter),
        (Key::Backspace, Some(line)) => drop(line.pop()),
        (Key::Esc, Some(_)) => view.prompt = None,
        (Key::Up, _) => view.scroll(0, -1),
        (Key::Down, _) => view.scroll(0, 1),
        (Key::PageUp, _) => view.scroll(0, -10),
        (Key::PageDown, _) => view.scroll(0, 10),
        (Key::Left, _) => view.scroll(-1, 0),
        (Key::Right, _) => view.scroll(1, 0),
        // Any other key closes the pager.
        _ if view.pager.is_some() => view.pager = None,
        (Key::Char('q'), _) => return Some(KeyAction::Quit),
        (Key::Char('?'), _) => view.pager = Some(Pager::new(HELP.to_owned())),
        (Key::Char('i'), _) => view.show_step(0),
        (Key::Char(','), _) => view.move_epoch(-1),
        (Key::Char('.'), _) => view.move_epoch(1),
        (Key::Char('l'), _) => view.go_live(),
        (Key::Char('\t'), _) => {
            view.tab = (view.tab + 1) % TABS.len();
            view.cursor = Position::default();
        }
        (Key::Char(digit @ '1'..='8'), _) => {
            view.tab = digit as usize - '1' as usize;
            view.cursor = Position::default();
        }
        (Key::Char(letter @ ('[' | ']')), _) => {
            let subnets = &view.overview.network.subnets;
            let shown = subnets.iter().position(|subnet| subnet.netuid == view.overview.netuid)?;
            let step = if letter == ']' { 1 } else { subnets.len() - 1 };
            return Some(KeyAction::Show(subnets[(shown + step) % subnets.len()].netuid));
        }
        (Key::Char(letter), _) => {
            let command =
                if letter == '\n' { view.chosen_command()? } else { command(&view.overview, letter)? };

            // Harmless commands run at once: those that only read, and those of Space, n, e, c and h. The others go
            // into the prompt first.
            if " nech".contains(letter) || commands::only_reads(&command) {
                return Some(KeyAction::Run(command));
            }
            view.prompt = Some(command);
        }
        _ => {}
    }

    None
}

/// The command line behind a key, without the leading `taonet`.
fn command(overview: &Overview, key: char) -> Option<String> {
    let Overview { network, netuid, .. } = overview;
    Some(match key {
        'x' => overview.explain_command("epoch", &[])?,
        'g' => "guard show ".to_owned(),
        'w' => format!("explain scores --netuid {netuid}"),
        _ if network.remote => return None,
        ' ' if network.production == "interval" => "dev blocks manual".to_owned(),
        ' ' => "dev blocks interval".to_owned(),
        'n' => "dev mine 1".to_owned(),
        'e' => format!("dev warp --epochs 1 -u {netuid}"),
        'c' => {
            let mut names = (1..).map(|number| format!("c{number}"));
            format!("dev checkpoint {}", names.find(|name| !network.checkpoints.contains(name))?)
        }
        'b' => format!("dev revert {}", network.checkpoints.last().map_or("", String::as_str)),
        'p' => {
            let half = network.nodes.iter().take(network.nodes.len() / 2).map(|node| node.name.as_str());
            format!("net partition {}", half.collect::<Vec<_>>().join(","))
        }
        'h' => "net heal".to_owned(),
        's' => format!("dev set-param {netuid} kappa 60%"),
        't' | 'T' => {
            let verb = if key == 't' { "add" } else { "remove" };
            let first = *overview.validators().first()?;
            let hotkey = overview.key_of(first);
            let trader = &network.trader;
            let order = format!("-H {hotkey} -u {netuid} --amount 100");
            match network.production {
                "manual" => format!("dev impersonate {trader} -- {verb}-stake {order}"),
                _ => format!("stake {verb} -k {trader} {order}"),
            }
        }
        _ => return None,
    })
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::page::{frame::tests::view, read::Proposal};
    use taonet_simulator::scenario::{self, bundled, start};

    fn keys(view: &mut View, text: &str) -> Vec<KeyAction> {
        let key = |letter| match letter {
            '↓' => Key::Down,
            '→' => Key::Right,
            '⎋' => Key::Esc,
            letter => Key::Char(letter),
        };
        text.chars().filter_map(|letter| press(view, key(letter))).collect()
    }

    #[test]
    fn keys_explain_what_is_chosen_and_ask_before_they_destroy() {
        let mut view = view();
        view.overview.network.proposals = vec![Proposal { number: 7, ..Proposal::default() }];
        view.overview.epochs[0].paid = vec![("Owner", 1.0, "owner")];
        for (pressed, command) in [
            ("↓\n", "explain neuron 254 --netuid 1 --block 20"),
            ("2→→\n", "explain weight 0 3 --netuid 1 --block 20"),
            ("3\n", "explain bond 0 1 --netuid 1 --block 20"),
            ("4\n", "explain payment owner --netuid 1 --block 20"),
            ("8\n", "governance list"),
            ("↓\n", "safe-mode show"),
            ("↓\n", "governance show 7"),
            ("g//Bob\n", "guard show //Bob"),
            ("6\n⎋n", "dev mine 1"),
            ("↓↓\n\n", "net kill n0"),
            ("bq1\n", "dev revert q1"),
        ] {
            assert_eq!(keys(&mut view, pressed), [KeyAction::Run(command.to_owned())]);
        }
        (view.overview.network.subnets[0].last_epoch, view.overview.network.height) = (20, 27);
        view.overview.epochs[0].neurons[255].hotkey = "5Key".into();
        assert_eq!(
            keys(&mut view, "1\n"),
            [KeyAction::Run("explain neuron 5Key --netuid 1 --block 27".into())]
        );
        assert_eq!(keys(&mut view, "?qq"), [KeyAction::Quit]);
    }

    #[test]
    fn a_past_epoch_and_its_story_stay_while_new_epochs_come() {
        let checked = scenario::read(bundled("clipping").expect("a bundled scenario")).expect("a valid file");
        let mut backend = start(&checked).expect("the backend starts");
        let recording =
            scenario::run(&checked, &mut *backend, &mut |_| ()).expect("the scenario runs").recording;
        let mut view = view();
        let newer = view.overview.clone();
        view.overview.epochs.clone_from(&recording.subnets[&1].epochs);
        let validators = &recording.validators(|_| None)[&1];
        view.overview.validator_hotkeys =
            view.overview.epochs.iter().map(|epoch| (epoch.block, validators.clone())).collect();
        for (pressed, texts) in [
            (",,,,,,,,,,,,", ["epoch 1, not live", "[1:Neurons]"]),
            (".i", ["In epoch 2,", "[2:Weights]"]),
            ("\n", ["2 of 5", "VOTE"]),
            ("\n", ["friend gave 1.0000 to crony", "1.00>0.00"]),
            ("\n", ["4 of 5", "MINED"]),
            ("\na", ["✘ Stake gives", "Owner"]),
            ("b", ["✔ Yes", "5 of 5"]),
            ("⎋", ["epoch 0, no next", "q quit"]),
        ] {
            assert_eq!(keys(&mut view, pressed), []);
            view.update(newer.clone());
            let screen = view.screen(false);
            assert!(texts.iter().all(|text| screen.contains(text)), "{texts:?}: {screen:?}");
        }
    }
}
