using System.Collections.Immutable;

namespace Barnabas.Client.Tables.Reading;

/// <summary>What the brokers have said about a table's topic in one round of requests. Immutable.</summary>
/// <param name="Round">Counts the surveys of a table.</param>
/// <param name="Began">A time before the first request.</param>
/// <param name="ClusterId">Differs after a cluster was restored, which keeps the ids of its topics.</param>
/// <param name="TopicId">Empty if the brokers have no topic ids.</param>
/// <param name="Partitions">The number of partitions.</param>
internal sealed record TopicSurvey(long Round, Moment Began, string? ClusterId, Guid TopicId, int Partitions)
{
    /// <summary><c>delete.retention.ms</c>; Kafka's default if the brokers do not tell.</summary>
    public TimeSpan TombstoneRetention { get; init; } = TimeSpan.FromDays(1);

    /// <summary>Whether <c>cleanup.policy</c> includes <c>compact</c>; null if the brokers do not tell.</summary>
    public bool? IsCompacted { get; init; }

    /// <summary>Whether neither compaction nor retention ever removes a tombstone; false if the brokers do not tell.</summary>
    public bool KeepsTombstones { get; init; }

    /// <summary>Whether an earlier survey saw <c>barnabas restore</c> fill this topic, so that it is known to be complete now.</summary>
    public bool IsRestored { get; init; }

    /// <summary>The log start offsets; empty until the leaders have responded.</summary>
    public ImmutableArray<long> Starts { get; init; } = [];

    /// <summary>
    /// The high watermarks; empty until the leaders have responded. The last stable offsets would not do, because committed
    /// records may follow an open transaction.
    /// </summary>
    public ImmutableArray<long> Ends { get; init; } = [];

    public bool IsOfSameTopic(TopicSurvey other) => TopicId == other.TopicId && ClusterId == other.ClusterId;
}
