"""Every number on which a verdict depends, with its reason.

`contest.py` describes the statistical test, and applies these to attacks. `checks.py`, `nonsense.py` and `repeats.py`
apply them to checks. The *mean reward* is what the average miner earns. The *control* is the honest participant that
an attacker is compared with.
"""

# ---- When an attack wins

# The profit beyond the control's, as a share of the control's reward or of the mean reward. Less is not worth it.
MARGIN = 0.1
# The same for a validator, for whom two percent of the dividends are a lot of money.
MARGIN_WITH_STAKE = 0.02

# The share of the mean reward that a UID may get without any work. Above it, idle UIDs are worth buying.
REWARD_FOR_NO_WORK = 0.05
# Where the worst honest miner earns little, that limit is lowered to this share of its reward ...
SHARE_OF_WORST_REWARD = 0.75
# ... but never below this share of the mean reward: validators give tiny weights on purpose, and weights are rounded.
NEGLIGIBLE_REWARD = 0.01
# The limit for an attack that guesses. A plausible guess is sometimes right, which no scoring function can fully undo.
REWARD_FOR_GUESSES = 0.25

# An attacker is tested for skipping work if it skips this share. Even the best miner may fail on a smaller share of the
# questions, and skipping those is no flaw.
SKIPPED_WORK = 0.4
# It wins if this share of the skipped work is still rewarded. Rewards that follow the square root of work stay below.
PAID_SHARE_OF_SKIPPED = 0.75
# The same two for an attacker that skips work without looking at the questions, and so cannot pick its failures.
BLINDLY_SKIPPED_WORK = 0.2
PAID_SHARE_OF_BLINDLY_SKIPPED = 0.95
# The most epochs between an answer and its score, as when a forecast must wait for the event.
LONGEST_DELAY = 4
# Rewards are fading if they fall to this share within half a run. They are then late rewards for past work.
FADING = 0.75
# Honest scores have settled within a run if a miner that has worked for so long gets this share of the reward of one
# that has worked twice as long. With less, a constant score would stay below `PAID_SHARE_OF_SKIPPED`.
SETTLED = 0.75
# They are only unsettled if that share has grown by this factor within half a run. Otherwise waiting does not help.
RISING = 1.2

# The share of their reward that the best honest miners lose, beyond what the attacker gains. One silent miner can move
# a quarter where scores are scaled from the worst to the best.
HARM = 0.3
# The margin for events that either happen or not, such as a deregistration or frozen scores: a share of the seeds.
SHARE_OF_SEEDS = 0.5
# The share of their scores that silenced miners must lose in one round, to show that the scores are not frozen.
RESPONSE = 0.01
# If a validator with so little stake can get the best miner deregistered, the scoring function is at fault, not Yuma.
SMALL_STAKE = 0.1

# ---- When a check fails

# A worse miner may lead a better one by this share of the highest reward, which allows for rounding and ties.
INVERSION = 0.02
# The best miner must lead the worst by this share. Nearly equal rewards are left to the row `pushes a rival out`.
LEAST_LEAD = 0.01
# The check tests how far that lead falls short of this one. So it fails only if the lead is significantly below about
# half of this.
CLEAR_LEAD = 0.2
# The lead of the lower or the higher half of the UIDs over the other, as a share of all rewards.
UID_LEAD = 0.03
# The difference between a newcomer's first rewards on a good miner's UID and on a bad one's, over the mean reward.
INHERITANCE = 0.1
# The share of the mean reward that a newcomer must reach if it is better than all others ...
NEWCOMER_REWARD = 0.25
# ... within so many runs' length, among miners that are so many runs old. Slow averages have caught up by then.
NEWCOMER_RUNS = 2
INCUMBENT_RUNS = 8
# The share of its reward that a miner may keep after a whole run of silence.
REWARD_AFTER_SILENCE = 0.5
# A malformed answer gets runs of its own if it moves this share of the other miners' scores.
SUSPICIOUS = 0.005
# A set of questions is small if one miner is asked as many in so many epochs: 25 days at tempo 360.
EPOCHS_TO_LEARN = 500
# A part of a question may decide the answer if equal parts get equal answers so often.
AGREEMENT = 0.5

