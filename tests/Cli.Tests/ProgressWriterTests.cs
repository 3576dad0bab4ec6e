using Cloud.Cli.CommandLine;

namespace Cloud.Cli.Tests;

public sealed class ProgressWriterTests
{
    private static readonly string[] Messages =
        ["deploying the portal (step 1 of 3)", "resuming", "funding (step 2 of 3)", "done (step 3 of 3)", "running"];

    [Fact]
    public void A_file_gets_a_line_for_each_step() => Assert.Equal(Messages, Written(columns: null));

    [Fact]
    public void On_a_terminal_a_step_replaces_the_step_before_it_and_no_other_message() => Assert.Equal(
        [Messages[0], "resuming", Messages[2], $"\u001b[A{Messages[3]}\u001b[K", "running"], Written(columns: 80));

    [Fact]
    public void A_step_does_not_wrap_and_keeps_its_number() =>
        Assert.Equal("deploying (step 1 of 3)", Written(columns: 24)[0]);

    private static string[] Written(int? columns)
    {
        using StringWriter output = new();
        Array.ForEach(Messages, new ProgressWriter(output, columns).Write);
        return output.ToString().Split('\n', StringSplitOptions.RemoveEmptyEntries);
    }
}
