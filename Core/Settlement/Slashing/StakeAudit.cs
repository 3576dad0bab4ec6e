using Cloud.Protocol.Crypto;
using Cloud.Protocol.Primitives;
using Cloud.Settlement.Contracts;
using Cloud.Settlement.L1;
using Cloud.Settlement.Watching;

namespace Cloud.Settlement.Slashing;

/// <summary>Compares what a validator has lost by the contract with the stored events. Not thread-safe.</summary>
/// <remarks>
/// Only a slashing takes a stake below its deposit. The events are read only after one, and only back to it.
/// </remarks>
internal sealed class StakeAudit(StoredWatcher watcher)
{
    // The watcher waits for each read.
    private const ulong BlocksPerRead = 1024;

    // Where RollupStorage.sol has _validators, and the deposit in a validator's second word. It has no getter.
    private const ulong ValidatorsSlot = 1;
    private static readonly Range DepositBytes = 7..19;

    private static readonly Hash256 Registered = ContractArtifact.Rollup.Topic("ValidatorRegistered");

    private readonly Dictionary<Address, UInt256> _explained = [];

    // What a validator may have lost before the first stored event, as after a snapshot.
    private readonly Dictionary<Address, UInt256> _older = [];
    private Penalties? _terms;

    /// <summary>Wei that a validator has lost without an event; or why that is not known at present.</summary>
    /// <param name="validator">The validator.</param>
    /// <param name="head">The newest block whose events are stored.</param>
    /// <param name="token">Ends the wait.</param>
    public async Task<L1Result<UInt256>> FindHiddenAsync(Address validator, L1Block head, CancellationToken token)
    {
        BlockTag at = BlockTag.Of(head.Number);
        if (!(await ReadLossAsync(validator, at, token).ConfigureAwait(false))
            .TryGet(out UInt256 loss, out L1Failure? failure))
        {
            return new L1Result<UInt256>.Failed(failure);
        }

        if (loss.IsZero || loss == _explained.GetValueOrDefault(validator))
        {
            (_explained[validator], _older[validator]) = (loss, UInt256.Zero);
            return new L1Result<UInt256>.Ok(UInt256.Zero);
        }

        // The stake and the events must be of one chain.
        if (Subtract(validator, loss, head) is not var (hidden, isComplete)
            || !(await watcher.Client.GetBlockAsync(at, token).ConfigureAwait(false)).TryGet(out L1Block? same, out _)
            || same?.Hash != head.Hash)
        {
            return new L1Result<UInt256>.Failed(new L1Failure.Unavailable($"Block {head.Number} is read again."));
        }

        _explained[validator] = hidden.IsZero ? loss : UInt256.Zero;
        _older[validator] =
            isComplete ? UInt256.Zero : UInt256.Min(hidden, _older.GetValueOrDefault(validator, hidden));
        return new L1Result<UInt256>.Ok(hidden - _older[validator]);
    }

    private async Task<L1Result<UInt256>> ReadLossAsync(Address validator, BlockTag at, CancellationToken token)
    {
        (IL1Client client, Address rollup) = (watcher.Client, watcher.Options.Rollup);
        if ((_terms is null && !(await Penalties.ReadAsync(client, rollup, token).ConfigureAwait(false))
                .TryGet(out _terms, out L1Failure? failure))
            || !(await RegisteredValidator.ReadAtAsync(client, rollup, validator, at, token).ConfigureAwait(false))
                .TryGet(out RegisteredValidator? state, out failure))
        {
            return new L1Result<UInt256>.Failed(failure);
        }

        // Before version 3 all validators have the same deposit.
        if ((state.Status == RegistrationStatus.None ? UInt256.Zero : _terms.Deposit) is { } deposit)
        {
            return LossOf(deposit);
        }

        Hash256 first = Keccak256.Hash(new AbiTuple().Add(validator).Add(ValidatorsSlot).Encode());
        UInt256 second = UInt256.FromBigEndian(first.ToArray()) + UInt256.One;
        return (await client.GetStorageAsync(rollup, second, at, token).ConfigureAwait(false))
            .Map(word => LossOf(UInt256.FromBigEndian(word.ToArray().AsSpan(DepositBytes))));

        L1Result<UInt256> LossOf(UInt256 paid) => new L1Result<UInt256>.Ok(paid - UInt256.Min(paid, state.Stake));
    }

    /// <summary>Takes the slashings of the present registration from a loss, newest first.</summary>
    /// <returns>The rest, and whether all of the registration is stored; null while the store is filled.</returns>
    private (UInt256 Hidden, bool IsComplete)? Subtract(Address validator, UInt256 loss, L1Block head)
    {
        ulong? gapEnd = watcher.Find(static log => log.Gap)?.Below;
        ulong oldest = gapEnd ?? watcher.Options.DeploymentBlock;
        for (ulong end = head.Number + 1; end > oldest;)
        {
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

        return (loss, gapEnd is null);
    }
}
