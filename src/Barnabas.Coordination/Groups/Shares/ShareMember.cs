using System.Collections.Immutable;
using Barnabas.Coordination.Assignors;

namespace Barnabas.Coordination.Groups.Shares;

/// <summary>A member of a share group, as its two records describe it. Immutable.</summary>
internal sealed record ShareMember(string Id)
{
    public int Epoch { get; init; }

    /// <summary>Still accepted in a heartbeat, because the response with the new epoch may have been lost.</summary>
    public int PreviousEpoch { get; init; } = -1;

    public string? RackId { get; init; }

    public string ClientId { get; init; } = "";

    public string ClientHost { get; init; } = "";

    /// <summary>In ordinal order.</summary>
    public ImmutableArray<string> Topics { get; init; } = [];

    public Assignment Assigned { get; init; } = Assignment.Empty;

    public bool HasTopicsOf(ShareMember other) => Topics.AsSpan().SequenceEqual(other.Topics.AsSpan());

    public bool HasMetadataOf(ShareMember other) =>
        RackId == other.RackId && ClientId == other.ClientId && ClientHost == other.ClientHost && HasTopicsOf(other);
}
