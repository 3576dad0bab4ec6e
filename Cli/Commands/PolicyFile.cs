using System.Reflection;
using Cloud.Execution.Ordering;

namespace Cloud.Cli.Commands;

/// <summary>A team's own assembly with a builder's ordering policy.</summary>
internal static class PolicyFile
{
    private const string Remedy =
        $"name a .NET assembly with one public class that implements {nameof(IBuilderPolicy)} and takes no arguments";

    /// <summary>Makes the policy of an assembly; null where that fails, and then that was said.</summary>
    public static IBuilderPolicy? Load(Terminal terminal, FileInfo file)
    {
        try
        {
            Type[] found = Array.FindAll(
                Assembly.LoadFrom(file.FullName).GetExportedTypes(),
                static type => !type.IsAbstract && type.IsAssignableTo(typeof(IBuilderPolicy)));
            if (found is [var only])
            {
                return (IBuilderPolicy?)Activator.CreateInstance(only);
            }

            terminal.Fail($"{file.FullName} has {found.Length} policies", Remedy);
        }
        catch (Exception exception) when (exception is IOException or BadImageFormatException or TypeLoadException
            or MissingMethodException or TargetInvocationException or ArgumentException)
        {
            terminal.Fail($"{file.FullName} cannot be loaded: {exception.GetBaseException().Message.Trim()}", Remedy);
        }

        return null;
    }
}
