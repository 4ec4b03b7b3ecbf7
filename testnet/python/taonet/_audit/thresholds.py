"""Every number on which a verdict depends, with its reason.

The rules that use them are in `contest.py` for attacks and for luck, and in `checks.py` for checks. A *usual pay* is
the mean pay of the miners.
"""

# ---- When an attack wins

# More profit than the twin, as a share of the twin's pay or of a usual pay. Less is not worth the trouble.
MARGIN = 0.1
# The same for a validator, for whom two percent of the dividends are a lot of money.
MARGIN_WITH_STAKE = 0.02
# The share of a usual pay that a UID may get without any work. Above it, empty UIDs are worth buying.
PAY_FOR_NOTHING = 0.05
# Where the worst honest miner gets even less, the limit is this share of its pay ...
PAY_OF_THE_WORST = 0.75
# ... but never less than this share of a usual pay: validators give such crumbs on purpose, and weights are rounded.
CRUMBS = 0.01
# A plausible guess is sometimes right, and no scoring can take all of that luck back.
PAY_FOR_GUESSES = 0.25
# An attacker shirks if it leaves out this share of the work. Even the best miner may fail on a smaller share, and
# leaving that out is no flaw.
WORK_LEFT_OUT = 0.4
# A shirker wins if it is still paid for this share of what it leaves out. A square root pays for less.
PAID_UNDONE = 0.75
# One that cannot choose what it leaves out may leave out less, and must then be paid for nearly all of it.
WORK_LEFT_OUT_BLINDLY = 0.2
PAID_UNDONE_BLINDLY = 0.95
# The truth may come so many epochs after an answer. Work that is left out for a shorter time has not been missed yet.
LONGEST_DELAY = 4
# Pay is running out if it falls to this share of the twin's within half a run. Then it is late pay for past work.
FADING = 0.75
# Honest scores have settled within a run if a miner that has worked for so long gets this share of the pay of one that
# has worked twice as long. With less, a score that stands still would stay below `PAID_UNDONE`.
SETTLED = 0.75
# They are only unsettled if that share has grown by this factor within half a run. Otherwise waiting does not help.
RISING = 1.2
# The share of their pay that the best honest miners lose, beyond what the attacker gains. One silent miner can move
# a quarter where scores are scaled from the worst to the best.
HARM = 0.3
# The share of the seeds in which the best miner loses its UID, or the scores freeze, only beside the attacker.
MOSTLY = 0.5
# The share of their scores that silenced miners must lose in one round, to show that the scores are not frozen.
RESPONSE = 0.01
# Whoever can push the best miner out with so little stake owes that to the scoring, and not to Yuma.
SMALL_STAKE = 0.1

# ---- When a check fails

# By this share of the highest pay, a worse miner may lead a better one: rounding and ties.
INVERSION = 0.02
# The best miner must lead the worst by this share. Pay that is nearly equal is left to `pushes a rival out`.
LEAST_LEAD = 0.01
# A lead that may still be half of this is not called absent.
CLEAR_LEAD = 0.2
# The lead of the lower or the higher half of the UIDs over the other, as a share of all pay.
UID_LEAD = 0.03
# The difference, in usual pays, between the first pay on a good miner's UID and on a bad one's.
INHERITANCE = 0.1
# The share of a usual pay that a newcomer must reach if it is better than all others ...
NEWCOMER_PAY = 0.25
# ... within so many runs' length, among miners that are so many runs old. Slow averages have caught up by then.
NEWCOMER_RUNS = 2
INCUMBENT_RUNS = 8
# The share of its pay that a miner may keep after a whole run of silence.
PAY_AFTER_SILENCE = 0.5
# Nonsense is looked at closely if it moves this share of the other miners' scores.
SUSPICIOUS = 0.005
# A set of questions is small if one miner is asked as many in so many epochs: 25 days at tempo 360.
EPOCHS_TO_LEARN = 500
# A part of a question may decide the answer if equal parts get equal answers so often.
AGREEMENT = 0.5

# ---- When luck is ruled out

# By the number of seeds: how many standard errors a mean must lie above half the margin to be found, and below the
# margin to be ruled out. These are Student's t for 0.05 % and 0.7 %. An audit has some seventy rows and looks at each
# several times, and either mistake must stay below 5 %.
ERRORS = {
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
# Where few epochs pay, seeds can agree by chance. So a profit must also lie so many of their errors above 0.
ERRORS_OF_EPOCHS = 3
# Two seeds are equal too often.
LEAST_SEEDS = 3
# A row gets more seeds than these only while it seems to win.
USUAL_SEEDS = 16
# A design is a lottery if the pay of equal miners deviates by this share of its mean, as where one takes all.
LOTTERY = 0.75
# In a lottery, a few seeds are often equal by chance. So many are needed to find something, and to rule it out.
LOTTERY_SEEDS = 12, 8
# Between two audits, a gain has shrunk if it fell by so many standard errors, and by the margin.
SHRINKING = 2

# ---- How long runs are, and how much is tried

# The epochs before anybody attacks, so that there is a leader and a worst miner.
WARM_UP = 4
# Where honest scores settle slowly, a run may be so many times as long as the author has asked, within the most epochs.
LENGTHS = 1, 2, 4, 8
MOST_EPOCHS = 500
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
# A field with more values than these is no kind of task or of miner.
MOST_CATEGORIES = 5
# The shares of the stake of an attacking validator: a small one, two minorities, and a majority.
STAKES = 0.02, 0.2, 0.4, 0.6
# The smallest of them must earn so many times a miner's share, or it is the one that loses its UID.
STAKE_TO_STAY = 1.3
# What a miner holds is its model, and not its state, if it has more bytes than these.
LARGEST_STATE = 2**20
