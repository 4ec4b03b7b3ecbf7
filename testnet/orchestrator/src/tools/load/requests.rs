//! Combines the transactions of several accounts into one request. The load generator shares its cores with the nodes,
//! and a request costs both sides together as much as several signature checks.
//!
//! Rules:
//! 1. Each node gets one request at a time. Submissions that arrive in the meantime share the next request, up to the
//!    node's limit of [`MAX_PER_REQUEST`] transactions.
//! 2. No submission waits for others, so an idle node gets each submission at once.
//! 3. An account gets the same refusals as if it had sent its own request.

use super::MAX_PER_REQUEST;
use taonet_api::client::Client;
use taonet_chain::Transaction;
use tokio::sync::{mpsc, oneshot};

/// For each transaction, the name of the error if it was refused.
type Refusals = Vec<Option<String>>;

/// Sends transactions to one node.
#[derive(Clone)]
pub(super) struct Submitter<T = Transaction>(mpsc::Sender<(Vec<T>, oneshot::Sender<Refusals>)>);

impl Submitter {
    pub(super) fn to(node: Client) -> Submitter {
        Submitter::new(move |request: Vec<Transaction>| {
            let node = node.clone();
            async move {
                let reply = node.submit_all(&request).await;
                let refusal = |position| match &reply {
                    Ok(reply) => reply.refused.get(&position).map(|error| error.name.clone()),
                    Err(error) => Some(error.name.clone()),
                };
                (0..).map(refusal).take(request.len()).collect()
            }
        })
    }
}

impl<T: Send + 'static> Submitter<T> {
    /// Starts the task that calls `send` for each request. The task ends when all clones of the submitter are dropped.
    fn new<F: Future<Output = Refusals> + Send>(send: impl Fn(Vec<T>) -> F + Send + 'static) -> Submitter<T> {
        // A request has room for at most this many submissions.
        let (submitter, mut queue) = mpsc::channel::<(Vec<T>, oneshot::Sender<_>)>(MAX_PER_REQUEST);

        tokio::spawn(async move {
            // `next` is a submission that has left the queue, but is in no request yet.
            let mut next = queue.recv().await;
            while let Some((mut request, account)) = next {
                // For each submission in the request: how many transactions it has, and where its refusals go.
                let mut accounts = vec![(request.len(), account)];

                // Add the submissions that are waiting already, as long as they fit.
                next = queue.try_recv().ok();
                while let Some((more, account)) =
                    next.take_if(|(more, _)| request.len() + more.len() <= MAX_PER_REQUEST)
                {
                    accounts.push((more.len(), account));
                    request.extend(more);
                    next = queue.try_recv().ok();
                }

                let mut refusals = send(request).await.into_iter();
                for (count, account) in accounts {
                    // The account has stopped if the measurement is over.
                    let _ = account.send(refusals.by_ref().take(count).collect());
                }

                if next.is_none() {
                    next = queue.recv().await;
                }
            }
        });
        Submitter(submitter)
    }

    /// Submits the transactions of one account; `None` if the runtime is shutting down.
    pub(super) async fn submit(&self, transactions: Vec<T>) -> Option<Refusals> {
        let (sender, refusals) = oneshot::channel();
        self.0.send((transactions, sender)).await.ok()?;
        refusals.await.ok()
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[tokio::test]
    async fn accounts_share_requests_and_get_their_own_refusals() {
        let refusals =
            |numbers: &[u32]| numbers.iter().map(|n| (n % 3 == 0).then(|| n.to_string())).collect();
        let (sizes, seen) = std::sync::mpsc::channel();
        let submitter = Submitter::new(move |request: Vec<u32>| {
            sizes.send(request.len()).unwrap();
            std::future::ready(refusals(&request))
        });
        let [a, b, c, d] = [0..10, 10..64, 64..65, 65..129].map(Vec::from_iter);
        let submit = |numbers: &Vec<u32>| submitter.submit(numbers.clone());
        let answers = tokio::join!(biased; submit(&a), submit(&b), submit(&c), submit(&d));
        assert_eq!(<[_; 4]>::from(answers), [a, b, c, d].map(|numbers| Some(refusals(&numbers))));
        assert_eq!(Vec::from_iter(seen.try_iter()), [64, 1, 64]);
    }
}
