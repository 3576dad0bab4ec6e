using System.Text.RegularExpressions;
using System.Xml.Linq;

namespace Cloud.Architecture.Tests;

public sealed partial class LayoutTests
{
    /// <summary>A project may use only projects that stand before it. The program is last: where no L1 is named, it starts one of <c>DevNet</c>, which production start-up in <c>Silo</c> does not know.</summary>
    private static readonly string[] Order =
    [
        "Protocol", "Storage", "Duties", "Execution", "Settlement", "GplContracts", "Traffic", "Replica", "Consensus",
        "Tenants", "Grains.Interfaces", "Grains", "Gateway", "Silo", "Cli", "EpochProver", "DevNet", "Testing", "Host",
    ];

    /// <summary>Programs outside use names in these files: they keep their namespaces wherever the files are.</summary>
    private static readonly (string Path, string Namespace)[] Released =
    [
        ("DevNet", "Cloud.Testing"),
        ("Duties/Alarms", "Cloud.Settlement.Alarms"),
        ("Duties/Spans.cs", "Cloud.Replica.Work"),
        ("Consensus/Settings/PipelineOptions.cs", "Cloud.Grains.Hosting"),
        ("Consensus/Ports/ICommitteeSource.cs", "Cloud.Grains.Committees"),
        ("Consensus/Ports/IReexecution.cs", "Cloud.Grains.Faults"),
        ("Silo/Adapters/CommitteeCache.cs", "Cloud.Grains.Committees"),
        ("Silo/Pipeline/PipelineSiloBuilderExtensions.cs", "Cloud.Grains.Hosting"),
        ("Silo/Pipeline/ReplicaOpener.cs", "Cloud.Grains.Feed"),
        ("Silo/Pipeline/SiloNode.cs", "Cloud.Grains.Feed"),
        ("Silo/Pipeline/SiloReexecution.cs", "Cloud.Grains.Faults"),
        ("Tenants/ApiScope.cs", "Cloud.Gateway.Keys"),
        ("Tenants/RateLimit.cs", "Cloud.Gateway.Limits"),
        ("Traffic/LatencyHistogram.cs", "Cloud.Testing.Load"),
        ("Traffic/LoadPercentiles.cs", "Cloud.Testing.Load"),
        ("Replica/ForkChoice", "Cloud.Replica.Chain"),
        ("Replica/Blocks", "Cloud.Replica.Chains"),
        ("Replica/Attestation", "Cloud.Replica.Node"),
        ("Replica/Head", "Cloud.Replica.Node"),
        ("Replica/Import", "Cloud.Replica.Node"),
        ("Replica/Ingress", "Cloud.Replica.Node"),
        ("Replica/Journal", "Cloud.Replica.Node"),
        ("Replica/Options", "Cloud.Replica.Node"),
        ("Replica/Production", "Cloud.Replica.Node"),
        ("Replica/Settling", "Cloud.Replica.Node"),
        ("Replica/Sync", "Cloud.Replica.Node"),
        ("Replica/Turns", "Cloud.Replica.Node"),
        ("Replica/Verdicts", "Cloud.Replica.Node"),
        ("Settlement/Sending", "Cloud.Settlement.Publishing"),
        ("Settlement/Genesis", "Cloud.Replica.Genesis"),
        ("Settlement/Deployment/RollupPlan.cs", "Cloud.Silo.Rollups"),
        ("Settlement/Deployment/RollupDeployment.cs", "Cloud.Silo.Rollups"),
    ];

    [Fact]
    public void Every_project_has_a_place_in_the_order() =>
        Assert.Empty(Repository.ProductProjects.Keys.Except(Order, StringComparer.Ordinal));

    [Fact]
    public void A_project_uses_only_what_stands_above_it()
    {
        List<string> violations = [];
        foreach ((string project, XDocument file) in Repository.ProductProjects)
        {
            foreach (string used in References(file))
            {
                if (Array.IndexOf(Order, used) >= Array.IndexOf(Order, project))
                {
                    violations.Add($"{project} uses {used}");
                }
            }
        }

        Assert.Empty(violations);
    }

    [Fact]
    public void Domain_code_never_sees_a_grain()
    {
        string[] domain = ["Protocol", "Storage", "Duties", "Execution", "Settlement", "Replica", "Consensus"];
        List<string> violations = [];
        foreach (string project in domain.Where(Repository.ProductProjects.ContainsKey))
        {
            violations.AddRange(Repository.SourceFiles(project)
                .Where(source => OrleansUsing().IsMatch(File.ReadAllText(source)))
                .Select(Repository.Relative));
        }

        Assert.Empty(violations);
    }

