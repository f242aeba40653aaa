namespace Barnabas.Broker.Sharing;

/// <summary>A fetch in a <see cref="FetchQueue"/>, with the version at which it last found nothing.</summary>
internal readonly record struct QueuedFetch(WaitingFetch Wait, long SeenVersion);
