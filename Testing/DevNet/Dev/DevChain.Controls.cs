using System.Numerics;
using Cloud.Ethereum.Primitives;
using Cloud.Execution.Processing;
using Cloud.Replica.Node;
using Cloud.Replica.Views;

namespace Cloud.Testing.Dev;

public partial class DevChain
{
    private const int MostMinedBlocks = 1000;

    private volatile PlannedBreak? _break;
    private volatile bool _isSilent;

    /// <summary>Takes a transaction to a status or a higher one, and skips the time that the timetable takes.</summary>
    /// <exception cref="ArgumentException">The chain does not know the transaction.</exception>
    /// <exception cref="InvalidOperationException">It was dropped, or the quorum is silent.</exception>
    public Task AdvanceToAsync(string hash, DevStatus status, CancellationToken cancellationToken = default) =>
        InTurnAsync(() => ReachAsync(Hash256.Parse(hash), status, cancellationToken), cancellationToken);

    /// <summary>Moves the time of both chains, and seals a block that is later by that, or by up to 6 s more.</summary>
    public Task AdvanceTimeAsync(TimeSpan by, CancellationToken cancellationToken = default) => InTurnAsync(
        async () =>
        {
            try
            {
                DateTimeOffset time = RequireReachable(Host.Clock.GetUtcNow() + by);
                await Node.StandAtAsync(Node.RoundUp(time), cancellationToken);
                await Node.MineAsync(cancellationToken);
            }
            finally
            {
                await Node.ReleaseAsync(cancellationToken);
            }
        },
        cancellationToken);

    /// <summary>Gives the next block a time, and stops the clock until a transaction comes.</summary>
    /// <remarks>Up to five blocks come before it. It can be late if its slot has already begun.</remarks>
    public Task SetNextBlockTimeAsync(DateTimeOffset time, CancellationToken cancellationToken = default) =>
        InTurnAsync(
            async () =>
            {
                time = RequireReachable(DateTimeOffset.FromUnixTimeSeconds(time.ToUnixTimeSeconds()));
                bool isWatched = Node.IsStanding;
                try
                {
                    await Node.StandAtAsync(time, cancellationToken);
                }
                finally
                {
                    _ = isWatched ? Task.CompletedTask : ReleaseAtWorkAsync(Node);
                }
            },
            cancellationToken);

    /// <summary>Seals so many blocks, up to 1,000. The first is the one under construction, if there is one.</summary>
    public Task MineAsync(int blocks = 1, CancellationToken cancellationToken = default) =>
        MineAsync(blocks, TimeSpan.Zero, cancellationToken);

    /// <summary>The same with an interval. Each block is up to 5 s later than its intervals after the first.</summary>
    public Task MineAsync(int blocks, TimeSpan interval, CancellationToken cancellationToken = default) => InTurnAsync(
        async () =>
        {
            ArgumentOutOfRangeException.ThrowIfNegative(blocks);
            ArgumentOutOfRangeException.ThrowIfGreaterThan(blocks, MostMinedBlocks);
            bool isSpaced = blocks > 1 && interval > Plan.Chunk;
            _ = isSpaced ? RequireReachable(Host.Clock.GetUtcNow() + (interval * (blocks - 1))) : default;
            ulong before = Host.Replica.View.Latest.Number;
            try
            {
                await Node.SealAsync(cancellationToken);
                while (Host.Replica.View.Latest.Number - before is var mined && mined < (ulong)blocks)
                {
                    RequireQuorum("mine");
                    if (isSpaced)
                    {
                        DateTimeOffset due = mined == 0 ? default : Node.TimeOf(before + 1) + (interval * mined);
                        await Node.StandAtAsync(Node.RoundUp(due), cancellationToken);
                    }

                    await Node.MineAsync(cancellationToken);
                }
            }
            finally
            {
                await (isSpaced ? Node.ReleaseAsync(cancellationToken) : Task.CompletedTask);
            }
        },
        cancellationToken);

