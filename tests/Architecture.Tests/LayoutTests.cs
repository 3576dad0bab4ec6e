using System.Text.RegularExpressions;
using System.Xml.Linq;

namespace Cloud.Architecture.Tests;

public sealed partial class LayoutTests
{
    /// <summary>A project may use only projects that stand before it. The program is last: where no L1 is named, it starts one of <c>DevNet</c>, which production start-up in <c>Silo</c> does not know.</summary>
    private static readonly string[] Order =
    [
        "Ethereum", "Protocol", "Client", "Storage", "Duties", "Execution", "L1", "Bridge", "Deployment", "Settlement",
        "Legacy", "GplContracts", "Traffic", "Replica", "Builder", "Consensus", "Network", "Batches", "Tenants",
        "Grains.Interfaces", "Grains", "Gateway", "Explorer", "Migrations", "Silo", "Fleet", "Cli", "DevNet", "Testing",
        "Host",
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

    [Theory]
    [InlineData("Batches", "Silo", "Silo/Pipeline/PipelineSiloBuilderExtensions.cs")]
    [InlineData("Explorer", "Silo", "Silo/Hosting/HostServices.cs")]
    [InlineData("Fleet", "Host", "Host/Node.cs")]
    public void Only_one_file_of_the_start_up_names_the_project_of_a_feature(string feature, string user, string file)
    {
        Assert.Equal(
            [user],
            Repository.ProductProjects.Where(one => References(one.Value).Contains(feature)).Select(one => one.Key));
        Assert.Equal(
            [file],
            Repository.ProductProjects.Keys.Except([feature]).SelectMany(Repository.SourceFiles)
                .Where(source => File.ReadAllText(source).Contains($"Cloud.{feature}", StringComparison.Ordinal))
                .Select(Repository.Relative));
    }

    [Fact]
    public void Domain_code_never_sees_a_grain()
    {
        // Tenants uses the serializer of Orleans.
        IEnumerable<string> domain = Order.TakeWhile(static project => project != "Tenants");
        List<string> violations = [];
        foreach (string project in domain)
        {
            violations.AddRange(Repository.SourceFiles(project)
                .Where(source => OrleansUsing().IsMatch(File.ReadAllText(source)))
                .Select(Repository.Relative));
        }

        Assert.Empty(violations);
    }

    [Fact]
    public void Consensus_and_network_do_not_reference_orleans()
    {
        Queue<string> projects = new(["Consensus", "Batches", "Network"]);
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
    public void Only_the_choice_of_the_role_reads_the_role() => Assert.Equal(
        ["Silo/Roles/RoleChoice.cs"],
        Repository.SourceFiles("Silo")
            .Where(source => RoleUse().IsMatch(File.ReadAllText(source)))
            .Select(Repository.Relative));

    [Fact]
    public void Outside_the_silo_a_role_is_named_only_where_it_is_set() => Assert.Equal(
        [
            "Cli/Commands/BuilderCommand.cs", "Fleet/HostedTerms.cs", "Host/RunOptions.cs",
            "Testing/Clusters/SiloCluster.cs",
        ],
        Repository.ProductProjects.Keys.Except(["Silo"]).SelectMany(Repository.SourceFiles)
            .Where(source => RoleName().IsMatch(File.ReadAllText(source)))
            .Select(Repository.Relative).Order(StringComparer.Ordinal));

    [Theory]
    [InlineData("Ethereum")]
    [InlineData("Protocol")]
    public void The_rules_use_no_package_no_file_and_no_clock(string project)
    {
        Assert.Empty(Repository.ProductProjects[project].Descendants("PackageReference"));
        List<string> violations = [];
        foreach (string source in Repository.SourceFiles(project))
        {
            string text = File.ReadAllText(source);
            if (ClockOrFile().Match(text) is { Success: true } match && !Repository.Relative(source).StartsWith("Core/Ethereum/Crypto/", StringComparison.Ordinal))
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
    public void A_namespace_is_that_of_the_folder_unless_the_type_is_released() => Assert.Empty(
        from project in Repository.ProductProjects
        let root = project.Value.Descendants("RootNamespace").SingleOrDefault()?.Value ?? $"Cloud.{project.Key}"
        from source in SourceFile.Of(project.Key)
        let wanted = string.Join('.', [root, .. source.Path.Split('/')[..^1]])
        where source.Namespace.Length > 0 && source.Namespace != wanted
        where !source.PublicTypes.Intersect(ReleasedTypeTests.Released).Any()
        select $"{project.Key}/{source.Path}: {source.Namespace}, not {wanted}");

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
        + @"|\)\s+: I(Archive|Committees|\w+Tallies|FeedSender|Peer|Publisher|Slasher|Validators?"
        + @"|Gossip|Handover|Membership|SyncStatus)\b")]
    private static partial Regex SiloWide();

    /// <summary>A role by name or by type, the watchtower's key, or a test of whether there are keys.</summary>
    [GeneratedRegex(@"\bParticipation\.\w|\bSiloRole\.(Silo|Gateway)\b|(?<!Settings|_settings)\.Watchtower\b"
        + @"|\b_?keys(\?\.|!\.| is (not )?(null|\{))|\b(is|as) (not )?\w+Role\b")]
    private static partial Regex RoleUse();

    [GeneratedRegex(@"\b(Participation|SiloRole)\.\w")]
    private static partial Regex RoleName();

    [GeneratedRegex(@"\b(DateTime(Offset)?\.(Utc)?Now|Stopwatch\.|File\.|Directory\.|Environment\.TickCount|Socket|HttpClient)\b?", RegexOptions.CultureInvariant)]
    private static partial Regex ClockOrFile();

    [GeneratedRegex(@"\[LoggerMessage\(\s*(?:EventId\s*=\s*)?(\d+)", RegexOptions.CultureInvariant)]
    private static partial Regex EventId();

    [GeneratedRegex(@"\b(DateTime|DateTimeOffset)\.(UtcNow|Now)\b|\bThread\.Sleep\(|\bTask\.Delay\([^,()]+\)", RegexOptions.CultureInvariant)]
    private static partial Regex WallClock();
}
