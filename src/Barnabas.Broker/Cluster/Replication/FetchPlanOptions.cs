using Barnabas.Storage.Records;

namespace Barnabas.Broker.Replication;

/// <summary>The settings shared by a follower's fetch requests. Immutable.</summary>
internal sealed record FetchPlanOptions
{
    /// <summary>This broker.</summary>
    public required int BrokerId { get; init; }

    /// <summary>Returns this broker's epoch.</summary>
    public required Func<long> BrokerEpoch { get; init; }

    public FetchRuns Runs { get; } = new();

    /// <summary>Whether this broker has withdrawn its replica of a partition.</summary>
    public Func<TopicPartition, bool> IsWithdrawn { get; init; } = static _ => false;

    /// <summary>Returns <c>follower.fetch.last.tiered.offset.enable</c>.</summary>
    public Func<bool> SkipsUploaded { get; init; } = static () => false;

    /// <summary><c>replica.fetch.wait.max.ms</c></summary>
    public int MaxWaitMs { get; init; } = 500;

    /// <summary><c>replica.fetch.min.bytes</c></summary>
    public int MinBytes { get; init; } = 1;

    /// <summary><c>replica.fetch.response.max.bytes</c></summary>
    public int MaxBytes { get; init; } = 10_485_760;

    /// <summary><c>replica.fetch.max.bytes</c></summary>
    public int PartitionMaxBytes { get; init; } = 1_048_576;

    /// <summary>A response that a limit has cut short has at least this many bytes of records. Larger limits do not raise it.</summary>
    public int LargeResponseBytes => Math.Min(Math.Min(PartitionMaxBytes, MaxBytes), 1 << 20) / 2;

    /// <summary><c>replica.fetch.backoff.ms</c>: the longest pause of a partition with errors.</summary>
    public int BackoffMs { get; init; } = 1000;

    /// <summary>The first backoff. Most errors clear quickly: the leader has only learned of its leadership later than this broker.</summary>
    public int FirstBackoffMs { get; init; } = 10;
}
