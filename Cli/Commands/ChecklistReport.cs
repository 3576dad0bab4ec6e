using System.Text.Json;
using Cloud.Deployment.Checklists;

namespace Cloud.Cli.Commands;

/// <summary>The checklist for real money, alike in every command.</summary>
internal static class ChecklistReport
{
    public static List<ChecklistItem> Read(JsonElement items) =>
        items.Deserialize<List<ChecklistItem>>(JsonSerializerOptions.Web)!;

    public static void Write(Terminal terminal, List<ChecklistItem> items)
    {
        terminal.Say("checklist for real money:");
        items.ForEach(item => terminal.Say(item.ToString()));
    }
}
