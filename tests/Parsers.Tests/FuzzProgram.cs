using SharpFuzz;

namespace Cloud.Parsers.Tests;

/// <summary>The program behind fuzz.sh.</summary>
internal static class FuzzProgram
{
    private static void Main(string[] arguments)
    {
        switch (arguments)
        {
            case ["seed", var folder]:
                File.WriteAllLines($"{folder}/tokens", Target.Tokens.Select(static token =>
                    $"\"{string.Concat(token.Select(static letter => $"\\x{(int)letter:x2}"))}\""));
                foreach ((string name, Func<Target> open) in Target.All)
                {
                    using Target target = open();
                    string seeds = Directory.CreateDirectory($"{folder}/seeds/{name}").FullName;
                    foreach ((int number, byte[] seed) in target.Seeds().Index())
                    {
                        File.WriteAllBytes($"{seeds}/{number}", seed);
                    }
                }

                break;
            case ["repeat", var name, .. var files]:
                using (Target target = Target.All[name]())
                {
                    foreach (string file in files)
                    {
                        Console.WriteLine($"{file}: {Record.Exception(() => target.Accepts(File.ReadAllBytes(file)))}");
                    }
                }

                break;
            case ["fuzz", var name]:
                // Instrumented code can run only inside the callback.
                Lazy<Target> fuzzed = new(Target.All[name]);
                Fuzzer.OutOfProcess.Run(stream =>
                {
                    using MemoryStream input = new();
                    stream.CopyTo(input);
                    fuzzed.Value.Accepts(input.ToArray());
                });
                break;
            default:
                throw new ArgumentException("Start this program through fuzz.sh.", nameof(arguments));
        }
    }
}
