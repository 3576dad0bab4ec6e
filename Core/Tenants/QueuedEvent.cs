namespace Cloud.Tenants;

/// <summary>An event as a gateway hands it to the webhook queue.</summary>
/// <param name="Name">Its name in the status API.</param>
/// <param name="Data">Its document, as JSON.</param>
/// <param name="Identity">A hash that every gateway derives alike; 0 for an event about the gateway itself.</param>
[GenerateSerializer, Immutable, Alias("SourceEvent")]
internal sealed record SourceEvent(string Name, string Data, long Identity);

/// <summary>An event in the webhook queue. Its id never changes again.</summary>
/// <param name="Number">Its place in the queue, from 1.</param>
/// <param name="Id">What receivers see.</param>
/// <param name="Name">Its name in the status API.</param>
/// <param name="Data">Its document, as JSON.</param>
[GenerateSerializer, Immutable, Alias("QueuedEvent")]
internal sealed record QueuedEvent(long Number, string Id, string Name, string Data);
