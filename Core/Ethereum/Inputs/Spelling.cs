namespace Cloud.Ethereum.Inputs;

/// <summary>Finds the name that somebody meant.</summary>
public static class Spelling
{
    /// <summary>The known name that is nearest to a misspelled one.</summary>
    /// <param name="word">What was written.</param>
    /// <param name="known">The names that there are.</param>
    /// <returns>The name; null where none is alike: more than a third of the letters would have to change.</returns>
    public static string? Nearest(string word, IEnumerable<string> known)
    {
        ArgumentNullException.ThrowIfNull(word);
        ArgumentNullException.ThrowIfNull(known);
        string? nearest = null;
        int least = Math.Max(1, word.Length / 3) + 1;
        foreach (string name in known)
        {
            int distance = Distance(word, name);
            if (distance < least)
            {
                (nearest, least) = (name, distance);
            }
        }

        return nearest;
    }

    /// <summary>Levenshtein's distance; letter case and the separators - and _ do not count.</summary>
    private static int Distance(string left, string right)
    {
        string from = Plain(left);
        string to = Plain(right);
        int[] row = [.. Enumerable.Range(0, to.Length + 1)];
        for (int i = 1; i <= from.Length; i++)
        {
            int diagonal = row[0];
            row[0] = i;
            for (int j = 1; j <= to.Length; j++)
            {
                int above = row[j];
                row[j] = Math.Min(Math.Min(above, row[j - 1]) + 1, diagonal + (from[i - 1] == to[j - 1] ? 0 : 1));
                diagonal = above;
            }
        }

        return row[^1];
    }

    private static string Plain(string name) => name.Replace("_", "", StringComparison.Ordinal).Replace("-", "", StringComparison.Ordinal).ToUpperInvariant();
}
