namespace Cloud.Deployment.Checklists;

/// <summary>One line of the checklist for real money.</summary>
/// <param name="Name">What it is about.</param>
/// <param name="IsMet">Null where the caller cannot know.</param>
/// <param name="Text">What was found, and what to do if that is not enough.</param>
internal sealed record ChecklistItem(string Name, bool? IsMet, string Text)
{
    /// <summary>A line for a terminal.</summary>
    public override string ToString() =>
        $"{IsMet switch { true => "ok  ", false => "OPEN", null => "?   " }} {Name,-13} {Text}";
}
