using System.Collections.Concurrent;
using System.Diagnostics;
using Cloud.Duties;
using Cloud.Execution.Pool;
using Cloud.Gateway.Eth;
using Cloud.Gateway.Tests.Support;
using Microsoft.Extensions.DependencyInjection;

namespace Cloud.Gateway.Tests.Eth;

public sealed class AdmissionGateTests
{
    [Fact]
    public async Task A_closed_gate_rejects_transactions_until_it_is_opened()
    {
        await using TestChain chain = await TestChain.StartAsync();
        AdmissionGate gate = chain.Services.GetRequiredService<AdmissionGate>();
        Transaction transfer = chain.Transfer(0, 0);
        gate.Close();
        foreach (string method in (string[])["eth_sendRawTransaction", "eth_sendRawTransactionSync"])
        {
            string error = (await chain.ErrorAsync(method, transfer.Raw.ToString())).ToString();
            Assert.Contains("being moved or removed", error, StringComparison.Ordinal);
        }

        Assert.True(gate.IsDrained);
        Assert.Equal(0, chain.Node.Pool.Counts.Pending);
        gate.Open();
        await chain.SendAsync(transfer);
    }

    [Fact]
    public async Task A_closed_gate_also_keeps_the_transactions_of_followers_out()
    {
        await using TestChain chain = await TestChain.StartAsync();
        AdmissionGate gate = chain.Services.GetRequiredService<AdmissionGate>();
        ReadOnlyMemory<byte> raw = chain.Transfer(0, 0).Raw.Memory;

        gate.Close();
        _ = await chain.Node.TransactionArrivedAsync(raw, default, TermsOrigin.Stranger);
        Assert.Equal((true, 0), (gate.IsDrained, chain.Node.Pool.Counts.Pending));

        gate.Open();
        _ = await chain.Node.TransactionArrivedAsync(raw, default, TermsOrigin.Stranger);
        Assert.Equal(1, chain.Node.Pool.Counts.Pending);
    }

    [Fact]
    public async Task A_submission_is_a_span()
    {
        await using TestChain chain = await TestChain.StartAsync();
        ActivitySource own = chain.Services.GetRequiredService<Spans>().Source;
        ConcurrentQueue<string> spans = [];
        using ActivityListener listener = new()
        {
            ShouldListenTo = source => source == own,
            Sample = (ref _) => ActivitySamplingResult.AllData,
            ActivityStopped = span => spans.Enqueue(span.OperationName),
        };
        ActivitySource.AddActivityListener(listener);
        await chain.SendAsync(chain.Transfer(0, 0));
        Assert.Equal(["submit"], spans);
    }
}
