using Cloud.Protocol.Primitives;
using Cloud.Settlement.Alarms;
using Cloud.Settlement.Deployment;
using Cloud.Settlement.Keys;
using Cloud.Settlement.L1;
using Cloud.Settlement.Publishing;

namespace Cloud.Silo.Rollups;

/// <summary>Makes the senders of the keeper's and the prover's duties. Those of one key take turns.</summary>
/// <remarks>
/// Their journals need no disk. The contract refuses a duty that is done, and after a restart, or on another silo, the
/// next request replaces what the key has in the mempool.
/// </remarks>
internal sealed class NodeSenders(
    IL1Client client,
    ulong chainId,
    PublishingPolicy checkpoints,
    TimeSpan poll,
    TimeProvider time,
    AlarmRegistry alarms)
{
    /// <summary>L1 blocks after which a duty makes way for the key's other duties.</summary>
    private const int TimeoutBlocks = 10;

    private readonly Dictionary<Address, SendJournal> _journals = [];

    /// <summary>
    /// For committees, proofs and outputs. A low ceiling for checkpoints must not let a proof expire.
    /// </summary>
    public L1Sender ForUpkeep(IL1Signer key) => WithCeiling(
        key, checkpoints.MaxFeeCap > DefaultCeiling ? checkpoints.MaxFeeCap : DefaultCeiling);

    /// <summary>For late checkpoints, under the same ceilings as timely ones.</summary>
    public L1Sender ForCheckpoints(IL1Signer key) => WithCeiling(key, checkpoints.MaxFeeCap);

    /// <summary>With a ceiling of its own, in wei for a unit of gas.</summary>
    public L1Sender WithCeiling(IL1Signer key, UInt256 ceiling)
    {
        _journals.TryAdd(key.Address, new SendJournal());
        return new L1Sender(
            client, key, chainId, TimeSpan.FromSeconds(checkpoints.L1BlockTime * TimeoutBlocks), poll, time)
        {
            Policy = checkpoints with { MaxFeeCap = ceiling },
            Journal = _journals[key.Address],
            OwnsKey = true,

            // A ceiling of zero turns the duty off, which is no fault.
            Alarms = ceiling.IsZero ? null : alarms,
        };
    }

    private static UInt256 DefaultCeiling => new PublishingPolicy().MaxFeeCap;
}
