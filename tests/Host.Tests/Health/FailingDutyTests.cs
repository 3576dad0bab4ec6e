using System.Collections.Concurrent;
using Cloud.Duties;
using Cloud.Duties.Alarms;
using Cloud.Ethereum.Transactions;
using Cloud.Replica.Ingress;
using Cloud.Replica.Statuses;
using Cloud.Silo.Adapters;
using Cloud.Testing;
using Cloud.Tests;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Logging;

namespace Cloud.Host.Tests.Health;

[Trait("Category", "EndToEnd")]
[Trait("Time", "Driven")]
public sealed class FailingDutyTests
{
    [Fact]
    public async Task Each_duty_of_a_node_is_named_and_resumes_after_a_cancellation_and_after_a_bug()
    {
        using CancellationTokenSource limit =
            CancellationTokenSource.CreateLinkedTokenSource(TestContext.Current.CancellationToken);
        limit.CancelAfter(TimeSpan.FromMinutes(5));
        Recorder log = new();
        PreconfCloudOptions options = new()
        {
            LogLevel = LogLevel.Critical,
            Configure = builder => builder.Services.AddSingleton<DutyRunner>(all => new FailingRunner(
                all.GetRequiredService<TimeProvider>(),
                new DutyFailures(all.GetRequiredService<AlarmRegistry>(), null, GrainCalls.IsRoutine, log),
                all.GetRequiredService<Spans>())),
        };
        await using PreconfCloud cloud = await Realistic.StartAsync(options, limit.Token);
        FailingRunner runner = (FailingRunner)cloud.Services.GetRequiredService<DutyRunner>();

        // A proof needs the committee, the publisher, the keeper and the prover.
        Transaction transfer = cloud.Accounts[0].Sign(new TransactionFields
        {
            ChainId = cloud.ChainId,
            GasLimit = 21_000,
            MaxFeePerGas = 100_000_000_000,
            MaxPriorityFeePerGas = 1_000_000,
            To = cloud.Accounts[1].Address,
        });
        Assert.IsType<SubmitOutcome.Accepted>(await cloud.Replica.SubmitAsync(transfer.Raw.Memory));
        await cloud.WaitForAsync<TransactionStatus.Proven>(transfer.Hash, limit.Token);
        await Task.WhenAll(runner.Loops.Select(static loop => loop.Resumed)).WaitAsync(limit.Token);

        string[] names = [.. runner.Loops.Select(static loop => loop.Name)];
        Assert.Superset(
            new HashSet<string> { "prove", "upkeep", "post-outputs", "send-evidence", "follow-l1", "push-events" },
            names.ToHashSet());
        Assert.All(names, name =>
        {
            Assert.Contains($"Retrying the task {name} after attempt 1: planted", log.Lines);
            Assert.Contains($"The task {name} failed: planted", log.Lines);
        });
        Assert.All(log.Lines, line => Assert.EndsWith(": planted", line, StringComparison.Ordinal));
    }

    /// <summary>Lets the first two steps of every loop throw.</summary>
    private sealed class FailingRunner(TimeProvider time, DutyFailures failures, Spans spans)
        : DutyRunner(time, static _ => TimeSpan.FromMilliseconds(50), failures, spans)
    {
        public ConcurrentQueue<(string Name, Task Resumed)> Loops { get; } = [];

        public override Task RepeatAsync(DutyLoop loop, TimeProvider clock, CancellationToken stop)
        {
            TaskCompletionSource resumed = new(TaskCreationOptions.RunContinuationsAsynchronously);
            Loops.Enqueue((loop.Kind.Name, resumed.Task));
            Queue<Exception> planted =
                new([new OperationCanceledException("planted"), new InvalidOperationException("planted")]);

            // Some loops pause for minutes, or until there is work.
            return base.RepeatAsync(
                loop with { Step = StepAsync, Pause = loop.Pause is null ? null : PauseAsync }, clock, stop);

            Task PauseAsync(CancellationToken token) =>
                resumed.Task.IsCompleted || (loop.WaitsFirst && planted.Count == 2)
                    ? loop.Pause!(token)
                    : Task.CompletedTask;

            Task StepAsync(CancellationToken token)
            {
                if (planted.TryDequeue(out Exception? exception))
                {
                    throw exception;
                }

                resumed.TrySetResult();
                return loop.Step(token);
            }
        }
    }

    private sealed class Recorder : ILogger
    {
        public ConcurrentQueue<string> Lines { get; } = [];

        public IDisposable? BeginScope<TState>(TState state)
            where TState : notnull => null;

        public bool IsEnabled(LogLevel logLevel) => logLevel >= LogLevel.Warning;

        public void Log<TState>(
            LogLevel logLevel,
            EventId eventId,
            TState state,
            Exception? exception,
            Func<TState, Exception?, string> formatter) => Lines.Enqueue(formatter(state, exception));
    }
}
