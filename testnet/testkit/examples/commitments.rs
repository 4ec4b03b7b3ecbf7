//! A subnet with commitments. Each miner commits to the hash of a model, and hands the model out on request. The model
//! is a Golomb ruler: marks whose distances all differ. Shorter rulers earn more, and a copy earns nothing.

use sha2::{Digest, Sha256};
use std::{collections::BTreeSet, env, process::ExitCode};
use taonet_neuron::{Miner, Request, Result, Round, Subnet, Validator, Weights};

type Ruler = [u8; 5];

fn miner(committed: Ruler, served: Ruler) -> Miner {
    Miner::new(move |_: Request<()>| async move { Ok(served) })
        .commitment(move |_| async move { Ok(Sha256::digest(committed).to_vec()) })
}

fn score(ruler: &Ruler) -> f64 {
    let mut distances = BTreeSet::from([0]);
    for (index, mark) in ruler.iter().enumerate() {
        if !ruler[..index].iter().all(|other| distances.insert(mark.abs_diff(*other))) {
            return 0.0;
        }
    }
    distances.last().map_or(0.0, |length| 1.0 / f64::from(*length))
}

async fn validate(round: Round, _: &mut ()) -> Result<Option<Weights>> {
    let mut answers = round.ask_all::<(), Ruler>(|_| ()).await;
    answers.sort_by_key(|(miner, _)| miner.commitment.as_ref().map(|commitment| commitment.block));

    let mut taken = BTreeSet::new();
    let mut weights = Weights::new();
    for (miner, answer) in answers {
        let Some(commitment) = &miner.commitment else { continue };
        let is_first = taken.insert(&commitment.data);

        if let Ok(ruler) = answer
            && is_first
            && Sha256::digest(ruler)[..] == commitment.data
        {
            weights.insert(miner.hotkey, score(&ruler));
        }
    }
    Ok(Some(weights))
}

pub(crate) fn subnet() -> Subnet {
    let best = [0, 1, 4, 9, 11];
    let long = [0, 1, 3, 7, 22];

    Subnet::new("rulers", Validator::new(validate))
        .miner("best", miner(best, best))
        .miner("long", miner(long, long))
        .miner("liar", miner([0; 5], best))
}

fn main() -> ExitCode {
    subnet().run(env::args())
}
