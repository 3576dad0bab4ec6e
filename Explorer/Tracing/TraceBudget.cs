using Cloud.Gateway.JsonRpc;

namespace Cloud.Explorer.Tracing;

/// <summary>What one trace may record, in steps and bytes, and until when. A tracer has no other way to stop execution than an exception; the runner is thrown away then.</summary>
/// <param name="options">Bounds.</param>
/// <param name="cancellationToken">The caller is gone, or the time is over.</param>
internal sealed class TraceBudget(RpcOptions options, CancellationToken cancellationToken)
{
    // Looking at the token costs about as much as an instruction.
    private const int StepsBetweenLooks = 64;

    private long _bytes;
    private int _steps;
    private int _looks;
    private (TimeProvider Time, long Start, TimeSpan Length)? _timeout;

    /// <summary>Starts the time of one transaction. The gateway's limit for the whole request applies too.</summary>
    /// <param name="timeout">What the caller allows; null for no limit.</param>
    /// <param name="time">The clock.</param>
    public void Begin(TimeSpan? timeout, TimeProvider time)
    {
        _timeout = timeout is { } length ? (time, time.GetTimestamp(), length) : null;
        _looks = 0;
    }

    /// <summary>Counts something that is recorded.</summary>
    /// <param name="bytes">About as many bytes as it takes in the answer.</param>
    /// <exception cref="RpcLimitException">The answer would be too long.</exception>
    /// <exception cref="OperationCanceledException">The time is over.</exception>
    public void Take(long bytes)
    {
        Look();
        _bytes += bytes;
        if (_bytes > options.MaxResponseBytes)
        {
            throw new RpcLimitException(RpcError.TooLarge(options.MaxResponseBytes));
        }
    }

    /// <summary>Counts a recorded instruction.</summary>
    /// <param name="bytes">About as many bytes as it takes in the answer.</param>
    /// <exception cref="RpcLimitException">The instructions are used up.</exception>
    public void TakeStep(long bytes)
    {
        Take(bytes);
        if (++_steps > options.MaxTraceSteps)
        {
            throw new RpcLimitException(new RpcError(
                RpcErrorCode.ResponseTooLarge,
                $"trace too long: at most {options.MaxTraceSteps} steps are recorded (MaxTraceSteps); "
                + "the opcode logger gives the first ones with limit"));
        }
    }

    /// <summary>Looks, now and then, whether the time is over.</summary>
    public void Look()
    {
        if (_looks++ % StepsBetweenLooks == 0)
        {
            cancellationToken.ThrowIfCancellationRequested();
            if (_timeout is var (time, start, length) && time.GetElapsedTime(start) >= length)
            {
                throw new RpcLimitException(RpcError.Server("execution timeout"));
            }
        }
    }
}
