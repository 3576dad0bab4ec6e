using System.Collections.Immutable;
using Cloud.Bridge.Withdrawals;
using Cloud.Ethereum.Crypto;
using Cloud.Ethereum.Primitives;
using Cloud.Ethereum.Rlp;
using Cloud.Ethereum.Tries;
using Cloud.L1.Contracts;
using Cloud.L1.Sending;
using Cloud.Protocol.Messages;
using Cloud.Testing.L1;

namespace Cloud.Bench.Settlement;

/// <summary>What it costs on L1 to move money in and out. The OP stack's gas is that of its own tests (.gas-snapshot at commit b00a0be4) and a transaction's 21,000; the payment is the difference of two of them.</summary>
internal sealed class BridgeGas
{
    private const double PeerDeposit = 75_085 + 21_000;
    private const double PeerProof = 169_229 + 21_000;
    private const double PeerPayment = 234_941 - 180_486 + 21_000;
    private const ulong DepositGas = 30_000;
    private const ulong Value = 1_000;

    private readonly AmsterdamGas _amsterdam;
    private readonly Withdrawal _withdrawal;
    private readonly PassedMessages _messages;
    private readonly TrieEntry[] _accounts;
    private readonly byte[] _account;

    /// <summary>Makes a withdrawal and the state of an L2 with it.</summary>
    internal BridgeGas(in Address sender, AmsterdamGas amsterdam)
    {
        _amsterdam = amsterdam;

        // To an account that exists, as in the OP stack's tests: a new one costs 25,000 more.
        _withdrawal = new Withdrawal(UInt256.One << 240, sender, sender, Value, 50_000, default);
        _messages = new PassedMessages([_withdrawal.Hash]);
        using RlpWriter writer = RlpWriter.Rent();
        int list = writer.BeginList();
        writer.Write(1UL);
        writer.Write((UInt256)Value);
        writer.Write(_messages.Root);
        writer.Write(Keccak256.OfEmpty);
        writer.EndList(list);
        _account = writer.WrittenSpan.ToArray();
        _accounts = [new TrieEntry(Keccak256.Hash(Withdrawal.MessagePasser.ToArray()), Hash256.Length, 0, _account.Length)];
        StateRoot = SortedTrie.Root(_accounts, _account);
    }

    /// <summary>What the checkpoint that <see cref="MeasureAsync"/> gets must have.</summary>
    internal Hash256 StateRoot { get; }

    /// <summary>Deposits, and has the withdrawal proven and paid.</summary>
    /// <param name="bench">Gets the figures.</param>
    /// <param name="anvil">L1.</param>
    /// <param name="sender">Who pays.</param>
    /// <param name="rollup">The rollup, whose withdrawals have no delay.</param>
    /// <param name="proven">A proven checkpoint: its number, what the contract keeps of it, and its header.</param>
    /// <param name="cancellation">Ends it.</param>
    internal async Task MeasureAsync(
        BenchRun bench, AnvilProcess anvil, L1Sender sender, Address rollup, (ulong Number, CheckpointRecord Record, CheckpointHeader Header) proven, CancellationToken cancellation)
    {
        Address portal =
            (await WithdrawalGuide.FindPortalAsync(anvil.Client, rollup, cancellation).ConfigureAwait(false))!.Value;
        ulong deposit = await SendAsync("deposit of ether", rollup, RollupCalls.Deposit(sender.Address, DepositGas, []),
            Value).ConfigureAwait(false);
        ImmutableArray<Bytes> accountProof = SortedTrie.Prove(_accounts, _account, 0);
        ulong output = await SendAsync(
            "telling the portal of a proven state", portal, PortalCalls.ProposeOutput(
                proven.Number, proven.Record, proven.Header, accountProof), default).ConfigureAwait(false);
        WithdrawalOutput made = new(0, proven.Header.FirstBlock + proven.Header.Chunks - 1, StateRoot, _messages.Root, proven.Header.BlockHash);
        ulong proof = await SendAsync(
            "proof of a withdrawal", portal, PortalCalls.Prove(
                _withdrawal, made, _messages.Prove(_withdrawal.Hash)!.Value), default).ConfigureAwait(false);
        ulong payment = await SendAsync("payment of a withdrawal", portal, PortalCalls.Deliver(_withdrawal), default)
            .ConfigureAwait(false);
        bench.AddLowerIsBetter("deposit of ether, beside the OP stack", "gas", deposit, PeerDeposit);
        bench.AddLowerIsBetter("proof of a withdrawal, beside the OP stack", "gas", proof, PeerProof);
        bench.AddLowerIsBetter("payment of a withdrawal, beside the OP stack", "gas", payment, PeerPayment);
        bench.AddLowerIsBetter("telling the portal of a proven state", "gas", output);

        async Task<ulong> SendAsync(string name, Address to, Bytes data, UInt256 value) =>
            await sender.SendAsync(to, data, value, 1_500_000, cancellationToken: cancellation).ConfigureAwait(false) is SenderOutcome.Mined mined
                ? _amsterdam.Add(name, mined.Receipt)
                : throw new InvalidOperationException("A transaction of the bridge failed.");
    }
}
