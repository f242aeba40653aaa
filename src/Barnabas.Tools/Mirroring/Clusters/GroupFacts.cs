using Barnabas.Client;

namespace Barnabas.Tools.Mirroring.Clusters;

/// <summary>A group's positions at one moment. Immutable.</summary>
internal sealed record GroupFacts(string Id, bool IsShare, IReadOnlyDictionary<TopicPartition, GroupOffset> Offsets)
{
    public bool HasMembers { get; init; }

    /// <summary>What is set for the group itself. A classic group has no settings.</summary>
    public IReadOnlyDictionary<string, string> Settings { get; init; } = new Dictionary<string, string>();

    /// <summary>Why the group could not be read, or not all of it; null if it could.</summary>
    public string? Error { get; init; }

    /// <summary>Why the settings of a group that can move without them could not be read.</summary>
    public string? Warning { get; init; }
}

/// <summary>A committed offset, or the start offset of a share group.</summary>
internal readonly record struct GroupOffset(long Offset, string Metadata = "")
{
    /// <summary>How many records a share group has not settled; null if unknown.</summary>
    public long? Lag { get; init; }
}