    /// <summary>Sets an account's balance, to less than 2^128 wei.</summary>
    public Task SetBalanceAsync(string account, BigInteger wei, CancellationToken cancellationToken = default) =>
        CheatAsync(Cheat.Kind.Balance, account, BytesOf(wei, Cheat.BalanceLength), cancellationToken);

    /// <summary>Raises an account's nonce. A lower one would let a transaction run twice.</summary>
    public async Task SetNonceAsync(string account, BigInteger nonce, CancellationToken cancellationToken = default)
    {
        await InTurnAsync(
            () => nonce >= Node.NonceOf(Protocol.Primitives.Address.Parse(account))
                ? Task.CompletedTask
                : throw new ArgumentException($"The nonce of {account} is higher already, and cannot fall."),
            cancellationToken);
        await CheatAsync(Cheat.Kind.Nonce, account, BytesOf(nonce, sizeof(ulong)), cancellationToken);
    }

    /// <summary>Sets an account's code, given in hex.</summary>
    public Task SetCodeAsync(string account, string code, CancellationToken cancellationToken = default) =>
        CheatAsync(Cheat.Kind.Code, account, Hex.Decode(code), cancellationToken);

    /// <summary>Sets a slot of an account's storage.</summary>
    public Task SetStorageAsync(
        string account, BigInteger slot, BigInteger value, CancellationToken cancellationToken = default) =>
        CheatAsync(Cheat.Kind.Storage, account, [.. BytesOf(slot), .. BytesOf(value)], cancellationToken);

    /// <summary>Has any account make a call, without its key and without a fee.</summary>
    /// <returns>The hash of the transaction, whose receipt has the call's status and logs.</returns>
    public Task<string> SendAsAsync(
        string account, string to, BigInteger wei, string data = "0x", CancellationToken cancellationToken = default)
    {
        byte[] call = [.. Protocol.Primitives.Address.Parse(to).ToArray(), .. BytesOf(wei), .. Hex.Decode(data)];
        return CheatAsync(Cheat.Kind.Call, account, call, cancellationToken);
    }

    /// <summary>Plans that the next transaction loses a status, once it is advanced to Broken.</summary>
    /// <param name="status">
    /// Up to Locked it gets no further, and is then lost for good with all that came after it. With Checkpointed or
    /// Proven, L1 loses its checkpoint or its proof, which the node then posts again.
    /// </param>
    /// <param name="cancellationToken">Ends the wait.</param>
    public Task BreakNextPromiseAsync(DevStatus status, CancellationToken cancellationToken = default) => InTurnAsync(
        async () =>
        {
            RequireQuorum("plan a broken promise");
            _break = status switch
            {
                >= DevStatus.Preconfirmed and <= DevStatus.Locked =>
                    new(status, await CopyAsync(cancellationToken), Host.Replica.View.Latest.Number),
                DevStatus.Checkpointed or DevStatus.Proven => new(status, null, 0),
                _ => throw new ArgumentException("A test can break a status from preconfirmed to proven."),
            };
        },
        cancellationToken);

    /// <summary>Silences the validators, or lets them sign again. Promises stay open meanwhile.</summary>
    public void SilenceQuorum(bool isSilent = true) => _isSilent = isSilent;

    /// <summary>Replaces L1's newest blocks, at most 7, by empty ones.</summary>
    public Task ReorganiseL1Async(int depth, CancellationToken cancellationToken = default) =>
        InTurnAsync(() => Node.ReorganiseAsync(_ => depth, cancellationToken), cancellationToken);

    private static byte[] BytesOf(BigInteger number, int length = UInt256.Length)
    {
        byte[] digits = number.Sign >= 0 && number.GetByteCount(isUnsigned: true) <= length
            ? number.ToByteArray(isUnsigned: true, isBigEndian: true)
            : throw new ArgumentException($"{number} is not from 0 to 2^{8 * length} - 1.");
        return [.. new byte[length - digits.Length], .. digits];
    }

