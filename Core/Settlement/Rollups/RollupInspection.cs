using System.Collections.Immutable;
using Cloud.Deployment.Governance;
using Cloud.Ethereum.Primitives;
using Cloud.L1.Bindings;
using Cloud.L1.Client;
using Cloud.L1.Contracts;
using Cloud.L1.JsonRpc;

namespace Cloud.Settlement.Rollups;

/// <summary>A rollup contract as one L1 block has it, for people to look at.</summary>
/// <param name="Block">Height of the block.</param>
/// <param name="Deployed">What the deployment fixed.</param>
/// <param name="Parameters">The contract's other fixed values by their names in it: integers, wei where they are money.</param>
/// <param name="CurrentSlot">The slot at the block's time; null before slot 0.</param>
/// <param name="CurrentEpoch">Its epoch; null before slot 0.</param>
/// <param name="Tips">The ends of the chain.</param>
/// <param name="Deposits">Messages in the inbox.</param>
/// <param name="Ring">The newest checkpoints from the pending back to the proven one, newest first: number and what the contract keeps of it.</param>
/// <param name="Validators">The validators, in the order of the set; the first <see cref="MostValidators"/> of them.</param>
/// <param name="ValidatorCount">How many there are.</param>
/// <param name="Committee">Members of the current epoch's committee in the order drawn; empty where it is not drawn, or was drawn before the blocks that were searched.</param>
/// <param name="CommitteeCommitment">What the contract keeps of that committee; zero where it is not drawn.</param>
public sealed record RollupInspection(
    ulong Block,
    DeployedRollup Deployed,
    ImmutableArray<(string Name, UInt256 Value)> Parameters,
    ulong? CurrentSlot,
    ulong? CurrentEpoch,
    RollupTips Tips,
    ulong Deposits,
    ImmutableArray<(ulong Number, Hash256 Hash)> Ring,
    ImmutableArray<RollupInspection.Validator> Validators,
    ulong ValidatorCount,
    ImmutableArray<Address> Committee,
    Hash256 CommitteeCommitment)
{
    /// <summary>Most validators that are read one by one.</summary>
    public const int MostValidators = 256;

    /// <summary>A registered validator.</summary>
    /// <param name="Address">Whose signatures count.</param>
    /// <param name="Withdrawer">Who gets the stake back.</param>
    /// <param name="Stake">Wei.</param>
    public sealed record Validator(Address Address, Address Withdrawer, UInt256 Stake);

    /// <summary>Reads a contract.</summary>
    /// <param name="client">L1.</param>
    /// <param name="rollup">The rollup contract.</param>
    /// <param name="checkpoints">Newest checkpoints to read, from 0.</param>
    /// <param name="searchFrom">First L1 block that is searched for the committee's members.</param>
    /// <param name="cancellationToken">Ends the wait.</param>
    /// <returns>What it holds.</returns>
    public static async Task<RollupInspection> ReadAsync(
        IL1Client client,
        Address rollup,
        int checkpoints,
        ulong searchFrom,
        CancellationToken cancellationToken = default)
    {
        ArgumentNullException.ThrowIfNull(client);
        ArgumentOutOfRangeException.ThrowIfNegative(checkpoints);
        L1Block head = await client.GetHeadAsync(cancellationToken).ConfigureAwait(false);
        PinnedViews views = new(client, rollup, BlockTag.Of(head.Number), cancellationToken);
        DeployedRollup deployed =
            await DeployedRollup.ReadAsync(client, rollup, cancellationToken).ConfigureAwait(false);
        ImmutableArray<(string, UInt256)> parameters =
            await ReadParametersAsync(views, deployed.Contract).ConfigureAwait(false);
        RollupTips? tips =
            RollupTips.Read(await views.TryCallAsync(new(rollup, RollupAbi.Tips.Data)).ConfigureAwait(false));
        views.Expect(tips is not null);
        ulong count = await views.ReadAsync(RollupAbi.ValidatorCount).ConfigureAwait(false);
        ulong? epoch = deployed.Clock.EpochAt(head.Timestamp);
        Hash256 commitment = epoch is { } current
            ? await views.ReadAsync(RollupAbi.Committees(current)).ConfigureAwait(false)
            : default;
        return new RollupInspection(
            head.Number,
            deployed,
            parameters,
            deployed.Clock.SlotAt(head.Timestamp),
            epoch,
            tips,
            await views.ReadAsync(RollupAbi.DepositCount).ConfigureAwait(false),
            await ReadRingAsync(views, tips, checkpoints).ConfigureAwait(false),
            await ReadValidatorsAsync(views, count).ConfigureAwait(false),
            count,
            commitment == default ? [] : await FindMembersAsync().ConfigureAwait(false),
            commitment);

        // A committee's members stand only in the event of its drawing.
        async Task<ImmutableArray<Address>> FindMembersAsync()
        {
            await foreach (ImmutableArray<L1Log> logs in LogSearch
                .BackwardsAsync(client, rollup, searchFrom, head.Number, cancellationToken).ConfigureAwait(false))
            {
                foreach (L1Log log in logs)
                {
                    if (RollupEvent.Read(log) is RollupEvent.CommitteeDrawn drawn && drawn.Commitment == commitment)
                    {
                        return drawn.Members;
                    }
                }
            }

            return [];
        }
    }

    private static async Task<ImmutableArray<(string, UInt256)>> ReadParametersAsync(
        PinnedViews views, IRollupContract contract)
    {
        List<(string, UInt256)> all =
        [
            ("committeeSize", await views.ReadAsync(RollupAbi.CommitteeSize).ConfigureAwait(false)),
            ("churnLimit", await views.ReadAsync(RollupAbi.ChurnLimit).ConfigureAwait(false)),
            ("ringSize", await views.ReadAsync(RollupAbi.RingSize).ConfigureAwait(false)),
            ("requiredStake", await views.ReadAsync(RollupAbi.RequiredStake).ConfigureAwait(false)),
            ("equivocationPenalty", await views.ReadAsync(RollupAbi.EquivocationPenalty).ConfigureAwait(false)),
            ("publicationPenalty", await views.ReadAsync(RollupAbi.PublicationPenalty).ConfigureAwait(false)),
            ("reporterReward", await views.ReadAsync(RollupAbi.ReporterReward).ConfigureAwait(false)),
            ("exitDelay", await views.ReadAsync(RollupAbi.ExitDelay).ConfigureAwait(false)),
        ];
        if (contract.HasPortal)
        {
            Address portal = await views.ReadAsync(RollupAbi.Portal).ConfigureAwait(false);
            all.Add(("portal", UInt256.FromBigEndian(portal.ToArray())));
            all.Add(("forcedAfter", await views.ReadAsync(RollupAbi.ForcedAfter).ConfigureAwait(false)));
            all.Add(("closeDelay", await views.ReadAsync(RollupAbi.CloseDelay).ConfigureAwait(false)));
        }

        if (contract.IsGoverned)
        {
            all.Add(("unbackedEther", await views.ReadAsync(RollupAbi.UnbackedEther).ConfigureAwait(false)));
            all.Add(("exitTime", await views.ReadAsync(RollupAbi.ExitTime).ConfigureAwait(false)));
        }

        return [.. all];
    }

    private static async Task<ImmutableArray<(ulong Number, Hash256 Hash)>> ReadRingAsync(
        PinnedViews views, RollupTips tips, int checkpoints)
    {
        ImmutableArray<(ulong, Hash256)>.Builder ring = ImmutableArray.CreateBuilder<(ulong, Hash256)>();
        for (ulong number = tips.PendingNumber; number > 0 && ring.Count < checkpoints; number--)
        {
            // The contract answers zero below the proven checkpoint, and inside a batch.
            Hash256 hash = await views.ReadAsync(RollupAbi.CheckpointHash(number)).ConfigureAwait(false);
            if (hash != default)
            {
                ring.Add((number, hash));
            }
            else if (number < tips.ProvenNumber)
            {
                break;
            }
        }

        return ring.ToImmutable();
    }

    private static async Task<ImmutableArray<Validator>> ReadValidatorsAsync(PinnedViews views, ulong count)
    {
        ImmutableArray<Validator>.Builder validators = ImmutableArray.CreateBuilder<Validator>();
        for (ulong i = 0; i < Math.Min(count, MostValidators); i++)
        {
            Address address = await views.ReadAsync(RollupAbi.ValidatorAt(i)).ConfigureAwait(false);
            (Address withdrawer, UInt256 stake, _, _, _) =
                await views.ReadAsync(RollupAbi.Validators(address)).ConfigureAwait(false);
            validators.Add(new Validator(address, withdrawer, stake));
        }

        return validators.ToImmutable();
    }
}
