namespace Barnabas.Simulation.Nodes.Queues;

/// <summary>The settings of one share group, which the seed draws.</summary>
internal sealed record QueuePlan(string Group)
{
    public const int HeartbeatMs = 500;
    public const int SessionMs = 3000;

    private const int LimitWithDeadLetters = 5;

    public int Members { get; init; }

    public int LockMs { get; init; }

    /// <summary>Null leaves <c>share.delivery.count.limit</c> unset.</summary>
    public int? DeliveryLimit { get; init; }

    /// <summary>The delivery after which a record may be given up. By default that is none.</summary>
    public int LastDelivery => DeliveryLimit ?? (HasDeadLetters ? LimitWithDeadLetters : int.MaxValue);

    public int MaxRecordLocks { get; init; }

    public bool ReadsCommitted { get; init; }

    /// <summary>
    /// Whether <c>share.auto.offset.reset</c> is <c>latest</c>. The group then has to settle every record from the first one that it receives.
    /// </summary>
    public bool StartsAtLatest { get; init; }

    public bool HasDeadLetters { get; init; }

    public bool CopiesRecords { get; init; }

    /// <summary>Null leaves <c>share.release.backoff.mode</c> unset.</summary>
    public string? Backoff { get; init; }

    public Dictionary<string, string> Configs => Settings.Where(static pair => pair.Value is not null)
        .ToDictionary(static pair => pair.Key, static pair => pair.Value!);

    private Dictionary<string, string?> Settings => new()
    {
        ["share.record.lock.duration.ms"] = $"{LockMs}",
        ["share.delivery.count.limit"] = DeliveryLimit is null ? null : $"{DeliveryLimit}",
        ["share.partition.max.record.locks"] = $"{MaxRecordLocks}",
        ["share.isolation.level"] = ReadsCommitted ? "read_committed" : "read_uncommitted",
        ["share.auto.offset.reset"] = StartsAtLatest ? "latest" : "earliest",
        ["share.release.backoff.mode"] = Backoff,
        ["share.release.backoff.ms"] = "100",
        ["share.release.backoff.max.ms"] = "500",
        ["errors.deadletterqueue.topic.name"] = HasDeadLetters ? DeadLetterReader.Topic.Name : "",
        ["errors.deadletterqueue.copy.record.enable"] = CopiesRecords ? "true" : "false",
    };

    public static QueuePlan Draw(string group, Random random) => new(group)
    {
        Members = random.Next(1, 6),
        LockMs = random.Next(1000, 4000),
        DeliveryLimit = random.Next(2, 14) is < 8 and var limit ? limit : null,
        MaxRecordLocks = random.Next(2) == 0 ? 100 : 2000,
        ReadsCommitted = random.Next(4) > 0,
        StartsAtLatest = random.Next(4) == 0,
        HasDeadLetters = random.Next(2) > 0,
        CopiesRecords = random.Next(2) == 0,
        Backoff = random.Next(4) switch { 0 => "fixed", 1 => "off", _ => null },
    };

    /// <summary>Adds the brokers' settings. The default intervals are longer than a run.</summary>
    public static void DrawProperties(Dictionary<string, string> properties, Random random)
    {
        properties["min.insync.replicas"] = "2";
        properties["group.share.heartbeat.interval.ms"] = properties["group.share.min.heartbeat.interval.ms"] = $"{HeartbeatMs}";
        properties["group.share.session.timeout.ms"] = properties["group.share.min.session.timeout.ms"] = $"{SessionMs}";
        properties["group.share.assignment.interval.ms"] = $"{random.Next(2) * 1000}";
        properties["group.share.min.record.lock.duration.ms"] = "1000";
        properties["group.share.initialize.retry.interval.ms"] = "5000";
        properties["share.coordinator.state.topic.num.partitions"] = $"{QueueRun.StateTopic.Partitions}";
        properties["share.coordinator.snapshot.update.records.per.snapshot"] = $"{(random.Next(2) == 0 ? random.Next(10) : 500)}";
        if (random.Next(2) == 0)
        {
            properties["share.coordinator.state.topic.prune.interval.ms"] = $"{random.Next(500, 3000)}";
            properties["share.coordinator.cold.partition.snapshot.interval.ms"] = $"{random.Next(500, 5000)}";
        }
    }
}