    private DateTimeOffset RequireReachable(DateTimeOffset time)
    {
        RequireQuorum("move time");

        // A longer jump would outlast the proof window, and L1 would prune the chain.
        return time >= Node.TimeOf(Host.Replica.View.Position.Block) && time <= Host.Clock.GetUtcNow().AddYears(5)
            ? time
            : throw new ArgumentException("Time moves only forward, and by at most five years at once.");
    }

    /// <summary>It polls, since a transaction can come over any connection. Mining has the turn meanwhile.</summary>
    private async Task ReleaseAtWorkAsync(DevNode node)
    {
        while (_node == node && node.IsStanding)
        {
            await Task.Delay(DevNode.Poll, TimeProvider.System);
            await InTurnAsync(
                () => _node == node && node.HasWork ? node.ReleaseAsync(default) : Task.CompletedTask, default);
        }
    }

    private async Task<string> CheatAsync(Cheat.Kind kind, string account, byte[] argument, CancellationToken token)
    {
        byte[] data = [(byte)kind, .. Protocol.Primitives.Address.Parse(account).ToArray(), .. argument];
        Hash256 hash = default;
        await InTurnAsync(async () => hash = await Node.CheatAsync(data, token), token);
        return hash.ToString();
    }

    private async Task ReachAsync(Hash256 hash, DevStatus status, CancellationToken token)
    {
        _ = Node.ReportOf(hash);
        await Node.ReleaseAsync(token);
        if (status == DevStatus.Broken && !await Node.IsBrokenAsync(hash, token))
        {
            if (_break is not { } planned)
            {
                throw new InvalidOperationException($"No promise for {hash} is broken, and no test has planned that.");
            }

            await Node.ReachAsync(hash, planned.Status, token);
            if (planned.Copy is not null && Host.Replica.View.FindTransaction(in hash)?.Block.Number <= planned.Block)
            {
                throw new InvalidOperationException($"The transaction {hash} came before the planned break.");
            }

            await (planned.Copy is { } copy
                ? LoseDataAsync(copy)
                : Node.ReorganiseBelowAsync(hash, planned.Status, token));
            _break = null;
        }
        else if (status != DevStatus.Broken && status > DevStatus.Proposed && status > FindCeiling(Host.Replica)
            && !Node.Has(hash, status))
        {
            RequireQuorum($"make {hash} {status}");
        }

        await Node.ReachAsync(hash, status, token);
    }

    /// <summary>The highest status for which the validators sign now.</summary>
    private DevStatus FindCeiling(ReplicaNode replica) =>
        _isSilent ? DevStatus.Preconfirmed
        : _break is { Copy: not null } planned && planned.HasBegun(replica.View) ? planned.Status
        : DevStatus.Finalized;

    /// <summary>A checkpoint needs no lock to reach L1, so silent validators cannot hold a committed block.</summary>
    private bool HoldsCheckpoints() =>
        _node is { } node && FindCeiling(node.Host.Replica) is DevStatus.Committed or DevStatus.Locked;

    private void RequireQuorum(string goal)
    {
        if (FindCeiling(Host.Replica) != DevStatus.Finalized)
        {
            throw new InvalidOperationException(
                $"The chain cannot {goal} while its quorum is silent, or holds a transaction for a planned break.");
        }
    }

    /// <summary>The copy of the folder to which the node goes back, if it does, and that copy's last block.</summary>
    private sealed record PlannedBreak(DevStatus Status, int? Copy, ulong Block)
    {
        /// <summary>Validators sign until then, or the proposer would wait for them and build nothing.</summary>
        internal bool HasBegun(ReplicaView view) =>
            view.PendingBlocks.Any(static block => !block.Transactions.IsEmpty)
            || view.Recent.Any(block => block.Number > Block && !block.Transactions.IsEmpty);
    }
}
