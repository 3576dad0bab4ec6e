using Cloud.Ethereum.Crypto;
using Cloud.Protocol.Batches;
using Cloud.Protocol.Committees;
using Cloud.Protocol.Messages;
using Cloud.Protocol.Time;
using Cloud.Protocol.Validation;

namespace Cloud.Consensus.Settings;

/// <summary>The rollup that the grains of a process work for. All values but the budgets in the timetable are the same in every process of it.</summary>
public sealed class RollupSettings
{
    private static readonly TimeSpan ShortestRound = TimeSpan.FromMilliseconds(200);

    /// <summary>Makes the settings.</summary>
    /// <param name="context">The rollup.</param>
    /// <param name="timetable">Its timetable.</param>
    /// <param name="committees">How committees are drawn.</param>
    /// <param name="limits">Limits of proposals; null for <see cref="ProposalLimits.Default"/>.</param>
    /// <param name="scheme">How signatures tell their signer; null for secp256k1.</param>
    /// <param name="batches">The rules of certified batches; null where the rollup has none.</param>
    public RollupSettings(SigningContext context, Timetable timetable, CommitteeRules committees, ProposalLimits? limits = null, ISignatureScheme? scheme = null, BatchRules? batches = null)
    {
        ArgumentNullException.ThrowIfNull(timetable);
        ArgumentNullException.ThrowIfNull(committees);
        Context = context;
        Timetable = timetable;
        Committees = committees;
        Limits = limits ?? ProposalLimits.Default;
        Domains = new SigningDomains(context, scheme);
        Validator = new MessageValidator(Domains, timetable.Consensus, Limits);
        Batches = batches is null ? null : new BatchValidator(Domains, timetable.Consensus, batches);
    }

    /// <summary>The rollup.</summary>
    public SigningContext Context { get; }

    /// <summary>Every deadline.</summary>
    public Timetable Timetable { get; }

    /// <summary>How committees are drawn.</summary>
    public CommitteeRules Committees { get; }

    /// <summary>Limits of proposals.</summary>
    public ProposalLimits Limits { get; }

    /// <summary>What signatures are over.</summary>
    public SigningDomains Domains { get; }

    /// <summary>Checks messages before anything else is done with them.</summary>
    public MessageValidator Validator { get; }

    /// <summary>Checks batches and their certificates; null where the rollup has none.</summary>
    public BatchValidator? Batches { get; }

    /// <summary>Whether lock votes name the checkpoint's blobs, so that a chunk needs no proposer's seal.</summary>
    public bool LocksNameBlobs { get; init; }

    /// <summary>The time between two flashblocks that members attest. Each round writes their ledgers.</summary>
    internal TimeSpan AttestationInterval =>
        Timetable.Budgets.FlashblockInterval > ShortestRound ? Timetable.Budgets.FlashblockInterval : ShortestRound;

    /// <summary>Whether anything of a slot can be known or wanted now: nobody makes room for slots far ahead.</summary>
    /// <param name="slot">Any slot.</param>
    /// <param name="now">The present.</param>
    /// <returns>False for slots above the one after the slot under construction.</returns>
    public bool IsNear(ulong slot, DateTimeOffset now) => slot < Timetable.Consensus.FirstUnsignedSlotAt(now);
}
