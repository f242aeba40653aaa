using Barnabas.Client.Errors;

namespace Barnabas.Client.Tables;

/// <summary>The state of a <see cref="KafkaTable{TKey, TValue}"/> at one moment, for health checks and metrics. Immutable.</summary>
public sealed record KafkaTableStatus
{
    /// <summary>Whether look-ups work: false until the table has loaded, and after it has failed or was disposed.</summary>
    public bool IsReady { get; init; }

    /// <summary>
    /// The table is known to have every record that was committed at least this long ago. It asks the brokers for the topic's
    /// ends at least every five seconds, so a current table has up to that much. Until the table is ready, this is its age.
    /// </summary>
    public TimeSpan Staleness { get; init; }

    /// <summary>The size that <see cref="KafkaTableOptions.MaxBytes"/> limits.</summary>
    public long Bytes { get; init; }

    /// <summary>The number of keys whose latest record has a key or a value that cannot be deserialized.</summary>
    public int UnreadableRecords { get; init; }

    /// <summary>
    /// A sentence for operators if the table is not ready, is stale, reloads, has unreadable records, is nearly full, or has
    /// <see cref="KafkaTable{TKey, TValue}.GetConflicts">conflicts</see>; null if all is well.
    /// </summary>
    public string? Problem { get; init; }

    /// <summary>The exception behind the <see cref="Problem"/>, if there is one.</summary>
    public KafkaException? Error { get; init; }
}
