using System.Runtime.CompilerServices;

// Programs that were compiled against a release look for this type in this assembly.
[assembly: TypeForwardedTo(typeof(Cloud.Silo.Builders.BuilderSettings))]
