using System.Reflection;

namespace Cloud.Gateway.Metrics;

/// <summary>The version that a gateway reports.</summary>
internal static class ProductVersion
{
    /// <summary>Only our programs are stamped with their commit. Inside another program it is the library's.</summary>
    public static string Current { get; } = Read(typeof(ProductVersion).Assembly, Assembly.GetEntryAssembly());

    private static string Read(Assembly library, Assembly? program) =>
        (program is not null && ProductOf(program) == ProductOf(library) ? program : library)
            .GetCustomAttribute<AssemblyInformationalVersionAttribute>()?.InformationalVersion ?? "unknown";

    private static string? ProductOf(Assembly assembly) =>
        assembly.GetCustomAttribute<AssemblyProductAttribute>()?.Product;
}
