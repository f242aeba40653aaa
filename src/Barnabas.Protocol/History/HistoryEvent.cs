namespace Barnabas.Protocol.History;

/// <summary>Something that happened, in plain words. Immutable.</summary>
/// <param name="TimeMs">When it last happened, in milliseconds since the epoch.</param>
/// <param name="NodeId">The broker where it happened, or <see cref="Controller"/>.</param>
/// <param name="Text">One line without control characters. It may quote clients, so it is never markup.</param>
internal sealed record HistoryEvent(long TimeMs, int NodeId, string Text)
{
    /// <summary>The node id of decisions in the metadata log.</summary>
    public const int Controller = -1;

    /// <summary>The node id of what a client has reported. Brokers never send it.</summary>
    public const int Client = -2;

    /// <summary>The topic concerned, if any.</summary>
    public string? Topic { get; init; }

    /// <summary>The partition concerned, or -1.</summary>
    public int Partition { get; init; } = -1;

    /// <summary>How many events of this kind occurred in a row. The text is that of the last.</summary>
    public long Count { get; init; } = 1;

    /// <summary>The metadata log offset of a controller's decision, which identifies it on every broker; otherwise -1.</summary>
    public long MetadataOffset { get; init; } = -1;
}
