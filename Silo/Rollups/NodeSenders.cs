using Cloud.Duties.Alarms;
using Cloud.Ethereum.Primitives;
using Cloud.L1.Client;
using Cloud.L1.Keys;
using Cloud.L1.Sending;
using Cloud.Silo.Books;
using Cloud.Tenants;

namespace Cloud.Silo.Rollups;

/// <summary>Makes the senders of the keeper's and the prover's duties. Those of one key take turns.</summary>
/// <remarks>
/// Their journals need no disk. The contract refuses a duty that is done, and after a restart, or on another silo, the
/// next request replaces what the key has in the mempool.
/// </remarks>
internal sealed class NodeSenders(
    IL1Signer keeper,
    IL1Signer? spare,
    IL1Client client,
    ulong chainId,
    PublishingPolicy checkpoints,
    TimeSpan poll,
    TimeProvider time,
    AlarmRegistry alarms,
    SentTransactions books)
{
    /// <summary>L1 blocks after which a duty makes way for the key's other duties.</summary>
    private const int TimeoutBlocks = 10;

    private readonly Dictionary<Address, SendJournal> _journals = [];

    /// <summary>The keeper's key, or a watchtower's.</summary>
    public IL1Signer Key => keeper;

    /// <summary>For committees, prunes and outputs.</summary>
    public L1Sender Keeper => KeeperUpTo(UpkeepCeiling);

    /// <summary>For repairs and a watchtower's postings, under the ceilings of checkpoints.</summary>
    public L1Sender Repairs => Sender(keeper, checkpoints.MaxFeeCap);

    /// <summary>
    /// A low ceiling for checkpoints must not let a proof expire, or an epoch go without a committee.
    /// </summary>
    private UInt256 UpkeepCeiling =>
        new PublishingPolicy().MaxFeeCap is var usual && usual > checkpoints.MaxFeeCap ? usual : checkpoints.MaxFeeCap;

    /// <summary>For proofs, approvals and vetoes.</summary>
    public L1Sender ProverWith(IL1Signer key) => Sender(key, UpkeepCeiling);

    /// <summary>For the keeper's calls. A spare key pays while a repair waits in the mempool.</summary>
    /// <param name="ceiling">Wei for a unit of gas.</param>
    public L1Sender KeeperUpTo(UInt256 ceiling) =>
        Sender(keeper, ceiling, spare is null ? null : Sender(spare, ceiling));

    private L1Sender Sender(IL1Signer key, UInt256 ceiling, L1Sender? fallback = null)
    {
        _journals.TryAdd(key.Address, new SendJournal());
        TimeSpan timeout = TimeSpan.FromSeconds(checkpoints.L1BlockTime * TimeoutBlocks);
        PayerRole role = key.Address == keeper.Address ? PayerRole.Keeper : PayerRole.Prover;
        return new L1Sender(client, key, chainId, timeout, poll, time)
        {
            Policy = checkpoints with { MaxFeeCap = ceiling },
            Journal = _journals[key.Address],
            OwnsKey = true,
            Fallback = fallback,
            Sending = sent => books.Add(role, sent),

            // A ceiling of zero turns the duty off, which is no fault.
            Alarms = ceiling.IsZero ? null : alarms,
        };
    }
}
