using System.Runtime.CompilerServices;
using Cloud.Legacy;

namespace Cloud.Tests;

/// <summary>Does for tests that open a rollup's parts alone what a program does at its start.</summary>
internal static class OlderContractsStartup
{
    [ModuleInitializer]
    internal static void Register() => OlderContracts.Register();
}
