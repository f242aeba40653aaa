namespace Barnabas.Storage.Tiering.Catalog;

/// <summary>A remote segment, and the offset (exclusive) up to which its records belong to a replica's history.</summary>
internal readonly record struct RemoteRange(RemoteSegment Segment, long End)
{
    /// <summary>Only then do its producer snapshot and its epoch index apply, and only then does Apache Kafka read it.</summary>
    public bool IsWhole => End > Segment.EndOffset;

    /// <summary>Whether it can take the place of local records, which then need no upload.</summary>
    public bool IsExact => IsWhole && !Segment.IsOutdated;
}
