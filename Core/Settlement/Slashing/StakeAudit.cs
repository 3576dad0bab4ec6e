using Cloud.Ethereum.Crypto;
using Cloud.Ethereum.Primitives;
using Cloud.L1.Abi;
using Cloud.L1.Bindings;
using Cloud.L1.Client;
using Cloud.L1.Contracts;
using Cloud.L1.JsonRpc;
using Cloud.Settlement.Watching;
using Cloud.Storage.Records;

namespace Cloud.Settlement.Slashing;

/// <summary>Compares what a validator has lost by the contract with the stored events. Not thread-safe.</summary>
/// <remarks>
/// Only a slashing takes a stake below its deposit. The events are read once after each, and only back to it.
/// The finding is stored with them, so a start reads none.
/// </remarks>
internal sealed class StakeAudit(StoredWatcher watcher)
{
    // The watcher waits for each read.
    private const ulong BlocksPerRead = 1024;

    // Where RollupStorage.sol has _validators, and the deposit in a validator's second word. It has no getter.
    private const ulong ValidatorsSlot = 1;
    private static readonly Range DepositBytes = 7..19;

    private static readonly Hash256 Registered = RollupAbi.ValidatorRegisteredTopic;

    private readonly Dictionary<Address, Finding> _findings = [];
    private Penalties? _terms;

    /// <summary>Wei that a validator has lost without an event.</summary>
    /// <param name="validator">The validator.</param>
    /// <param name="head">The newest block whose events are stored.</param>
    /// <param name="token">Ends the wait.</param>
    public async Task<UInt256> FindHiddenAsync(Address validator, L1Block head, CancellationToken token)
    {
        BlockTag at = BlockTag.Of(head.Number);
        UInt256 loss = await ReadLossAsync(validator, at, token).ConfigureAwait(false);
        ulong gapEnd = watcher.Find(static log => log.Gap)?.Below ?? 0;
        Finding? last = _findings.GetValueOrDefault(validator) ?? Load(validator);

        // A loss without an event is looked for again, since a reorganisation or a repair can bring the event.
        if (last is { Hidden.IsZero: true } && last.Loss == loss && last.GapEnd == gapEnd)
        {
            return UInt256.Zero;
        }

        Finding found = new(loss, gapEnd, UInt256.Zero, UInt256.Zero);
        if (!loss.IsZero)
        {
            // The stake and the events must be of one chain.
            if (Subtract(validator, loss, gapEnd, head, token) is not var (rest, isComplete)
                || (await watcher.Client.GetBlockAsync(at, token).OrDefaultAsync()
                    .ConfigureAwait(false))?.Hash != head.Hash)
            {
                throw new L1Exception(new L1Failure.Unavailable($"Block {head.Number} is read again."));
            }

            // Missing events excuse only what was lost at the first comparison, or was explained before they went.
            UInt256 excused = isComplete ? UInt256.Zero
                : last is null ? rest
                : UInt256.Min(rest, last.GapEnd >= gapEnd ? last.Excused : last.Loss - last.Hidden);
            found = found with { Excused = excused, Hidden = rest - excused };
        }

        if (!loss.IsZero || last is { Loss.IsZero: false })
        {
            Store(validator, found);
        }

        _findings[validator] = found;
        return found.Hidden;
    }

    private static Hash256 NameOf(Address validator) => Keccak256.Hash([.. "stake"u8, .. validator.ToArray()]);

    private Finding? Load(Address validator) => watcher.Find(log => log.FindBookmark(NameOf(validator)) is { } stored
        ? RecordFields.Decode(stored, static reader =>
            new Finding(reader.ReadUInt256(), reader.ReadUInt64(), reader.ReadUInt256(), reader.ReadUInt256()))
        : null);

    private void Store(Address validator, Finding found) =>
        watcher.SetBookmark(NameOf(validator), RecordFields.Encode(writer =>
        {
            writer.WriteUInt256(found.Loss);
            writer.Write(found.GapEnd);
            writer.WriteUInt256(found.Excused);
            writer.WriteUInt256(found.Hidden);
        }));

    private async Task<UInt256> ReadLossAsync(Address validator, BlockTag at, CancellationToken token)
    {
        (IL1Client client, Address rollup) = (watcher.Client, watcher.Options.Rollup);
        _terms ??= await Penalties.ReadAsync(client, rollup, token).ConfigureAwait(false);
        RegisteredValidator state =
            await RegisteredValidator.ReadAtAsync(client, rollup, validator, at, token).ConfigureAwait(false);

        // Without governance all validators have the same deposit.
        if ((state.Status == RegistrationStatus.None ? UInt256.Zero : _terms.Deposit) is { } deposit)
        {
            return LossOf(deposit);
        }

        Hash256 first = Keccak256.Hash(new AbiTuple().Add(validator).Add(ValidatorsSlot).Encode());
        UInt256 second = UInt256.FromBigEndian(first.ToArray()) + UInt256.One;
        Hash256 word = await client.GetStorageAsync(rollup, second, at, token).ConfigureAwait(false);
        return LossOf(UInt256.FromBigEndian(word.ToArray().AsSpan(DepositBytes)));

        UInt256 LossOf(UInt256 paid) => paid - UInt256.Min(paid, state.Stake);
    }

    /// <summary>Takes the slashings of the present registration from a loss, newest first.</summary>
    /// <returns>The rest, and whether all of the registration is stored; null while the store is filled.</returns>
    private (UInt256 Hidden, bool IsComplete)? Subtract(
        Address validator, UInt256 loss, ulong gapEnd, L1Block head, CancellationToken token)
    {
        ulong oldest = Math.Max(gapEnd, watcher.Options.DeploymentBlock);
        for (ulong end = head.Number + 1; end > oldest;)
        {
            token.ThrowIfCancellationRequested();
            ulong first = end - Math.Min(end - oldest, BlocksPerRead);
            if (watcher.Find<List<L1Log>>(log => log.FindBlock(head.Number)?.Header.Hash != head.Hash ? null
                : [.. log.ReadBlocks(first, end - 1).SelectMany(static block => block.Logs).Reverse()]) is not { } logs)
            {
                return null;
            }

            foreach (L1Log log in logs.Where(
                log => log.Topics is [_, var word, ..] && ContractWord.ToAddress(word) == validator))
            {
                loss -= RollupEvent.Read(log) is RollupEvent.ValidatorSlashed slashed
                    ? UInt256.Min(loss, slashed.Amount)
                    : UInt256.Zero;
                if (loss.IsZero || log.Topics[0] == Registered)
                {
                    return (loss, true);
                }
            }

            end = first;
        }

        return (loss, gapEnd == 0);
    }

    /// <summary>What a comparison found. Amounts are in wei.</summary>
    /// <param name="Loss">The deposit less the stake.</param>
    /// <param name="GapEnd">The L1 block below which events were missing, as after a snapshot; 0 for none.</param>
    /// <param name="Excused">The part of the loss that the missing events may explain.</param>
    /// <param name="Hidden">The part that nothing explains.</param>
    private sealed record Finding(UInt256 Loss, ulong GapEnd, UInt256 Excused, UInt256 Hidden);
}
