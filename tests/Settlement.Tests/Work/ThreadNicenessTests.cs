using System.Globalization;
using Cloud.Settlement.Work;

namespace Cloud.Settlement.Tests.Work;

public sealed class ThreadNicenessTests
{
    [Fact]
    public void A_thread_gives_way_unless_that_is_switched_off()
    {
        Assert.SkipUnless(OperatingSystem.IsLinux(), "Only Linux has a niceness for each thread.");
        int usual = NicenessAfter(static () => { });
        try
        {
            ThreadNiceness.IsEnabled = false;
            Assert.Equal(usual, NicenessAfter(ThreadNiceness.Yield));
        }
        finally
        {
            ThreadNiceness.IsEnabled = true;
        }

        Assert.InRange(NicenessAfter(ThreadNiceness.Yield), 5, Math.Max(5, usual));
    }

    private static int NicenessAfter(Action change)
    {
        string stat = "";
        Thread thread = new(() =>
        {
            change();
            stat = File.ReadAllText("/proc/thread-self/stat");
        });
        thread.Start();
        thread.Join();

        // proc_pid_stat(5): the niceness is the 17th field after the name, which can hold spaces.
        return int.Parse(stat[(stat.LastIndexOf(')') + 2)..].Split(' ')[16], CultureInfo.InvariantCulture);
    }
}
