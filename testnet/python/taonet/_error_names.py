"""The names of the errors that this package raises or handles.

`testnet/tests/tidy/error_names.rs` checks them against the program's names.
"""


class ErrorName:
    """Values of `TaonetError.name`. They are plain strings, because users print and compare them."""

    # Errors of the program.
    COMMAND_FAILED = "CommandFailed"
    DROPPED = "Dropped"
    EXPIRED = "Expired"
    NETWORK_DOWN = "NetworkDown"
    NETWORK_PAUSED = "NetworkPaused"
    NOT_EXECUTED = "NotExecuted"
    NOT_FOUND = "NotFound"
    REVERTED = "Reverted"
    STOPPING = "Stopping"
    TIMEOUT = "Timeout"
    UNEXPECTED = "Unexpected"
    UNREACHABLE = "Unreachable"

    # Errors of calls.
    CANNOT_AFFORD_LOCK_COST = "CannotAffordLockCost"
    CANNOT_PAY_FEE = "CannotPayFee"
    COMMIT_REVEAL_DISABLED = "CommitRevealDisabled"
    COMMIT_REVEAL_ENABLED = "CommitRevealEnabled"
    COMMITTING_WEIGHTS_TOO_FAST = "CommittingWeightsTooFast"
    INSUFFICIENT_BALANCE = "InsufficientBalance"
    INSUFFICIENT_TAO_BALANCE = "InsufficientTaoBalance"
    INVALID_REVEAL_ROUND = "InvalidRevealRound"
    NEURON_NO_VALIDATOR_PERMIT = "NeuronNoValidatorPermit"
    NOT_ENOUGH_BALANCE_TO_STAKE = "NotEnoughBalanceToStake"
    SETTING_WEIGHTS_TOO_FAST = "SettingWeightsTooFast"
    SUBNET_NOT_EXISTS = "SubnetNotExists"
    TOO_MANY_UNREVEALED_COMMITS = "TooManyUnrevealedCommits"
    UIDS_LENGTH_EXCEED_UIDS_IN_SUB_NET = "UidsLengthExceedUidsInSubNet"
    UID_VEC_CONTAIN_INVALID_ONE = "UidVecContainInvalidOne"

    # Errors that only this package raises.
    FUNCTION_FAILED = "FunctionFailed"
    INVALID_ARGUMENT = "InvalidArgument"
    NO_NETWORK = "NoNetwork"
    WEIGHTS_LOST = "WeightsLost"
