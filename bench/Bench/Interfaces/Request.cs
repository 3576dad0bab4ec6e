using System.Text.RegularExpressions;

namespace Cloud.Bench.Interfaces;

/// <summary>A line of requests.txt.</summary>
/// <param name="Name">A JSON-RPC method, <c>GET</c> or <c>cloud</c>.</param>
/// <param name="Text">Its parameters, route or words, with variables such as <c>$hash</c>.</param>
/// <param name="IsLarge">Whether it is the large input of another line.</param>
internal sealed partial record Request(string Name, string Text, bool IsLarge)
{
    internal bool IsOfBlock => BlockVariable().IsMatch(Text);

    internal string Title => Name is "GET" or "cloud" ? $"{Name} {TitleEnd().Replace(Text, "")}".TrimEnd() : Name;

    internal static IEnumerable<Request> ReadAll()
    {
        using StreamReader file = new(typeof(Request).Assembly.GetManifestResourceStream("requests.txt")!);
        return
        [
            .. from line in file.ReadToEnd().Split('\n')
               let parts = Line().Match(line).Groups
               where parts[0].Success
               select new Request(parts[2].Value, parts[3].Value, parts[1].Success),
        ];
    }

    internal string Fill(Func<string, string> valueOf) => Variable().Replace(Text, name => valueOf(name.Value));

    [GeneratedRegex(@"^(large )?(\w+) (?!- )(.*)$")]
    private static partial Regex Line();

    [GeneratedRegex(@"\$[a-z]+")]
    private static partial Regex Variable();

    [GeneratedRegex(@"\$(number|height|block|hash|index|slot|chunk)\b")]
    private static partial Regex BlockVariable();

    [GeneratedRegex(@"(\?| \$| --[a-z]+ | \d).*")]
    private static partial Regex TitleEnd();
}
