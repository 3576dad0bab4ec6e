using System.Collections.Concurrent;
using System.Reflection;
using Xunit.v3;

[assembly: Cloud.Tests.TestLimit]

namespace Cloud.Tests;

/// <summary>Ends a test that hangs, so that the run names it instead of waiting for ever.</summary>
[AttributeUsage(AttributeTargets.Assembly)]
internal sealed class TestLimitAttribute : BeforeAfterTestAttribute
{
    /// <summary>Four times what the slowest test takes on two busy cores.</summary>
    private static readonly TimeSpan Usual = TimeSpan.FromMinutes(25);

    /// <summary>For long tests, and for driven time, which runs up to 100 times faster than real time.</summary>
    private static readonly TimeSpan Extended = TimeSpan.FromHours(12);

    /// <summary>How long a cancelled test may take to end its processes.</summary>
    private static readonly TimeSpan Grace = TimeSpan.FromMinutes(5);

    private static readonly ConcurrentDictionary<string, Timer> Running = [];

    public override void Before(MethodInfo methodUnderTest, IXunitTest test)
    {
        bool isLong = test.Traits.GetValueOrDefault("Category")?.Contains("Long") == true;
        TimeSpan limit = isLong || Environment.GetEnvironmentVariable("DRIVEN_CLOCK") is not null ? Extended : Usual;
        ITestContext context = TestContext.Current;
        Running[test.UniqueID] = new Timer(_ => End(), null, limit, Grace);

        void End()
        {
            string complaint = $"{test.TestDisplayName} has not ended in {limit}";
            if (context.CancellationToken.IsCancellationRequested)
            {
                Environment.FailFast($"{complaint}, and ignores its cancellation");
            }

            Console.Error.WriteLine($"{complaint}, and is cancelled");
            context.CancelCurrentTest();
        }
    }

    public override void After(MethodInfo methodUnderTest, IXunitTest test)
    {
        if (Running.TryRemove(test.UniqueID, out Timer? timer))
        {
            timer.Dispose();
        }
    }
}
