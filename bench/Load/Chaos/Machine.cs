using System.Text;
using Cloud.Harness;
using Cloud.Load.Operators;

namespace Cloud.Load.Chaos;

/// <summary>One process of the product with its disk, under a supervisor that restarts it as systemd would.</summary>
internal sealed class Machine : IDisposable
{
    private const int OrdersLength = 128;

    private readonly Run _run;
    private readonly Lock _lock = new();
    private readonly string _orders;
    private bool _isWanted;

    /// <param name="run">The seed.</param>
    /// <param name="name">Names its folder and its log.</param>
    /// <param name="prefix">The path of the rollup's routes on a host, with a slash at its end.</param>
    internal Machine(Run run, string name, string prefix = "")
    {
        _run = run;
        Node = new Installation(run.Folder, name, prefix);
        Node.Http.Timeout = TimeSpan.FromSeconds(8);
        Data = Directory.CreateDirectory(Path.Combine(Node.Folder, prefix)).FullName;
        File.WriteAllBytes(_orders = $"{Node.Folder}.disk", new byte[OrdersLength]);
    }

    internal Installation Node { get; }

    /// <summary>The rollup's data folder.</summary>
    internal string Data { get; }

    /// <summary><c>preconf-cloud</c>, <c>cloud</c> or <c>node</c>.</summary>
    internal string Program { get; init; } = "preconf-cloud";

    internal List<string> Arguments { get; } = [];

    internal Dictionary<string, string> Settings { get; } = [];

    /// <summary>Null for a machine that has no validators.</summary>
    internal MountedArchive? Archive { get; set; }

    /// <summary>Counts the disks that it has lost. Of the promises on those, only the locked ones last.</summary>
    internal int Disk { get; set; }

    /// <summary>Whether a file was damaged, which may end a process that has it mapped.</summary>
    internal bool IsDamaged { get; set; }

    /// <summary>Whether the drill reads the events of its present process.</summary>
    internal bool IsHeard { get; set; }

    /// <summary>Whether the signal of <see cref="SignalAfterSync"/> has yet to come.</summary>
    internal bool IsArmed => File.ReadAllBytes(_orders)[1] != 0;

    public void Dispose()
    {
        Kill();
        Node.Dispose();
    }

    public override string ToString() => Node.Name;

    internal void Start()
    {
        Launch launch =
            (Program == "node" ? new(Program, Arguments) : Launch.Product(Program, Arguments, _run.Programs))
                .With(Settings);
        string clock = Environment.GetEnvironmentVariable("LD_PRELOAD")!;
        launch.Variables["LD_PRELOAD"] = $"{clock}:{Path.Combine(Path.GetDirectoryName(clock)!, "disk-faults.so")}";
        launch.Variables["DISK_FAULTS"] = _orders;
        launch.Variables["PLANTED_BUG"] = _run.PathOf(Disputes.OrderFile);
        lock (_lock)
        {
            _isWanted = true;
            Node.Start(launch);
        }
    }

    /// <summary>Ends it with SIGKILL. It stays down until <see cref="Start"/>.</summary>
    internal void Kill()
    {
        lock (_lock)
        {
            (_isWanted, IsHeard) = (false, false);
            Node.Kill();
        }
    }

    /// <summary>Starts it again if it has ended by itself.</summary>
    internal void Supervise()
    {
        lock (_lock)
        {
            if (!_isWanted || Node.Program?.Process is not { HasExited: true, ExitCode: var code })
            {
                return;
            }

            _run.Say($"{this} has ended with code {code}, and is restarted");
            if (code > 128 && code != 128 + (int)UnixSignal.Kill && !IsDamaged)
            {
                _run.Fail(Check.Crash, $"{this} has ended by signal {code - 128}");
            }

            Node.Kill();
            Node.Restart();
        }
    }

    internal void Signal(UnixSignal signal)
    {
        lock (_lock)
        {
            Node.Program?.Send(signal);
        }
    }

    internal void Resume() => Signal(UnixSignal.Continue);

    /// <summary>Has the process signal itself right after it has next made a matching file durable.</summary>
    /// <param name="signal">The signal; none takes the order back.</param>
    /// <param name="pattern">A part of the file's path.</param>
    internal void SignalAfterSync(UnixSignal signal, string pattern)
    {
        Order(2, [.. Encoding.UTF8.GetBytes(pattern), 0]);
        Order(1, [(byte)signal]);
    }

    internal void SetDiskFull(bool isFull) => Order(0, [isFull ? (byte)1 : (byte)0]);

    /// <summary>The offsets are those of <c>struct orders</c> in tests/driven/disk.c.</summary>
    private void Order(int offset, byte[] bytes)
    {
        using FileStream file = new(_orders, FileMode.Open, FileAccess.Write, FileShare.ReadWrite);
        file.Position = offset;
        file.Write(bytes);
    }
}
