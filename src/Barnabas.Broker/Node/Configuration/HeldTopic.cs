namespace Barnabas.Broker.Configuration;

/// <summary>A topic of which a broker keeps more than its metadata says, because that metadata may have been rolled back.</summary>
/// <param name="Id">The topic's id.</param>
/// <param name="Name">The topic's name.</param>
/// <param name="Reason">What the new metadata does to the topic.</param>
/// <param name="RetentionMs">The earlier <c>retention.ms</c>.</param>
/// <param name="RetentionBytes">The earlier <c>retention.bytes</c>.</param>
internal sealed record HeldTopic(Guid Id, string Name, HoldReason Reason, long RetentionMs, long RetentionBytes);

/// <summary>For every reason, a replica that leaves the broker is set aside. The names are stored on disk.</summary>
internal enum HoldReason
{
    /// <summary>The topic's offsets, share state and remote segments stay.</summary>
    Missing,

    /// <summary>A replica has left this broker.</summary>
    Moved,

    /// <summary>The longer retention applies.</summary>
    ShorterRetention,

    /// <summary>Retention and compaction are paused.</summary>
    OtherCleanup,
}
