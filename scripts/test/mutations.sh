#!/bin/sh
# Breaks one line of the consensus code at a time, in a copy of this tree, and expects a test to fail each time.
#
#   scripts/test/mutations.sh            all of them
#   scripts/test/mutations.sh lock       those whose name contains "lock"
#
# Each mutation is: name % file % the line, as a basic regular expression % what it becomes.
# A mutation that no longer finds its line is an error, not a success. Exit code 0 only if every mutation was caught.
set -eu
cd "$(dirname "$0")/../.."
here=$PWD
copy=${TMPDIR:-/tmp}/taonet-mutations
only=${1:-}
rules=consensus/tendermint/src/rules.rs
rejoin=consensus/src/replica/rejoin.rs
signing=consensus/src/replica/signing.rs
surroundings=consensus/src/replica/surroundings.rs
joining=consensus/tendermint/src/joining.rs
wal=consensus/src/replica/wal.rs

mutations() {
    cat <<LIST
no log replay after a crash%$wal%for entry in wal {%for entry in wal.into_iter().take(0) {
log without timeouts%consensus/src/replica.rs%self.append_to_wal_and_handle(WalEntry::Timeout { round, step });%self.feed(crate::tendermint::Input::Timeout { round, step });
nothing synced before it is sent%$wal%self.must_sync = true;%self.must_sync = false;
a damaged log is read%consensus/src/store.rs%WalEntry::Vote(vote) => vote.height == height .*,%WalEntry::Vote(_) => true,
wiped nodes vote at once%$wal%!self.chain.is_new() \&\& %
ignore the lock (L23)%$rules%self.locked.is_none_or(|lock| lock.value == Some(value));%true;
never lock (L38)%$rules%self.locked = Some(Lock { round: self.round, value: Some(value) });%
quorum is a bare majority%consensus/tendermint/src/authorities.rs%power \* 3 > self.total() \* 2%power * 2 > self.total()
no prevote timer (L34)%$rules%out.push(Output::Schedule { round: self.round, step: Step::Prevote });%
no precommit timer (L47)%$rules%out.push(Output::Schedule { round: self.round, step: Step::Precommit });%
no quorum inside a re-proposal%$rules%Some((valid.round, valid.polka.clone()))%Some((valid.round, Vec::new()))
drop the round check (L29)%$rules%lock.round <= valid_round || lock.value%lock.round <= valid_round || lock.round > 0 || lock.value
no round skipping (L55)%$rules%(self.upon_higher_round(out)  *// L55%(false
f + 1 becomes anyone (L55)%$rules%self.authorities.is_blocking(power)%self.authorities.is_blocking(power) || power > 0
valid not updated in precommit (L42)%$rules%self.valid = Some(ValidValue { round: self.round, value, polka: votes });%if self.valid.is_none() { self.valid = Some(ValidValue { round: self.round, value, polka: votes }); }
synced blocks are not verified%consensus/src/replica/sync.rs%if !fits || !(is_proven || is_certified()) {%if !fits {
future timestamps are prevoted%consensus/src/timing.rs%timestamp <= now.saturating_add(timing.max_drift_ms)%timestamp / 2 <= now.saturating_add(timing.max_drift_ms)
double votes go unnoticed%consensus/src/replica/agreement.rs%if !is_known \&\& self.evidence.len() < MAX_AUTHORITIES%if !is_known \&\& self.evidence.len() > MAX_AUTHORITIES
certificates give no evidence%consensus/src/replica/sync.rs%self.add_evidence(evidence);%drop(evidence);
new nodes watch like wiped ones%$rejoin%self.config.trust_empty || begins_alone%begins_alone
restored nodes wait like lost ones%consensus/src/replica/duplicate.rs%self.signing = SigningState::Outdated;%self.signing = SigningState::Lost;
lost nodes are witnesses%consensus/src/replica/recall.rs%if answer.remembers {%if true {
a wiped node votes one height early%$rejoin%reached < height);%reached <= height);
a lost quorum resumes by itself%$rejoin%if self.lacks_witnesses() {%if false {
a lost quorum ignores guests%$surroundings%self.trusts(peer) || self.searches_for_chain()%self.trusts(peer)
no abstention from reached rounds%$rejoin%.map(|answer| answer.unreached_round)%.map(|_| 1)
abstaining nodes sign%$joining%self.abstention(me) <= Some(self.round)%self.abstention(me) <= Some(u32::MAX)
abstentions count for no timer%$joining%self.has_passed(kind) \&\& self.round < \*\*below%self.has_passed(kind) \&\& **below == 0
locks are not inherited%$joining%if locked > self.locked_round() {%if false {
an inherited lock makes a witness%$signing%{ locked: Some(_), .. } => Some(SigningState::InheritedLock)%{ locked: Some(_), .. } => Some(SigningState::Voting)
a shortened log goes unnoticed%$wal%if !self.reaches_last_signed(.wal) {%if false {
every later branch is new%$signing%map_or(is_new_by_log, |last| branch > last.branch)%map_or(true, |_| is_new_by_log || branch > 0)
lost nodes mine%consensus/src/replica/control.rs%!self.may_sign_mined_blocks() || %
mining ignores a lost quorum%consensus/src/replica/control.rs% || self.has_lost_quorum()%
mined blocks are served unsynced%consensus/src/replica/sync.rs%self.must_sync |= self.has_unsynced_blocks;%
one peer makes a node drop its chain%$surroundings%if self.is_quorum(.settled) {%if !settled.is_empty() {
nodes never go back to the only copy%$surroundings%self.is_blank() \&\& is_latest_copy%false \&\& is_latest_copy
old certificates are refused%consensus/src/replica/branches.rs%present.branch > 0 \&\& began_empty%present.branch > 0 \&\& !began_empty
early proposals are held against peers%consensus/src/replica/messages.rs%Err(Misbehavior::Proposal) if is_consistent(.proposed) => {}%
LIST
}

# Copies only the files that git tracks, without build artifacts.
rm -rf "$copy/tree"
mkdir -p "$copy/tree"
git ls-files -z | xargs -0 tar cf - | tar xmf - -C "$copy/tree"
cd "$copy/tree"
export CARGO_TARGET_DIR="${CARGO_TARGET_DIR:-$copy/target}" CARGO_INCREMENTAL=1

printf '%-40s %s\n' MUTATION 'CAUGHT BY' 
missed=0
mutations > "$copy/list"
while IFS='%' read -r name file line instead; do
    case $name in *"$only"*) ;; *) continue ;; esac
    cp "$file" "$copy/original"
    sed "s%$line%$instead%" "$copy/original" > "$file"
    if cmp -s "$file" "$copy/original"; then
        printf '%-40s %s\n' "$name" 'ERROR: its line is not there any more'
        missed=$((missed + 1))
        continue
    fi
    if cargo test -p taonet-tendermint -p taonet-consensus --lib --test it -- --include-ignored > "$copy/log" 2>&1 < /dev/null; then
        printf '%-40s %s\n' "$name" 'NOTHING'
        missed=$((missed + 1))
    elif grep -q '^test result: FAILED' "$copy/log"; then
        printf '%-40s %s\n' "$name" "$(sed -n 's/^test \(.*\) \.\.\. FAILED$/\1/p' "$copy/log" | head -3 | paste -sd ' ' -)"
    else
        printf '%-40s %s\n' "$name" 'ERROR: it does not compile'
        missed=$((missed + 1))
    fi
    cp "$copy/original" "$file"
done < "$copy/list"
cd "$here"
[ "$missed" -eq 0 ] || { echo "$missed mutations were not caught" >&2; exit 1; }
