namespace Cloud.Host;

/// <summary>Ends the process when Orleans cannot go on, as after the cluster has declared this silo dead.</summary>
/// <remarks>Orleans' own handler aborts, which looks like a crash, and can write the keys into a core dump.</remarks>
internal sealed class FatalExit : IFatalErrorHandler
{
    public bool IsUnexpected(Exception exception) => exception is not ThreadAbortException;

    public void OnFatalException(object? sender = null, string? context = null, Exception? exception = null)
    {
        // No graceful stop: other silos may have its validators already.
        Console.Error.WriteLine($"error: this silo cannot go on. {context} {exception}");
        Console.Error.WriteLine("Start the process again. After a pause it rejoins its cluster as a new silo.");
        Environment.Exit(1);
    }
}
