using System.Net.Sockets;
using System.Security.Authentication;
using Cloud.Storage;

namespace Cloud.Duties;

/// <summary>Words for an exception that anybody may read: in an alarm, in health, or in an API's answer.</summary>
/// <remarks>The text of an exception can name paths, hosts and users, so only the log gets it.</remarks>
internal static class PublicCause
{
    // The framework's failures of files have the system's error number instead.
    private static readonly int WithoutErrorNumber = new IOException().HResult;

    /// <summary>A phrase without a full stop, to follow a colon.</summary>
    internal static string Of(Exception exception) => exception switch
    {
        StorageException storage => $"{Of(storage.Fault)} ({Path.GetFileName(storage.File)})",
        SocketException socket => new SocketException((int)socket.SocketErrorCode).Message,
        AuthenticationException => "the TLS handshake failed; check the certificates",
        TimeoutException or OperationCanceledException => "it has timed out",
        UnauthorizedAccessException => Of(StorageFault.AccessDenied),
        _ when IsOwnSentence(exception) => exception.Message.TrimEnd('.'),
        { InnerException: { } inner } => Of(inner),
        _ => $"an error of the type {exception.GetType().Name}",
    };

    /// <summary>A duty throws a plain one with the words of a failed result, such as a signer's or L1's.</summary>
    private static bool IsOwnSentence(Exception exception) =>
        exception.GetType() == typeof(IOException) && exception.HResult == WithoutErrorNumber
        && exception.InnerException is not SocketException;

    private static string Of(StorageFault fault) => fault switch
    {
        StorageFault.DiskFull or StorageFault.MapFull => "the disk is full, and the operator must free space",
        StorageFault.AccessDenied => "the node's user has no access to a file",
        StorageFault.CorruptFile => "a file is damaged",
        StorageFault.Locked => "another process holds a file",
        StorageFault.VersionMismatch => "a file has another format",
        _ => "the storage has failed",
    };
}
