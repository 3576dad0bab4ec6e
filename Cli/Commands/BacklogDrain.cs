using System.Text.Json;
using Cloud.Cli.CommandLine;
using Cloud.Ethereum.Primitives;
using Cloud.L1.Client;
using Cloud.L1.Sending;
using Cloud.Protocol.Messages;
using Cloud.Settlement.LatePublishing;
using Spectre.Console;

namespace Cloud.Cli.Commands;

/// <summary>One run of <c>cloud publish</c>: posts the backlog that a gateway has at the start.</summary>
/// <remarks>It leaves later checkpoints alone, so it ends although the chain goes on.</remarks>
internal sealed class BacklogDrain(Terminal terminal, GatewayClient gateway, Payer payer, Address rollup, bool isJson)
{
    /// <summary>Polls for which the gateway may lag behind L1: two minutes.</summary>
    private const int MaxPolls = 240;

    private static readonly TimeSpan Poll = TimeSpan.FromMilliseconds(500);

    private readonly List<Posted> _posted = [];
    private LockedCheckpointPoster? _poster;

    /// <summary>The transactions that have posted a checkpoint, by its slot.</summary>
    public SortedDictionary<ulong, L1Receipt> Receipts { get; } = [];

    /// <summary>Posts and reports.</summary>
    /// <returns>The exit code.</returns>
    public async Task<int> RunAsync(CancellationToken cancellationToken)
    {
        int code = await PostAllAsync(null, cancellationToken).ConfigureAwait(false);
        if (isJson && _posted is [var first, ..])
        {
            terminal.Json(new { first.Slot, first.Checkpoint, first.Transaction, first.GasUsed, posted = _posted });
        }
        else if (_posted.Count == 0 && code == ExitCode.Right)
        {
            terminal.Console.WriteLine("nothing is missing on L1");
        }

        return code == ExitCode.Unusable && _posted.Count > 0 ? ExitCode.Wrong : code;
    }

    /// <summary>Posts, and reports only failures if the output is JSON.</summary>
    /// <param name="end">The last slot to post; null for the last one that the gateway has now.</param>
    /// <param name="cancellationToken">Ends the wait.</param>
    /// <returns>The exit code.</returns>
    public async Task<int> PostAllAsync(ulong? end, CancellationToken cancellationToken)
    {
        for (int polls = 0; polls < MaxPolls; polls++)
        {
            (JsonElement? document, string? refusal) =
                await gateway.GetAsync("late-publication", cancellationToken).ConfigureAwait(false);
            if (document is not { } answer)
            {
                terminal.Fail(refusal!, GatewayClient.UnreachableRemedy);
                return ExitCode.Unusable;
            }

            // A gateway of an older release names no last slot, and gets one checkpoint posted.
            ulong? next = SlotOf(answer, "slot");
            ulong? last = SlotOf(answer, "lastSlot") ?? next;
            end ??= last;
            if (last is null || next > end)
            {
                return ExitCode.Right;
            }

            if (answer.GetProperty("publication").GetString() is not { } encoded
                || next <= _posted.LastOrDefault()?.Slot)
            {
                await Task.Delay(Poll, terminal.Time, cancellationToken).ConfigureAwait(false);
                continue;
            }

            int code = await PostAsync(encoded, cancellationToken).ConfigureAwait(false);
            if (code != ExitCode.Right || _posted[^1].Slot >= end)
            {
                return code;
            }

            polls = 0;
        }

        terminal.Fail(
            $"the gateway has locked checkpoints up to slot {end}, and does not give the next one",
            "check that it follows L1 and has the blobs, or name another gateway with --url");
        return ExitCode.Unusable;
    }

    private static ulong? SlotOf(JsonElement answer, string name) =>
        answer.TryGetProperty(name, out JsonElement slot) && slot.ValueKind == JsonValueKind.Number
        && slot.TryGetUInt64(out ulong value) ? value : null;

    private async Task<int> PostAsync(string encoded, CancellationToken cancellationToken)
    {
        if (!Hex.TryDecode(encoded, out byte[] bytes) || LatePublication.Decode(bytes) is not { } publication
            || publication.Checkpoint.Lock.Context.Rollup != rollup)
        {
            terminal.Fail(
                $"the gateway gives no checkpoint of the rollup {rollup}",
                "name another gateway with --url, or the rollup that it serves with --rollup");
            return ExitCode.Unusable;
        }

        if (_poster is null)
        {
            L1Client client = new(payer.Rpc);
            L1Sender sender =
                await L1Options.OpenAsync(terminal, client, payer.Key, cancellationToken).ConfigureAwait(false);
            _poster = new(new ContractCaller(sender, client, rollup), payer.Key);
        }

        CheckpointHeader header = publication.Checkpoint.Header;
        switch (await _poster.PostAsync(publication, cancellationToken).ConfigureAwait(false))
        {
            case ContractCallOutcome.Mined { Receipt: { } receipt }:
                Receipts[header.Slot] = receipt;
                _posted.Add(
                    new(header.Slot, header.Hash.ToString(), receipt.TransactionHash.ToString(), receipt.GasUsed));
                if (!isJson)
                {
                    terminal.Console.WriteLine(
                        $"the checkpoint of slot {header.Slot} is on L1: transaction {receipt.TransactionHash}");
                }

                return ExitCode.Right;
            case ContractCallOutcome.Refused refused:
                terminal.Fail(
                    $"the checkpoint of slot {header.Slot} cannot be posted: {refused.Reason}",
                    $"nothing was sent; somebody else may have posted it, check with {Launcher.Cli} status");
                return ExitCode.Wrong;
            case ContractCallOutcome.Delayed delayed:
                terminal.Fail(delayed.Reason, "try again; what is on L1 already is never posted twice");
                return ExitCode.Wrong;
            default:
                throw new InvalidOperationException("An outcome of an unknown kind.");
        }
    }

    private sealed record Posted(ulong Slot, string Checkpoint, string Transaction, ulong GasUsed);
}
