using System.Collections.Immutable;
using Cloud.Protocol.Messages;

namespace Cloud.Grains.Interfaces.Validators;

/// <summary>What a validator has signed by the voting rules.</summary>
/// <param name="Messages">The votes, commits, skips and sign-offs that still count.</param>
/// <param name="IsComplete">False if its store or its signer has failed, so that asking again can help.</param>
/// <param name="CommittedSlot">The slot of its newest commit; null for none.</param>
[GenerateSerializer]
[Immutable]
[Alias("VoteReply")]
public sealed record VoteReply(
    [property: Id(0)] ImmutableArray<VotingMessage> Messages,
    [property: Id(1)] bool IsComplete,
    [property: Id(2)] ulong? CommittedSlot);
