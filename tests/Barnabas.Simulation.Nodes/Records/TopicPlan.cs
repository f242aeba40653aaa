using Barnabas.Metadata;
using Barnabas.Simulation.Nodes.Transactions;

namespace Barnabas.Simulation.Nodes.Records;

/// <summary>A topic that gets records, and the reasons for which it may lose them.</summary>
internal sealed record TopicPlan(string Name, int Partitions = 2)
{
    /// <summary>The topic that every run of <see cref="SimulatedCluster"/> has.</summary>
    public const string Lasting = "records";

    public const string ReplicateKey = "barnabas.replicate.before.ack";

    /// <summary>About two seconds of writing, so that a replica often has a record when it leaves, but not its tombstone.</summary>
    public const int TombstoneDistance = 22;

    public int MostRecordsPerBatch { get; init; } = 3;

    public short Replicas { get; init; } = Machines.Count;

    /// <summary>Whether its writer deletes keys: see <see cref="IsTombstone"/>.</summary>
    public bool HasTombstones { get; init; }

    public bool IsCompacted { get; init; }

    public long RetentionMs { get; init; } = -1;

    public long RetentionBytes { get; init; } = -1;

    /// <summary>Whether its writer sends DeleteRecords.</summary>
    public bool IsTrimmed { get; init; }

    /// <summary>Whether its writer has sequence numbers, and repeats batches.</summary>
    public bool IsIdempotent { get; init; }

    public bool IsRecreated { get; init; }

    /// <summary>Whether it allows unclean elections. It then promises only that its replicas agree in the end.</summary>
    public bool IsUnclean { get; init; }

    /// <summary>Null unless it is tiered.</summary>
    public long? LocalRetentionMs { get; init; }

    /// <summary>Whether its tiering is switched off at times, which gives up the records that are only in the store.</summary>
    public bool IsSwitched { get; init; }

    /// <summary>Whether its leaders acknowledge acks=1 alone, as Apache Kafka's do.</summary>
    public bool OptsOutOfCommit { get; init; }

    public KeyValuePair<string, string>[] MoreConfigs { get; init; } = [];

    public KeyValuePair<string, string>[] TieringConfigs => LocalRetentionMs is null
        ? []
        : [new("remote.storage.enable", "true"), new("remote.log.copy.disable", "false"), new("local.retention.ms", $"{LocalRetentionMs}")];

    public Dictionary<string, string> Configs => new([.. MoreConfigs, .. TieringConfigs, .. AcksConfigs])
    {
        ["min.insync.replicas"] = IsUnclean ? "1" : "2",
        ["unclean.leader.election.enable"] = IsUnclean ? "true" : "false",
        ["retention.ms"] = $"{RetentionMs}",
        ["retention.bytes"] = $"{RetentionBytes}",
        ["segment.ms"] = IsCompacted || IsTrimmed || LocalRetentionMs is not null ? "2000" : "600000",
        ["cleanup.policy"] = !IsCompacted ? "delete" : IsTrimmed ? "compact,delete" : "compact",
    };

    /// <summary>An unclean election is tested best with logs whose ends differ.</summary>
    private KeyValuePair<string, string>[] AcksConfigs => OptsOutOfCommit || IsUnclean ? [new(ReplicateKey, "false")] : [];

    /// <summary>Whether the record with a number deletes the one that came <see cref="TombstoneDistance"/> before it, which has a key of its own.</summary>
    public bool IsTombstone(int value) => HasTombstones && value > TombstoneDistance && value % 4 == 3;

    /// <summary>Returns the topics that get a <see cref="RecordWriter"/>.</summary>
    public static IEnumerable<TopicPlan> OfWriters(Settings settings, Random random)
    {
        yield return new(Lasting) { IsCompacted = settings.Has(Features.Compaction), IsIdempotent = settings.Has(Features.IdempotentWrites) };
        if (settings.Has(Features.Retention))
        {
            yield return Any("expiring") with
            {
                IsTrimmed = true,
                RetentionMs = random.Next(3) > 0 ? random.Next(2000, 12_000) : -1,
                RetentionBytes = random.Next(2) == 0 ? random.Next(500, 3000) : -1,
            };
        }

        if (settings.Has(Features.RecreatedTopics))
        {
            yield return Any("recreated") with { IsRecreated = true };
        }

        if (settings.Has(Features.UncleanElections))
        {
            yield return Any("unclean") with { IsUnclean = true, Replicas = 2 };
        }

        if (settings.Has(Features.ExpiringTombstones))
        {
            yield return new("deleting", Partitions: 1)
            {
                IsCompacted = true,
                HasTombstones = true,
                MoreConfigs = [new("delete.retention.ms", "3000"), new("min.cleanable.dirty.ratio", "0")],
            };
        }

        TopicPlan Any(string name) => new(name)
        {
            IsCompacted = settings.Has(Features.Compaction) && random.Next(2) == 0,
            IsTrimmed = settings.Has(Features.Retention),
        };
    }

    /// <summary>Returns the topics of transactions and groups.</summary>
    public static TopicPlan[] OfCoordinators(Settings settings) =>
    [
        new(Routes.Topic, Routes.Partitions) { IsCompacted = settings.Has(Features.Compaction) },
        new(TopicName.TransactionState, Routes.Partitions) { IsCompacted = true },
        new(TopicName.ConsumerOffsets, Routes.Partitions) { IsCompacted = true },
    ];
}
