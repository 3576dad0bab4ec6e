using System.Globalization;
using Cloud.Harness;

namespace Cloud.Load.Chaos;

/// <summary>The checks that a seed is known to fail, from <c>expected-failures.txt</c>.</summary>
internal sealed class ExpectedFailures
{
    private readonly Dictionary<(int Seed, Check Check), string> _causes = File
        .ReadLines(Checkout.PathOf("bench/Load/Chaos/expected-failures.txt"))
        .Where(static line => line is [not '#', ..])
        .Select(static line => line.Split(' ', 3, StringSplitOptions.RemoveEmptyEntries))
        .ToDictionary(
            static words => (int.Parse(words[0], CultureInfo.InvariantCulture), Enum.Parse<Check>(words[1], true)),
            static words => words[2]);

    /// <summary>The cause on the list; null for a failure that is not expected.</summary>
    internal string? CauseOf(int seed, Check check) => _causes.GetValueOrDefault((seed, check));
}
