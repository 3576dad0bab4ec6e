using System.Collections.Immutable;
using Cloud.Protocol.Messages;

namespace Cloud.Consensus.Ports;

/// <summary>What a validator has signed by the voting rules.</summary>
/// <param name="Messages">Its votes, commits, skips and sign-offs that still count.</param>
/// <param name="IsComplete">False if its store or its signer has failed, so that asking again can help.</param>
/// <param name="CommittedSlot">The slot of its newest commit, whose tally has the certificate; null for none.</param>
internal sealed record VoteAnswer(ImmutableArray<VotingMessage> Messages, bool IsComplete, ulong? CommittedSlot);
