using System.Reflection;
using System.Text.RegularExpressions;
using Cloud.Ethereum.Transactions;
using Cloud.Execution.Ordering;
using Cloud.Harness;
using Microsoft.CodeAnalysis;
using Microsoft.CodeAnalysis.CSharp;

namespace Cloud.Testing.Tests;

/// <summary>The programs in the user docs of the last release, taken from its commit, against today's code.</summary>
[Trait("Category", "EndToEnd")]
[Trait("Time", "Driven")]
public sealed class ReleasedProgramTests
{
    private const string Release = "30d341c2";

    // What a project of dotnet new xunit has.
    private const string ImplicitUsings = """
        global using System;
        global using System.Collections.Generic;
        global using System.Linq;
        global using System.Threading.Tasks;
        global using Xunit;
        """;

    private static readonly TimeSpan Limit = TimeSpan.FromMinutes(15);

    private static CancellationToken Token => TestContext.Current.CancellationToken;

    [Theory]
    [InlineData(0)]
    [InlineData(1)]
    public async Task A_program_with_a_test_chain_compiles_and_runs(int number)
    {
        string[] programs = await ReadProgramsAsync("docs/build/test-chain.md", "csharp");
        Assert.Equal(2, programs.Length);

        // Only the page's first program shows the usings.
        string usings = number == 0 ? "" : programs[0].Split("\n\n")[0];
        MethodInfo main = Compile(usings + programs[number], OutputKind.ConsoleApplication).EntryPoint!;
        await Task.Run(() => main.Invoke(null, [Array.Empty<string>()]), Token).WaitAsync(Limit, Token);
    }

    [Fact]
    public async Task The_builder_policy_compiles_and_orders()
    {
        string program = Assert.Single(await ReadProgramsAsync("docs/operate/builders.md", "csharp"));
        Type type = Assert.Single(Compile(program, OutputKind.DynamicallyLinkedLibrary).GetExportedTypes());
        BuilderCandidate small = Candidate(21_000);
        BuilderCandidate large = Candidate(50_000);
        Assert.Equal([small, large], ((IBuilderPolicy)Activator.CreateInstance(type)!).Order([large, small]));

        static BuilderCandidate Candidate(ulong gas) =>
            new(TestAccount.Of(0).Sign(new TransactionFields { ChainId = 1, GasLimit = gas }), default);
    }

    /// <summary>The tests of the guides run today's scripts. This runs the old ones, as far as they differ.</summary>
    [Theory]
    [InlineData("docs/build/first-transaction.md")]
    [InlineData("docs/build/bridge.md")]
    public async Task The_scripts_that_the_guides_have_changed_still_run(string page)
    {
        string[] scripts = await ReadProgramsAsync(page, "js");
        string today = await File.ReadAllTextAsync(Checkout.PathOf(page), Token);
        int last = Array.FindLastIndex(scripts, script => !today.Contains(script, StringComparison.Ordinal));
        await using PreconfCloud cloud =
            await PreconfCloud.StartAsync(new() { Plan = PreconfCloudOptions.Quick }, Token);
        Dictionary<string, string?> user = new()
        {
            ["PRECONF_URL"] = $"{cloud.Address}".TrimEnd('/'),
            ["PRECONF_L1"] = $"{cloud.L1!.Address}",
            ["PRECONF_L1_KEY"] = TestAccount.Of(0).PrivateKey,
            ["ROLLUP"] = $"{cloud.Deployment.Genesis.Rollup}",
        };
        string folder = Directory.CreateTempSubdirectory("released-").FullName;
        try
        {
            Directory.CreateSymbolicLink(
                Path.Combine(folder, "node_modules"), Checkout.PathOf("tests/clients/node_modules"));
            Assert.NotEmpty(scripts[..(last + 1)]);
            foreach (string script in scripts[..(last + 1)])
            {
                string name = script.StartsWith("// chains.mjs", StringComparison.Ordinal) ? "chains.mjs" : "step.mjs";
                await File.WriteAllTextAsync(Path.Combine(folder, name), script, Token);
                await Command.OutputAsync(folder, user, "node", name).WaitAsync(Limit, Token);
            }
        }
        finally
        {
            Directory.Delete(folder, recursive: true);
        }
    }

    /// <summary>The changelog has this break: without L1 or a committee, nothing is valid.</summary>
    [Fact]
    public async Task The_verifiers_script_runs_and_no_longer_calls_an_unchecked_proof_valid()
    {
        string script = Assert.Single(await ReadProgramsAsync("clients/verify/README.md", "js"))
            .Replace("preconf-cloud-verify", "./src/verify.ts", StringComparison.Ordinal)
            .Replace("'0x…'", "JSON.parse(text).rollup", StringComparison.Ordinal);
        const string Text = "const text = (await import('node:fs')).readFileSync('tests/sample-proof.json', 'utf8');";
        string[] arguments = ["--import", "tsx", "--input-type=module", "--eval", Text + script];
        Assert.Equal("false null", (await Command.NodeJsAsync("clients/verify", arguments)).Trim());
    }

    private static async Task<string[]> ReadProgramsAsync(string page, string language)
    {
        Dictionary<string, string?> none = [];
        (int lookup, _, _) = await Command.RunAsync(Checkout.Root, none, "git", "cat-file", "-e", Release);
        Assert.SkipWhen(lookup != 0, $"this copy lacks the commit {Release}");
        string text = await Command.OutputAsync(Checkout.Root, none, "git", "show", $"{Release}:{page}");
        return
        [
            .. Regex.Matches(text, $"^```{language}\n(.*?)^```$", RegexOptions.Multiline | RegexOptions.Singleline)
                .Select(static block => block.Groups[1].Value),
        ];
    }

    private static Assembly Compile(string program, OutputKind kind)
    {
        string[] libraries = ((string)AppContext.GetData("TRUSTED_PLATFORM_ASSEMBLIES")!).Split(Path.PathSeparator);
        CSharpCompilation compilation = CSharpCompilation.Create(
            $"Program{Guid.NewGuid():N}",
            [Parse(ImplicitUsings), Parse(program)],
            libraries.Select(static file => MetadataReference.CreateFromFile(file)),
            new CSharpCompilationOptions(kind));
        using MemoryStream image = new();
        Assert.Empty(
            from found in compilation.Emit(image, cancellationToken: Token).Diagnostics
            where found.Severity == DiagnosticSeverity.Error
            select $"{found}");
        return Assembly.Load(image.ToArray());

        static SyntaxTree Parse(string text) => CSharpSyntaxTree.ParseText(text, cancellationToken: Token);
    }
}
