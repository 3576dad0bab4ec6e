// SPDX-License-Identifier: Apache-2.0
pragma solidity 0.8.37;

import {IProofVerifier} from "./IProofVerifier.sol";

/// What a rollup is deployed with. A field that has a Term is only that term's first value. Verifier, standby,
/// owner, guardian and council can change too. All other fields are compiled into the code, and change only with it.
struct Parameters {
    /// The hash of the L2's block 0, which commits to its state. The first checkpoint's parent is zero.
    bytes32 genesisHash;
    /// Chain id of the L2, which the committee's signatures are bound to together with the rollup's address.
    uint64 chainId;
    /// Start of slot 0 in seconds since 1970.
    uint64 genesisTime;
    /// Seconds a slot lasts, from 1.
    uint32 slotDuration;
    /// Slots in an epoch, from 1.
    uint32 epochSlots;
    /// Most members of a committee, 1 to 128. With fewer validators all of them are members.
    uint32 committeeSize;
    /// A set-up in epoch e draws the committee of epoch e + committeeLag; 1 to 8.
    uint32 committeeLag;
    /// Joins and exits that one set-up applies, from 1.
    uint32 churnLimit;
    /// Slots in which the checkpoint of a slot may be posted, its own first; from 1.
    uint32 inclusionWindow;
    /// Epochs after its own in which an epoch may be proven, from 1.
    uint32 proofWindow;
    /// Places of the checkpoint ring: a power of two above epochSlots * (proofWindow + 2).
    uint32 ringSize;
    /// Wei that a validator deposits.
    uint96 stake;
    /// Part of the deposit that an equivocation costs, in basis points.
    uint16 equivocationPenalty;
    /// Part of the deposit that a publication with bad attestations costs its proposer, in basis points.
    uint16 publicationPenalty;
    /// Part of a penalty that goes to who proved the fault, in basis points, at most half. The rest is locked for ever.
    uint16 reporterReward;
    /// Seconds between a validator's removal from the set and the release of its stake: at least the time in which it
    /// can still be a member.
    uint64 exitDelay;
    /// Judges epoch proofs, and says who may veto one.
    IProofVerifier verifier;
    /// Slots after its own in which a message to L2 may be left behind, from 1: room for L1's reorganisations and for
    /// the slots that are being built.
    uint32 forcedAfter;
    /// Seconds from a withdrawal's proof to its payment.
    uint64 withdrawalDelay;
    /// Seconds without a proof, or under a veto, after which anyone may end the chain, so that its users get their
    /// money without it: at least the time in which a proof can come, and the challenge period.
    uint64 closeDelay;
    /// Chunks of a slot, from 1.
    uint32 maxChunks;
    /// Slots for which a call reserves the next place for a locked checkpoint: from 1 to those of proofWindow epochs.
    uint32 callWindow;
    /// Part of the deposit that a proposer pays who has a called checkpoint's data and passes it by, in basis points.
    uint16 withholdingPenalty;
    /// The floor, 1 to committeeSize: the validators that the chain needs to start, and that a removal must leave.
    uint32 minCommittee;
    /// Whether anybody may register a validator.
    bool openRegistration;
    /// The first account on the allow-list: the deployer.
    address registrar;
    /// Seconds in which a validator that was reported absent can answer, from 1.
    uint64 absenceWindow;
    /// Seconds from a proof to the first payout under it. Until then a verifier can veto it.
    uint64 challengePeriod;
    /// The same once all provers of two implementations have signed the proof; at most challengePeriod.
    uint64 shortChallengePeriod;
    /// Schedules changes; zero for nobody.
    address owner;
    /// Seconds from the scheduling of a change to its execution: more than a forced withdrawal and a pause take.
    uint64 governanceDelay;
    /// Pauses payouts; zero for nobody.
    address guardian;
    /// Seconds that a pause lasts, at most 14 days.
    uint64 maxPause;
    /// Wei that block 0 gives to accounts, as the deployer declares it. The portal does not hold them.
    uint256 unbackedEther;
    /// Slots that the chain may run ahead of L1 on locked checkpoints; 0 for none. Two fewer, at most, than forcedAfter
    /// and than the slots of committeeLag epochs, and at most the slots of proofWindow epochs.
    uint32 maxBacklog;
    /// The provers that decide a lone veto, and take over when proofs have stopped; zero for none.
    IProofVerifier standby;
    /// Seconds without a proof after which they can. With a standby it is longer than proving takes, and shorter than
    /// the proof window.
    uint64 standbyDelay;
    /// Holds payouts and installs a mend, but only while the chain is stalled or vetoed; zero for nobody.
    address council;
    /// Seconds between L1's blocks, by which the challenge period and the close delay count blocks too; zero for an L1
    /// whose clock is moved by tests.
    uint32 l1BlockTime;
}
