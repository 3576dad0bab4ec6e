using System.Collections.Immutable;
using Cloud.L1.Client;

namespace Cloud.Settlement.Watching;

/// <summary>An L1 block as the <see cref="WatchLog"/> stores it.</summary>
/// <param name="Header">The block.</param>
/// <param name="Logs">The rollup contract's logs in it.</param>
/// <param name="Ordinal">How many blocks up to this one have such logs. A lost record shows as a jump.</param>
internal sealed record LoggedBlock(L1Block Header, ImmutableArray<L1Log> Logs, ulong Ordinal);
