using Barnabas.Protocol.History;

namespace Barnabas.Operations.Topics;

/// <summary>What came of a request for a restore point. Immutable.</summary>
internal sealed record PointResult(PointOutcome Outcome)
{
    public bool IsSaved => Outcome == PointOutcome.Saved;

    /// <summary>The number of the saved point. After a failure, that of the newest point with the topic, or -1.</summary>
    public long Round { get; init; } = -1;

    /// <summary>False if the point has a flaw, which may concern only other topics or transactions.</summary>
    public bool IsConsistent { get; init; }

    /// <summary>The end of each partition in that point; empty without one.</summary>
    public IReadOnlyList<long> Ends { get; init; } = [];

    /// <summary>For <see cref="PointOutcome.NotInTime"/>: a sentence that says why.</summary>
    public string Reason { get; init; } = "";

    /// <summary>How long the backup keeps deleted records; -1 if that is unknown.</summary>
    public long HistoryMs { get; init; } = -1;

    /// <summary>How long the backup keeps deleted topics; -1 if that is unknown.</summary>
    public long DeletedMs { get; init; } = -1;
}
