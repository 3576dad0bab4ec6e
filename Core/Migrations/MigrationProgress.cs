namespace Cloud.Migrations;

internal static class MigrationProgress
{
    /// <summary>Turns shares from 0 to 1 into one line when a change begins, and one for each fifth of it.</summary>
    internal static Action<double> Of(string change, Action<string>? say)
    {
        int fifths = -1;
        return share =>
        {
            if ((int)(share * 5) > fifths)
            {
                fifths = (int)(share * 5);
                say?.Invoke($"migration: {change}, {fifths * 20}%");
            }
        };
    }
}