    [Fact]
    public void Consensus_does_not_reference_orleans()
    {
        Queue<string> projects = new(["Consensus"]);
        while (projects.TryDequeue(out string? project))
        {
            XDocument file = Repository.ProductProjects[project];
            Assert.DoesNotContain(
                file.Descendants().Attributes(), value => value.Value.Contains("Orleans", StringComparison.Ordinal));
            References(file).ToList().ForEach(projects.Enqueue);
        }
    }

    [Fact]
    public void Grains_holds_only_grains_their_states_and_their_own_parts()
    {
        Dictionary<string, string> others = Repository.SourceFiles("Grains")
            .GroupBy(source => Path.GetFileName(source).Split('.')[0], File.ReadAllText)
            .ToDictionary(type => type.Key, type => string.Concat(type));
        Assert.Empty(others.Where(file => SiloWide().IsMatch(file.Value)).Select(file => file.Key));

        // A state or a part is a type that a grain names, or that another of its parts names.
        Queue<string> owned = new(others.Where(file => GrainClass().IsMatch(file.Value)).Select(file => file.Key));
        Assert.Contains("ValidatorGrain", owned);
        while (owned.TryDequeue(out string? name))
        {
            if (others.Remove(name, out string? text))
            {
                others.Keys.Where(type => Regex.IsMatch(text, $@"\b{type}\b")).ToList().ForEach(owned.Enqueue);
            }
        }

        Assert.Empty(others.Keys);
    }

    [Fact]
    public void Only_the_choice_of_the_transport_reads_the_released_mode_flags() => Assert.Equal(
        ["Silo/Transports/TransportChoice.cs"],
        Repository.ProductProjects.Keys.SelectMany(Repository.SourceFiles)
            .Where(source => ModeFlagUse().IsMatch(File.ReadAllText(source)))
            .Select(Repository.Relative));

    [Fact]
    public void Protocol_uses_no_package_no_file_and_no_clock()
    {
        Assert.Empty(Repository.ProductProjects["Protocol"].Descendants("PackageReference"));
        List<string> violations = [];
        foreach (string source in Repository.SourceFiles("Protocol"))
        {
            string text = File.ReadAllText(source);
            if (ClockOrFile().Match(text) is { Success: true } match && !Repository.Relative(source).StartsWith("Protocol/Crypto/", StringComparison.Ordinal))
            {
                violations.Add($"{Repository.Relative(source)}: {match.Value}");
            }
        }

        Assert.Empty(violations);
    }

    [Fact]
    public void Product_code_takes_time_from_a_time_provider()
    {
        List<string> violations = [];
        foreach (string project in Repository.ProductProjects.Keys)
        {
            foreach (string source in Repository.SourceFiles(project))
            {
                if (WallClock().Match(File.ReadAllText(source)) is { Success: true } match)
                {
                    violations.Add($"{Repository.Relative(source)}: {match.Value}");
                }
            }
        }

        Assert.Empty(violations);
    }

    [Fact]
    public void A_source_file_has_the_name_of_a_type_that_it_declares()
    {
        List<string> violations = [];
        foreach (string project in Repository.ProductProjects.Keys)
        {
            foreach (string source in Repository.SourceFiles(project))
            {
                string name = Path.GetFileNameWithoutExtension(source);
                string type = name.Split('.', '{')[0];
                bool declares = Regex.IsMatch(
                    File.ReadAllText(source),
                    $@"\b(class|struct|record|interface|enum|delegate\s+[\w<>\[\]?,\s\.]+)\s+{Regex.Escape(type)}\b",
                    RegexOptions.CultureInvariant);
                if (!declares && name is not ("Program" or "AssemblyInfo" or "GlobalUsings"))
                {
                    violations.Add(Repository.Relative(source));
                }
            }
        }

        Assert.Empty(violations);
    }

