namespace Barnabas.Metadata.Znodes;

/// <summary>
/// A pending write or deletion of a znode. Missing parents are created. Null <paramref name="Data"/> deletes the znode and its descendants. Immutable.
/// </summary>
internal sealed record ZnodeChange(string Path, byte[]? Data)
{
    /// <summary>The version that it must reach, because the version of a partition's state is the partition's epoch.</summary>
    public int Version { get; init; }

    /// <summary>The sequential znode that notifies Apache Kafka's brokers of the change.</summary>
    public (string Prefix, byte[] Data)? Notification { get; init; }
}
