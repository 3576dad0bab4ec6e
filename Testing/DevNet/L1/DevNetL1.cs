using Cloud.L1.JsonRpc;
using Cloud.Silo;
using Cloud.Silo.Hosting;
using Cloud.Silo.Rollups;
using Cloud.Testing.Time;

namespace Cloud.Testing.L1;

/// <summary>The L1 of a chain that lives only as long as its process: anvil, and a clock that stands still in between, so that a restart, also after a kill, goes on where it was and no slot is missed.</summary>
/// <param name="progress">Told of each step; null for nobody.</param>
public sealed class DevNetL1(Action<string>? progress = null) : IOwnL1
{
    // A new chain begins this long ago and goes to the present when its contracts stand.
    private static readonly TimeSpan Past = TimeSpan.FromMinutes(5);

    /// <summary>So many epochs that a chain can be moved forward by years without a prune of what is not proven yet.</summary>
    public const uint ProofWindow = 4_000_000;

    private LocalL1? _chain;
    private ChainClock? _clock;
    private ClockFile? _file;
    private string _clockPath = "";
    private Task _paused = Task.CompletedTask;

    /// <summary>A rollup on such an L1. Nobody waits an hour for money that is worth nothing.</summary>
    public static RollupPlan Plan { get; } = new() { ProofWindow = ProofWindow, WithdrawalDelay = TimeSpan.FromMinutes(1) };

    /// <summary>In what a new chain behaves like Ethereum; null for a plain one.</summary>
    public L1Habits? Habits { get; init; }

    /// <summary>Whether it listens on the same port at each start, unless that is taken.</summary>
    public bool KeepsPort { get; init; }

    /// <inheritdoc cref="ChainClock.Timers"/>
    internal JumpingTimers? Timers { get; init; }

    /// <inheritdoc/>
    public bool TrustsBlobs { get; internal init; }

    /// <summary>The chain.</summary>
    public LocalL1 Chain => _chain ?? throw new InvalidOperationException("L1 is not open.");

    /// <inheritdoc/>
    public Uri Address => Chain.Address;

    /// <inheritdoc/>
    public TimeProvider Clock => _clock ?? throw new InvalidOperationException("L1 is not open.");

    /// <inheritdoc/>
    public TimeSpan DeploymentTime => Past;

    /// <inheritdoc/>
    public bool IsRealistic => Chain.Habits is not null;

    /// <summary>A rollup for an L1 with or without habits: with them its proof window is that of a real one.</summary>
    /// <param name="plan">The rollup on a plain L1.</param>
    /// <param name="habits">The habits; null for none.</param>
    /// <returns>The rollup.</returns>
    public static RollupPlan PlanWith(RollupPlan plan, L1Habits? habits)
    {
        ArgumentNullException.ThrowIfNull(plan);
        return habits is null ? plan : plan with { ProofWindow = new RollupPlan().ProofWindow };
    }

    /// <inheritdoc/>
    public async Task OpenAsync(string dataFolder, bool isNew, CancellationToken cancellationToken = default)
    {
        progress?.Invoke("starting L1 (anvil)");
        _clockPath = Path.Combine(dataFolder, "clock");
        DateTimeOffset now = TimeProvider.System.GetUtcNow();
        DateTimeOffset begin = isNew ? now - Past : ClockFile.Read(_clockPath) ?? now;
        try
        {
            string folder = Path.Combine(dataFolder, "l1");
            KeptPort? port = KeepsPort ? new(folder) : null;
            _chain = await LocalL1.OpenAsync(folder, begin, LocalL1.PlainEpochBlocks, Habits, port, cancellationToken)
                .ConfigureAwait(false);
        }
        catch (FileNotFoundException exception)
        {
            throw new RollupStartException(exception.Message, "Install anvil, or name another L1 with --l1. In a checkout, ./run.sh installs it.", exception);
        }
        catch (Exception exception) when (exception is InvalidOperationException or L1Exception)
        {
            throw new RollupStartException($"The local L1 did not start: {exception.Message}", $"Free disk space where it is full. To begin a new chain, name another folder than {dataFolder} with --data.", exception);
        }

        if (Habits is not null && _chain.Habits is null)
        {
            throw new RollupStartException(
                $"The local L1 in {dataFolder} was created without --realistic-l1, and cannot be changed.",
                "Leave --realistic-l1 out, or name another data folder for a new chain.");
        }

        if (TrustsBlobs)
        {
            await _chain.TrustSendersAsync(cancellationToken).ConfigureAwait(false);
        }

        DateTimeOffset head = await _chain.HeadTimeAsync(cancellationToken).ConfigureAwait(false);
        _clock = new ChainClock(head > begin ? head : begin) { Timers = Timers };
        if (!isNew && begin > head)
        {
            // Until RunAsync, anvil mines each transaction at once, and the node's duties start before that.
            await _chain.SetTimeAsync(begin, cancellationToken).ConfigureAwait(false);
        }

        if (isNew)
        {
            await _chain.PrepareForToolsAsync(cancellationToken).ConfigureAwait(false);
            _clock.Run();
        }
    }

    /// <inheritdoc/>
    public async Task ReachAsync(DateTimeOffset time, CancellationToken cancellationToken = default)
    {
        TimeSpan left = time - Clock.GetUtcNow();
        await AdvanceAsync(left > TimeSpan.Zero ? left : TimeSpan.Zero, cancellationToken).ConfigureAwait(false);
    }

    /// <summary>Moves its time forward.</summary>
    /// <param name="by">By how much; not negative.</param>
    /// <param name="cancellationToken">Ends the wait.</param>
    public async Task AdvanceAsync(TimeSpan by, CancellationToken cancellationToken = default)
    {
        ((ChainClock)Clock).Advance(by);
        await Chain.SetTimeAsync(Clock.GetUtcNow(), cancellationToken).ConfigureAwait(false);
    }

    /// <inheritdoc/>
    public async Task RunAsync(TimeSpan interval, CancellationToken cancellationToken = default)
    {
        await _paused.ConfigureAwait(false);
        ((ChainClock)Clock).Run();
        _file ??= new ClockFile(_clockPath, Clock);
        await Chain.SetTimeAsync(Clock.GetUtcNow(), cancellationToken).ConfigureAwait(false);
        await Chain.RunAsync(interval, cancellationToken).ConfigureAwait(false);
    }

    /// <inheritdoc/>
    public void Stop()
    {
        ((ChainClock)Clock).Stop();
        _paused = PauseAsync();
    }

    /// <inheritdoc/>
    public async ValueTask DisposeAsync()
    {
        await _paused.ConfigureAwait(false);
        _file?.Dispose();
        if (_chain is { } chain)
        {
            await chain.DisposeAsync().ConfigureAwait(false);
        }
    }

    private async Task PauseAsync()
    {
        try
        {
            await Chain.StopMiningAsync().ConfigureAwait(false);
        }
        catch (Exception exception) when (exception is InvalidOperationException or L1Exception)
        {
            // It has ended before: then it makes no blocks either.
        }
    }
}
