using Cloud.Ethereum.Primitives;
using Cloud.Execution.Evm;
using Cloud.Execution.Processing;
using Cloud.Execution.State;

namespace Cloud.Execution.Inclusion;

/// <summary>Tries candidates in one block, and changes no state. Not thread-safe.</summary>
internal sealed class Trial(ForkRules rules, BlockContext block) : IDisposable
{
    /// <summary>The reason for dropping a candidate whose trial has thrown.</summary>
    public const string Fault = "the node could not execute it";

    // Enough for a panic, a custom error with four words, or an error text of 64 bytes.
    private const int MaxShownOutput = 132;

    private BlockExecution? _runner;

    /// <summary>The work of all trials so far, in gas.</summary>
    public ulong Work { get; private set; }

    /// <summary>The slow gas of each member that the last trial has run, in their order.</summary>
    public List<ulong> SlowGas { get; } = [];

    /// <summary>Tries a candidate on a state, in a block that has used some gas.</summary>
    public TrialOutcome Run(Candidate candidate, IStateReader state, ulong gasUsed, ICallRunner? calls = null)
    {
        SlowGas.Clear();
        Conditions conditions = candidate.Conditions;
        if (InclusionRange.FindEnd(candidate.Ranges, block.Number, block.Timestamp) is { } end)
        {
            return new TrialOutcome.Fails(end);
        }

        if (!candidate.Ranges.Any(range => range.Contains(block.Number, block.Timestamp)) || !IsNext(candidate, state))
        {
            return new TrialOutcome.Waits();
        }

        Work += conditions.ReadGas;
        bool needsRun = !conditions.Bundle.IsEmpty || !conditions.PaysCoinbase.IsZero;
        return conditions.FindMismatch(state) is { } mismatch ? new TrialOutcome.Fails(mismatch)
            : needsRun ? Execute(candidate, state, gasUsed, calls)
            : new TrialOutcome.Passes();
    }

    public void Dispose() => _runner?.Dispose();

    private static Account AccountOf(IStateReader state, in Address address) =>
        state.TryGetAccount(in address, out Account account) ? account : default;

    private static string Describe(ExecutionResult? failure) => failure switch
    {
        ExecutionResult.Halted halted => $"halted: {halted.Reason}",
        ExecutionResult.Reverted { Output: { IsEmpty: false } output } =>
            $"reverted: {new Bytes(output.Memory[..Math.Min(output.Length, MaxShownOutput)])}",
        _ => "reverted",
    };

    private bool IsNext(Candidate candidate, IStateReader state)
    {
        Dictionary<Address, ulong> nonces = [];
        foreach ((Transaction transaction, Address sender) in candidate.Members)
        {
            ulong next = nonces.TryGetValue(sender, out ulong known) ? known : AccountOf(state, in sender).Nonce;
            if (transaction.Nonce != next || transaction.MaxFeePerGas < block.BaseFee)
            {
                return false;
            }

            nonces[sender] = next + 1;
        }

        return true;
    }

    private TrialOutcome Execute(Candidate candidate, IStateReader state, ulong gasUsed, ICallRunner? calls)
    {
        // A runner that has thrown is unsound, so it goes back into the field only after a run.
        BlockExecution runner = _runner ?? new BlockExecution();
        _runner = null;
        try
        {
            runner.Open(state, rules, block, gasUsed);
            TrialOutcome outcome = FindFailure(runner, candidate, calls)
                ?? CheckPayment(candidate, state, runner.State, runner.GasUsed - gasUsed);
            Work += runner.GasUsed - gasUsed;
            _runner = runner;
            return outcome;
        }
        catch
        {
            runner.Dispose();
            throw;
        }
    }

    private TrialOutcome? FindFailure(BlockExecution runner, Candidate candidate, ICallRunner? calls)
    {
        for (int i = 0; i < candidate.Members.Length; i++)
        {
            (Transaction transaction, Address sender) = candidate.Members[i];
            bool mayRevert = candidate.Conditions.Bundle.IsEmpty || candidate.Conditions.Bundle[i].MayRevert;
            ulong before = runner.SlowGas;
            TransactionResult result = runner.Execute(transaction.Fields, in sender, calls);
            SlowGas.Add(runner.SlowGas - before);
            switch (result)
            {
                case TransactionResult.Refused refused:
                    return new TrialOutcome.Fails(
                        $"transaction {transaction.Hash} is invalid: {refused.Refusal.Message}");
                case TransactionResult.Included { Receipt.Succeeded: false } failed when !mayRevert:
                    return new TrialOutcome.Fails($"transaction {transaction.Hash} {Describe(failed.Execution)}");
                case TransactionResult.Stopped:
                    return new TrialOutcome.Stopped();
                default:
                    break;
            }
        }

        return null;
    }

    private TrialOutcome CheckPayment(Candidate candidate, IStateReader before, IStateReader after, ulong gas)
    {
        UInt256 had = AccountOf(before, block.Coinbase).Balance + block.BaseFeesOfCoinbase(gas);
        UInt256 has = AccountOf(after, block.Coinbase).Balance;
        UInt256 paid = has > had ? has - had : UInt256.Zero;
        UInt256 least = candidate.Conditions.PaysCoinbase;
        return paid < least
            ? new TrialOutcome.Fails($"the fee recipient gets {paid} wei, not {least}")
            : new TrialOutcome.Passes();
    }
}
