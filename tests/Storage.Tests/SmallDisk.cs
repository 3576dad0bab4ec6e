using System.Diagnostics;

namespace Cloud.Storage.Tests;

/// <summary>A folder on a file system of a given size. Skips the calling test where the process may not mount one.</summary>
internal sealed class SmallDisk : IDisposable
{
    private readonly TemporaryFolder _folder = new();

    public SmallDisk(int kibibytes)
    {
        if (!Run("mount", "-t", "tmpfs", "-o", $"size={kibibytes}k", "tmpfs", _folder.Path))
        {
            _folder.Dispose();
            Assert.Skip("A full disk needs the right to mount a small file system, which this process lacks.");
        }
    }

    public string Path => _folder.Path;

    public void Dispose()
    {
        // A child process of another test may have inherited an LMDB file on it.
        Run("umount", "--lazy", _folder.Path);
        _folder.Dispose();
    }

    private static bool Run(string program, params string[] arguments)
    {
        using Process process = Process.Start(new ProcessStartInfo(program, arguments) { RedirectStandardError = true, RedirectStandardOutput = true })!;
        process.WaitForExit();
        return process.ExitCode == 0;
    }
}
