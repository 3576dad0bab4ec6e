using System.Reflection;
using Cloud.Consensus.Signing;
using Cloud.Duties;
using Cloud.Duties.Alarms;
using Microsoft.Extensions.Logging.Abstractions;
using Microsoft.Extensions.Time.Testing;

namespace Cloud.Grains.Tests.Signing;

public sealed class SigningRetriesTests
{
    [Fact]
    public async Task A_failing_signature_is_not_tried_again_once_the_node_stops_although_its_clock_stands()
    {
        FakeTimeProvider time = new();
        using Spans spans = new();
        DutyFailures failures = new(new AlarmRegistry(time), null, static _ => false, NullLogger.Instance);
        DutyRunner duties = new(time, static _ => TimeSpan.FromSeconds(1), failures, spans);
        ISigningLedger ledger = DispatchProxy.Create<ISigningLedger, FailingLedger>();
        CancellationToken token = TestContext.Current.CancellationToken;

        Task<LedgerOutcome> signing = ledger.SignBefore(
            duties, time.GetUtcNow().AddHours(1), duty: default, message: default!, cancellationToken: token);
        Assert.False(signing.IsCompleted);
        duties.BeginShutdown();
        time.Advance(TimeSpan.FromSeconds(1));

        Assert.IsType<LedgerOutcome.Failed>(
            await signing.WaitAsync(TimeSpan.FromMinutes(1), TimeProvider.System, token));
    }

    /// <summary>The runtime derives the ledger from this class, so it cannot be sealed or private.</summary>
    public class FailingLedger : DispatchProxy
    {
        protected override object Invoke(MethodInfo? targetMethod, object?[]? args) =>
            Task.FromResult<LedgerOutcome>(new LedgerOutcome.Failed("the store is gone"));
    }
}
