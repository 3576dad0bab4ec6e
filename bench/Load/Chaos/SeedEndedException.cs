namespace Cloud.Load.Chaos;

/// <summary>A check has failed on which all later ones depend.</summary>
internal sealed class SeedEndedException(Check check, string what) : Exception(what)
{
    internal Check Check => check;
}
