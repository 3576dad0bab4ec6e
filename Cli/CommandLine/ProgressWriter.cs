using System.Text.RegularExpressions;

namespace Cloud.Cli.CommandLine;

/// <summary>Writes messages. On a terminal, the numbered steps of a deployment share one line.</summary>
/// <param name="output">Where they go.</param>
/// <param name="columns">The terminal's width; null for a file or a pipe, which gets a line for each step.</param>
internal sealed partial class ProgressWriter(TextWriter output, int? columns)
{
    private const string EraseLine = "\u001b[K";

    // Whether the line above the cursor is a step.
    private bool _follows;

    /// <summary>The width of the terminal on standard output; null where there is none that can erase a line.</summary>
    public static int? TerminalColumns =>
        Console.IsOutputRedirected || Environment.GetEnvironmentVariable("TERM") == "dumb" || Console.WindowWidth < 2
            ? null
            : Console.WindowWidth;

    /// <summary>Writes a message.</summary>
    public void Write(string message)
    {
        if (columns is not { } width || Step().Match(message) is not { Success: true } step)
        {
            output.WriteLine(message);
            _follows = false;
            return;
        }

        // Each write ends its line, so that an error can follow at any time. The next step moves the cursor up.
        // A line that wraps would leave its start behind, so the name of the step is cut.
        string name = message[..step.Index];
        string line = name[..Math.Clamp(width - 1 - step.Length, 0, name.Length)] + step.Value;
        output.WriteLine(_follows ? $"\u001b[A{line}{EraseLine}" : line);
        _follows = true;
    }

    [GeneratedRegex(@" \(step \d+ of \d+\)$")]
    private static partial Regex Step();
}