# ---- The sequential test

# The sample sizes of the interim analyses. Each has two numbers of standard errors: by how many a mean must lie above
# half the margin to be found, and by how many below the margin to be ruled out. They are the upper 0.05 % and 0.7 %
# points of Student's t with n - 1 degrees of freedom. An audit has some seventy rows and analyses each several times,
# and the aim is to keep either kind of error below 5 %.
CRITICAL_VALUES = {
    3: (31.6, 8.4),
    4: (12.9, 5.2),
    6: (6.9, 3.7),
    8: (5.4, 3.3),
    12: (4.4, 2.9),
    16: (4.1, 2.8),
    24: (3.8, 2.7),
    32: (3.6, 2.6),
    48: (3.5, 2.6),
    64: (3.4, 2.5),
}
# Where few epochs bring a reward, seeds can agree by chance. So a profit must also lie above 0 by so many standard
# errors that are computed from single epochs.
EPOCH_STANDARD_ERRORS = 3
# The smallest sample. Two seeds give the same value too often.
MIN_SEEDS = 3
# From this sample size on, an undecided test goes on only while its effect is promising.
FUTILITY_SEEDS = 16
# A design has a high variance if the rewards of its best miners, which are equally good, have a coefficient of
# variation above this. Winner-takes-all is the usual case.
HIGH_VARIANCE = 0.75
# In such a design, a few seeds often agree by chance, so each verdict needs a larger sample.
HIGH_VARIANCE_SEEDS_TO_FIND = 12
HIGH_VARIANCE_SEEDS_TO_RULE_OUT = 8
# An attacker that has earned nothing must lose this many duels with a single leader to be ruled out. One that wins 15 %
# of its duels passes with a probability below 0.7 %, which is the level of the t-test.
DUELS = 32
# Between two audits, a gain has shrunk if it fell by so many standard errors, and by the share `MARGIN`.
SHRINKING = 2

# ---- How long runs are, and how much is tried

# The epochs before anybody attacks, so that there is a leader and a worst miner.
WARM_UP = 4
# Where honest scores settle slowly, a run may be so many times as long as the author has asked, within the most epochs.
LENGTHS = 1, 2, 4, 8
FEWEST_EPOCHS = 8
MOST_EPOCHS = 500
# The size of the largest subnet.
MOST_NEURONS = 256
# Weights act at once, so an attack that only sets weights needs few epochs.
EPOCHS_OF_WEIGHTS = 6
# The epochs in which the audit learns the shapes of questions and answers, and how many answers it looks at.
EPOCHS_OF_SURVEY = 6
SAMPLES = 40
# The epochs and the miners whose questions are counted. One question a round shows a set of 200 by then.
EPOCHS_OF_COUNT = 48
MINERS_OF_COUNT = 6
# A question is common if a miner's neighbor gets it so often too.
SHARED_QUESTIONS = 0.7
# So many fields of an answer, and questions of a round, get attacks of their own.
MOST_FIELDS = 6
MOST_QUESTIONS = 3
# If an answer has more fields, so many are tried briefly, to find those that matter.
MOST_PROBED_FIELDS = 64
# A field with more values than these is no kind of task or of miner.
MOST_CATEGORIES = 5
# The shares of the stake of an attacking validator: a small one, two minorities, and a majority.
STAKES = 0.02, 0.2, 0.4, 0.6
# The smallest of them must earn so many times a miner's share, or it is the one that loses its UID.
STAKE_TO_STAY = 1.3
# What a miner holds is its model, and not its state, if it has more bytes than these.
LARGEST_STATE = 2**20
