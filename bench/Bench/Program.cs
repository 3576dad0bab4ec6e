using System.CommandLine;
using System.Text.Json;
using BenchmarkDotNet.Configs;
using BenchmarkDotNet.Jobs;
using BenchmarkDotNet.Running;
using BenchmarkDotNet.Toolchains.InProcess.NoEmit;
using Cloud.Bench.Clients;
using Cloud.Bench.Gateway;
using Cloud.Ethereum.Crypto;

namespace Cloud.Bench;

internal static class Program
{
    private static readonly JsonSerializerOptions JsonOptions = new(JsonSerializerDefaults.Web) { WriteIndented = true };

    private static Task<int> Main(string[] arguments)
    {
        if (arguments is [SubscriberSwarm.Verb, ..])
        {
            return Task.FromResult(SubscriberSwarm.Run(arguments.AsSpan(1)));
        }

        if (arguments is [RpcClients.Verb, ..])
        {
            return Task.FromResult(RpcClients.Run(arguments.AsSpan(1)));
        }

        ISubject[] subjects =
        [
            .. typeof(Program).Assembly.GetTypes()
                .Where(type => type is { IsClass: true, IsAbstract: false } && type.IsAssignableTo(typeof(ISubject)))
                .Select(type => (ISubject)Activator.CreateInstance(type)!)
                .OrderBy(subject => subject.Name, StringComparer.Ordinal),
        ];

        Argument<string> name = new("subject")
        {
            Description = "What to measure: all - writes the figures of docs/benchmarks.md; "
                + "dev - the development chain beside anvil's start; "
                + string.Join("; ", subjects.Select(subject => $"{subject.Name} - {subject.Summary}")),
        };
        Option<FileInfo?> json = new("--json") { Description = "Write the measurements to this file as an array of {name, ours, peer, ratio, unit}" };
        Option<double> seconds = new("--seconds") { Description = "Approximate duration of each measurement", DefaultValueFactory = _ => 0.5 };
        Option<bool> isShort = new("--short")
        {
            Description = "Only show that the subject works: small sizes, no goals, and figures that mean nothing",
        };
        Option<int> port = new("--port")
        {
            Description = "For cluster and ingest: the first port; the 210 above it are used too",
            DefaultValueFactory = _ => 8500,
        };
        Option<bool> precise = new("--precise") { Description = "Run the subject's BenchmarkDotNet benchmarks instead; takes minutes" };
        Option<string?> cell = new("--cell")
        {
            Description = "For economics, flood, interfaces, realistic and worst: only names with this text",
        };
        Option<int> delay = new("--database-delay")
        {
            Description = "For cluster: compare it with itself, with this many ms on each round trip to the database",
        };
        Option<FileInfo> node = new("--program")
        {
            Description = "For the subjects that start a node: the preconf-cloud.dll to start",
        };
        node.AcceptExistingOnly();
        delay.Validators.Add(result =>
        {
            if (result.GetValueOrDefault<int>() is < 0 or > 100)
            {
                result.AddError("--database-delay takes 0 to 100.");
            }
        });
        name.Validators.Add(result =>
        {
            string given = result.GetValueOrDefault<string>();
            if (subjects.All(subject => subject.Name != given))
            {
                result.AddError($"There is no subject '{given}'. Choose one of: {string.Join(", ", subjects.Select(subject => subject.Name))}.");
            }
        });
        seconds.Validators.Add(result =>
        {
            if (result.GetValueOrDefault<double>() is not (>= 0.01 and <= 60))
            {
                result.AddError("--seconds takes 0.01 to 60.");
            }
        });
        json.Validators.Add(result =>
        {
            if (result.GetValueOrDefault<FileInfo?>()?.Directory is { Exists: false } folder)
            {
                result.AddError($"--json: there is no folder {folder.FullName}. Create it, or name another file.");
            }
        });

        Command command = ScriptCommand.Create("./bench.sh", "Measures parts of Preconf Cloud, next to a peer where there is one. A ratio above 1 means that ours is better.");
        command.Add(name);
        command.Add(json);
        command.Add(seconds);
        command.Add(isShort);
        command.Add(port);
        command.Add(precise);
        command.Add(cell);
        command.Add(delay);
        command.Add(node);
        Func<ParseResult, RealisticOptions> realistic = RealisticOptions.AddTo(command);
        command.SetAction((parsed, cancellation) =>
        {
            ISubject subject = subjects.Single(subject => subject.Name == parsed.GetValue(name));
            TimeSpan budget = TimeSpan.FromSeconds(parsed.GetValue(isShort) ? 0.01 : parsed.GetValue(seconds));
            return parsed.GetValue(precise)
                ? Task.FromResult(RunPrecisely(subject))
                : RunAsync(
                    subject,
                    new(budget, Console.Out)
                    {
                        IsShort = parsed.GetValue(isShort),
                        Port = parsed.GetValue(port),
                        Cell = parsed.GetValue(cell) ?? "",
                        DatabaseDelayMs = parsed.GetValue(delay),
                        Node = parsed.GetValue(node)?.FullName ?? BenchRun.BuiltNode,
                        Realistic = realistic(parsed),
                    },
                    parsed.GetValue(json),
                    cancellation);
        });
        return ScriptCommand.RunAsync(command, arguments);
    }

    private static async Task<int> RunAsync(ISubject subject, BenchRun run, FileInfo? json, CancellationToken cancellation)
    {
        int code = 0;

        // The longest subject, realistic, takes under two hours.
        TimeSpan limit = run.Size(TimeSpan.FromHours(6), TimeSpan.FromMinutes(30));
        using CancellationTokenSource timeout = CancellationTokenSource.CreateLinkedTokenSource(cancellation);
        timeout.CancelAfter(limit);
        try
        {
            await subject.RunAsync(run, timeout.Token);
        }
        catch (OperationCanceledException) when (timeout.IsCancellationRequested)
        {
            Console.Error.WriteLine(
                cancellation.IsCancellationRequested ? "interrupted" : $"error: it has not ended in {limit}");
            code = 1;
        }
        catch (Exception e) when (e is NativeLibraryMissingException or GoalMissedException)
        {
            Console.Error.WriteLine($"error: {e.Message}");
            code = 1;
        }

        if (json is not null)
        {
            await File.WriteAllTextAsync(json.FullName, JsonSerializer.Serialize(run.Measurements, JsonOptions) + "\n", cancellation);
        }

        return code;
    }

    private static int RunPrecisely(ISubject subject)
    {
        if (subject.PreciseBenchmarks.Count == 0)
        {
            Console.Error.WriteLine($"The subject {subject.Name} has no BenchmarkDotNet benchmarks. Leave out --precise.");
            return 1;
        }

        // In this process: a generated project would not find the native libraries.
        ManualConfig config = ManualConfig.Create(DefaultConfig.Instance)
            .AddJob(Job.ShortRun.WithToolchain(InProcessNoEmitToolchain.Instance))
            .WithArtifactsPath(Path.Combine(Path.GetTempPath(), "preconf-bench"));
        foreach (Type type in subject.PreciseBenchmarks)
        {
            BenchmarkRunner.Run(type, config);
        }

        return 0;
    }
}