    [Fact]
    public void A_namespace_is_that_of_the_folder_unless_it_was_released_as_another()
    {
        List<string> violations = [];
        foreach (string source in Repository.ProductProjects.Keys.SelectMany(Repository.SourceFiles))
        {
            string path = Repository.Relative(source);
            string folder = path[..path.LastIndexOf('/')];
            (string Path, string Namespace) released = Array.Find(Released, name => path == name.Path || path.StartsWith($"{name.Path}/", StringComparison.Ordinal));
            string expected = released.Path is null ? $"Cloud.{folder.Replace('/', '.')}"
                : path == released.Path ? released.Namespace
                : released.Namespace + folder[released.Path.Length..].Replace('/', '.');
            if (Namespace().Match(File.ReadAllText(source)) is { Success: true } match && match.Groups[1].Value != expected)
            {
                violations.Add($"{path}: {match.Groups[1].Value}, not {expected}");
            }
        }

        Assert.Empty(violations);
    }

    [Fact]
    public void The_solution_holds_every_project()
    {
        string solution = File.ReadAllText(Path.Combine(Repository.Root, "Cloud.sln")).Replace('\\', '/');
        string[] missing = [.. Repository.ProjectFiles().Select(Repository.Relative).Where(project => !solution.Contains($"\"{project}\"", StringComparison.Ordinal))];
        Assert.Empty(missing);
    }

    [Fact]
    public void Versions_of_packages_stand_in_one_place()
    {
        IEnumerable<string> violations = Repository.ProjectFiles()
            .Where(file => XDocument.Load(file).Descendants("PackageReference").Any(reference => reference.Attribute("Version") is not null))
            .Select(Repository.Relative);
        Assert.Empty(violations);
    }

    [Fact]
    public void A_type_uses_an_event_id_of_its_log_once()
    {
        // A partial type is several files, so that the compiler's own check, which looks at one declaration, does not see all of it.
        (string Type, string Id)[] ids =
        [
            .. from project in Repository.ProductProjects.Keys
            from source in Repository.SourceFiles(project)
            let type = $"{Repository.Relative(Path.GetDirectoryName(source)!)}/{Path.GetFileName(source).Split('.')[0]}"
            from Match use in EventId().Matches(File.ReadAllText(source))
            select (type, use.Groups[1].Value),
        ];
        Assert.NotEmpty(ids);
        Assert.Empty(ids.GroupBy(used => used).Where(used => used.Count() > 1).Select(used => $"{used.Key.Type} uses {used.Key.Id} {used.Count()} times"));
    }

    private static IEnumerable<string> References(XDocument project) => project.Descendants("ProjectReference")
        .Select(reference => Path.GetFileNameWithoutExtension(reference.Attribute("Include")!.Value.Replace('\\', '/')));

    [GeneratedRegex(@"^using Orleans\b", RegexOptions.Multiline | RegexOptions.CultureInvariant)]
    private static partial Regex OrleansUsing();

    [GeneratedRegex(@"\bclass \w+Grain\b")]
    private static partial Regex GrainClass();

    /// <summary>Start-up of a silo, its streams, and adapters that implement a port of Consensus.</summary>
    [GeneratedRegex(@"ISilo(Builder|Lifecycle|Status)|IStreamProvider"
        + @"|\)\s+: I(Archive|Committees|\w+Tallies|FeedSender|Peer|Publisher|Slasher|Transport|Validators?)\b")]
    private static partial Regex SiloWide();

    [GeneratedRegex(@"\.(IsAlone|HasOtherSilos|SpreadsValidators|BacksOff)\b"
        + @"|\b(IsAlone|HasOtherSilos|SpreadsValidators|BacksOff)(:| = )")]
    private static partial Regex ModeFlagUse();

    [GeneratedRegex(@"^namespace ([\w.]+);", RegexOptions.Multiline | RegexOptions.CultureInvariant)]
    private static partial Regex Namespace();

    [GeneratedRegex(@"\b(DateTime(Offset)?\.(Utc)?Now|Stopwatch\.|File\.|Directory\.|Environment\.TickCount|Socket|HttpClient)\b?", RegexOptions.CultureInvariant)]
    private static partial Regex ClockOrFile();

    [GeneratedRegex(@"\[LoggerMessage\(\s*(?:EventId\s*=\s*)?(\d+)", RegexOptions.CultureInvariant)]
    private static partial Regex EventId();

    [GeneratedRegex(@"\b(DateTime|DateTimeOffset)\.(UtcNow|Now)\b|\bThread\.Sleep\(|\bTask\.Delay\([^,()]+\)", RegexOptions.CultureInvariant)]
    private static partial Regex WallClock();
}
