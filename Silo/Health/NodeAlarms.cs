using Cloud.Duties.Alarms;
using Cloud.Ethereum.Crypto;

namespace Cloud.Silo.Health;

/// <summary>The alarms that come from watching the chain and L1.</summary>
internal static class NodeAlarms
{
    public static AlarmKind NoCommittee { get; } = new(
        "no-committee",
        AlarmSeverity.NotReady,
        "Check that L1 is reachable, that the keeper's key has ETH, and that enough validators are registered.");

    public static AlarmKind ChainStalled { get; } = new(
        "chain-stalled",
        AlarmSeverity.NotReady,
        "Look at the other alarms and at the log. Check L1, the validators' signers and the storage.");

    public static AlarmKind LockedBlockMissing { get; } = new(
        "locked-block-missing",
        AlarmSeverity.Degraded,
        "Start a silo that has the blocks. If none has, the committee gives them up after 50 slots. "
        + "To give them up sooner, make a new data folder with cloud backup and cloud restore. That folder cannot "
        + "report these promises as broken, so wait if users rely on the reports.");

    public static AlarmKind DutiesMissed { get; } = new(
        "duties-missed",
        AlarmSeverity.Degraded,
        "Check these validators' signer, keys and clock. The log names each signature that failed.");

    public static AlarmKind ValidatorWithoutSilo { get; } = new(
        "validator-without-silo",
        AlarmSeverity.Degraded,
        "Start a silo that has these keys, in keys.json or in Silo:Keys:Validators. Give each key to two silos.");

    public static AlarmKind KeyUnderfunded { get; } = new(
        "key-underfunded", AlarmSeverity.Degraded, "Send ETH to the key on L1.");

    public static AlarmKind ProofOverdue { get; } = new(
        "proof-overdue",
        AlarmSeverity.Degraded,
        "Check the prover and its balance. The contract drops checkpoints that are not proven within the window.");

    public static AlarmKind ProverFailing { get; } = new(
        "prover-failing",
        AlarmSeverity.Degraded,
        "Check the prover's key, its balance and the data folder.");

    public static AlarmKind ProverNotRegistered { get; } = new(
        "prover-not-registered",
        AlarmSeverity.Degraded,
        "Correct Silo:Keys:Prover, remove it, or have the owner register the key with cloud govern.");

    public static AlarmKind ProverSilent { get; } = new(
        "prover-silent",
        AlarmSeverity.Degraded,
        "Ask the prover's operator to check its process and its balance, or have the owner replace it.");

    public static AlarmKind ProversDisagree { get; } = new(
        "provers-disagree",
        AlarmSeverity.Degraded,
        "Find out which implementation is wrong, and install its mend. If it is the node's, also run cloud rollback.");

    public static AlarmKind StandbyTookOver { get; } = new(
        "standby-took-over",
        AlarmSeverity.Degraded,
        "Ask the former provers why they stopped, and have them check the new proofs: they can still veto. Then have "
        + "the owner name the provers again with cloud govern.");

    public static AlarmKind ProofVetoed { get; } = new(
        "proof-vetoed",
        AlarmSeverity.Degraded,
        "Run the standby's provers, which decide a lone veto, and keep them running while it stands. If the veto is a "
        + "mistake, its prover ends it with cloud prove lift. The owner can replace that prover only once the standby "
        + "has upheld the proof. Of two vetoes one must be lifted, unless a council acts. If a proof is held "
        + "for the close delay, the blocks since are taken back, and their transactions run again.");

    public static AlarmKind ProofUnverified { get; } = new(
        "proof-unverified",
        AlarmSeverity.Degraded,
        "Check the checkpoint with cloud prove on another machine before the challenge period ends. Give this node "
        + "a beacon node or a blob store that has the data. cloud prove veto stops the payouts.");

    public static AlarmKind StateDiverged { get; } = new(
        "state-diverged",
        AlarmSeverity.NotReady,
        "Do not rely on this chain's state. Keep the data folder, and run cloud prove on another machine: if it "
        + "follows the checkpoint, move the folder replica away and restart; if not, the committee is faulty.");

    public static AlarmKind CheckpointUnreadable { get; } = new(
        "checkpoint-unreadable",
        AlarmSeverity.Degraded,
        "The node posts it again if the contract allows that. If the alarm stays, the chain waits until the contract "
        + "drops it after the proof window. Find out who published it.");

    public static AlarmKind FastCryptoOff { get; } = new(
        "fast-crypto-off",
        AlarmSeverity.Degraded,
        "The node now uses only libsecp256k1 and c-kzg, which needs more CPU. Test this machine's memory, report the "
        + $"fault, and set {FastPaths.Variable}=off before the next start.");

    public static AlarmKind ValidatorKeyShared { get; } = new(
        "validator-key-shared",
        AlarmSeverity.Degraded,
        "Stop one of the two installations at once, and restart the other.");

    public static AlarmKind L1DutiesFailed { get; } = new(
        "l1-duties-failed", AlarmSeverity.Degraded, "The log has the exception. The duties are retried on every poll.");
}
