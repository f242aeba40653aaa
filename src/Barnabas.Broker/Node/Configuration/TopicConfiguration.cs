using Barnabas.Broker.Configuration.Definitions;
using Barnabas.Metadata;
using Barnabas.Metadata.Control.Configs;
using Barnabas.Metadata.Images;
using Barnabas.Protocol.Copying;
using Barnabas.Storage.Configuration;
using static Barnabas.Broker.Configuration.Definitions.LogsConfigs;

namespace Barnabas.Broker.Configuration;

/// <summary>
/// The configuration of a topic: its own overrides, then the broker's values (<see cref="ConfigDefinition.BrokerKey"/>), then the defaults. Immutable.
/// </summary>
internal sealed class TopicConfiguration
{
    private readonly ConfigLayers _layers;
    private readonly Dictionary<string, object?> _values = new(StringComparer.Ordinal);

    internal TopicConfiguration(
        BrokerConfiguration broker,
        ConfigLayers layers,
        IReadOnlyDictionary<string, string> overrides,
        string? name = null,
        bool pausesCleanup = false)
    {
        _layers = layers;
        Overrides = overrides;
        foreach (ConfigDefinition definition in ConfigTable.Topic.Definitions)
        {
            _values.Add(definition.Name, Resolve(definition, broker, overrides));
        }

        Log = ReadLogConfig(name, pausesCleanup);
        string minInSync = TopicConfigs.MinInSyncReplicas.Name;
        MinInSyncReplicas = overrides.ContainsKey(minInSync) || layers.IsSet(minInSync) ? Get(TopicConfigs.MinInSyncReplicas) : null;
        SchemaRules = SchemaRules.Of(this);
        UncleanLeaderElectionEnable = Get(TopicConfigs.UncleanLeaderElectionEnable);
    }

    /// <summary>The string values that were set for the topic itself.</summary>
    public IReadOnlyDictionary<string, string> Overrides { get; }

    /// <summary>The settings that the logs of the topic's partitions use.</summary>
    public LogConfig Log { get; }

    /// <summary>Null if nobody has set it. Each partition then has the default for its replicas.</summary>
    public int? MinInSyncReplicas { get; }

    public bool UncleanLeaderElectionEnable { get; }

    /// <summary>Null unless produced records must name a registered schema.</summary>
    internal SchemaRules? SchemaRules { get; }

    /// <summary>Whether a write with acks=1 is treated like one with acks=all.</summary>
    internal bool ReplicatesBeforeAck => Get(TopicConfigs.ReplicateBeforeAck) ?? Get(TopicConfigs.FlushBeforeAck);

    /// <summary>Whether older records of the topic are kept in a remote store (KIP-405).</summary>
    internal bool IsTiered => Get(TopicConfigs.RemoteStorageEnable);

    /// <summary>Returns every key that is set or not internal, in the form that DescribeConfigs reports for this topic.</summary>
    /// <param name="defaultMinInSync">The value of <c>min.insync.replicas</c> if nobody has set it.</param>
    public IEnumerable<ConfigEntry> Describe(int? defaultMinInSync) => ConfigTable.Topic.Definitions
        .Where(definition => Overrides.ContainsKey(definition.Name) || (!definition.IsInternal && definition.Status != ConfigStatus.Only39))
        .Select(definition => Describe(definition).WithDefault(TopicConfigs.MinInSyncReplicas.Name, defaultMinInSync));

    internal T Get<T>(ConfigKey<T> key) => (T)_values[key.Name]!;

    private static object? Resolve(ConfigDefinition definition, BrokerConfiguration broker, IReadOnlyDictionary<string, string> overrides)
    {
        if (overrides.TryGetValue(definition.Name, out string? text) && ConfigValue.TryParse(definition, text, out object? value, out _))
        {
            return value;
        }

        return definition.BrokerKey switch
        {
            null => definition.DefaultValue,
            var key when key == LogRollMs.Name => broker.LogRollTimeMs,
            var key when key == LogRollJitterMs.Name => broker.LogRollJitterMs,
            var key when key == LogRetentionMs.Name => broker.LogRetentionTimeMs,
            var key when key == LogFlushIntervalMs.Name => broker.LogFlushIntervalMs,
            string key => broker.Value(key),
        };
    }

    private LogConfig ReadLogConfig(string? name, bool pausesCleanup) => new()
    {
        SegmentBytes = Get(TopicConfigs.InternalSegmentBytes) ?? Get(TopicConfigs.SegmentBytes),
        SegmentMs = Get(TopicConfigs.SegmentMs),
        SegmentJitterMs = Get(TopicConfigs.SegmentJitterMs),
        SegmentIndexBytes = Get(TopicConfigs.SegmentIndexBytes),
        IndexIntervalBytes = Get(TopicConfigs.IndexIntervalBytes),
        RetentionBytes = Get(TopicConfigs.RetentionBytes),
        RetentionMs = Get(TopicConfigs.RetentionMs),
        RetentionCheckMs = _layers.Get(LogRetentionCheckIntervalMs),
        RollsForRetention = !Overrides.ContainsKey(TopicConfigs.SegmentMs.Name) && !_layers.IsSet(LogRollMs.Name) && !_layers.IsSet(LogRollHours.Name),
        KeepsLateRecords = _layers.Get(LogKeepLateRecords),
        FileDeleteDelayMs = Get(TopicConfigs.FileDeleteDelayMs),

        // Whoever has set Kafka's key to a large number wanted more flushes, not fewer.
        FlushMessages = Get(TopicConfigs.FlushBeforeAck) ? 1 : Get(TopicConfigs.FlushMessages),
        FlushMs = Get(TopicConfigs.FlushMs),
        MaxMessageBytes = Get(TopicConfigs.MaxMessageBytes),
        MaxDecompressedMessageBytes = Get(TopicConfigs.MaxDecompressedMessageBytes),
        ChecksEveryRecord = Get(TopicConfigs.CheckRecords),
        MirrorId = MirrorSetting.Parse(Get(TopicConfigs.Mirror))?.Id,
        IsHeldByRestore = MirrorSetting.IsOfRestore(Get(TopicConfigs.Mirror)),
        Preallocate = Get(TopicConfigs.Preallocate),
        MessageTimestampType = Enum.Parse<TimestampType>(Get(TopicConfigs.MessageTimestampType)),
        MessageTimestampBeforeMaxMs = Get(TopicConfigs.MessageTimestampBeforeMaxMs),
        MessageTimestampAfterMaxMs = Get(TopicConfigs.MessageTimestampAfterMaxMs),
        CompressionType = Enum.Parse<TopicCompression>(Get(TopicConfigs.CompressionType), ignoreCase: true),
        CompressionGzipLevel = Get(TopicConfigs.CompressionGzipLevel),
        CompressionLz4Level = Get(TopicConfigs.CompressionLz4Level),
        CompressionZstdLevel = Get(TopicConfigs.CompressionZstdLevel),
        CleanupPolicy = ReadCleanupPolicy(),
        IsCleanupPaused = pausesCleanup || _layers.Get(LogCleanupPaused),
        DeleteRetentionMs = Get(TopicConfigs.DeleteRetentionMs),
        MinCompactionLagMs = Get(TopicConfigs.MinCompactionLagMs),
        MaxCompactionLagMs = Get(TopicConfigs.MaxCompactionLagMs),
        MinCleanableDirtyRatio = Get(TopicConfigs.MinCleanableDirtyRatio),
        RollsForCompaction = RollsForCompaction(name),
        Tiering = IsTiered ? ReadTieringConfig() : null,
    };

    /// <summary>
    /// A new coordinator replays its whole log, so that log stays near its live size. An operator who has chosen when its
    /// segments close, or how long its history stays, keeps that choice.
    /// </summary>
    private bool RollsForCompaction(string? name)
    {
        ConfigKey<int>? segmentBytes = name switch
        {
            TopicName.ConsumerOffsets => GroupCoordinatorConfigs.OffsetsTopicSegmentBytes,
            TopicName.TransactionState => TransactionsConfigs.TransactionStateLogSegmentBytes,
            _ => null,
        };
        return segmentBytes is not null && !_layers.IsSet(segmentBytes.Name) && Get(TopicConfigs.SegmentBytes) == _layers.Get(segmentBytes)
            && !Overrides.ContainsKey(TopicConfigs.SegmentMs.Name) && Get(TopicConfigs.MinCompactionLagMs) == 0;
    }

    /// <summary>A tiered topic is never compacted, even if the default that it inherits has changed to that.</summary>
    private CleanupPolicy ReadCleanupPolicy()
    {
        CleanupPolicy named = Get(TopicConfigs.CleanupPolicy).Aggregate(
            CleanupPolicy.None, (policies, policy) => policies | Enum.Parse<CleanupPolicy>(policy, ignoreCase: true));
        return IsTiered ? named & ~CleanupPolicy.Compact : named;
    }

    private TieringConfig ReadTieringConfig()
    {
        const long FollowsTotal = -2;
        long localMs = Get(TopicConfigs.LocalRetentionMs);
        long localBytes = Get(TopicConfigs.LocalRetentionBytes);
        return new TieringConfig
        {
            LocalRetentionMs = localMs == FollowsTotal ? Get(TopicConfigs.RetentionMs) : localMs,
            LocalRetentionBytes = localBytes == FollowsTotal ? Get(TopicConfigs.RetentionBytes) : localBytes,
            IsCopyDisabled = Get(TopicConfigs.RemoteLogCopyDisable),
            CopyLagMs = Get(TopicConfigs.RemoteCopyLagMs),
            CopyLagBytes = Get(TopicConfigs.RemoteCopyLagBytes),
        };
    }

    private ConfigEntry Describe(ConfigDefinition definition)
    {
        string? text = _values[definition.Name] is { } value ? ConfigValue.Format(value) : null;
        List<ConfigSynonym> synonyms = [];
        if (Overrides.ContainsKey(definition.Name))
        {
            synonyms.Add(new(definition.Name, text, ConfigSource.DynamicTopic));
        }

        if (definition.BrokerKey is { } key)
        {
            synonyms.AddRange(_layers.Synonyms(key, definition.IsSensitive));
        }

        return new(
            definition.Name,
            text,
            synonyms.Count == 0 ? ConfigSource.Default : synonyms[0].Source,
            definition.IsSensitive,
            IsReadOnly: OwnKey.Find(ConfigResourceType.Topic, definition.Name) is { Listing: KeyListing.ReadOnly },
            definition.Type,
            IsLifted(definition) ? $"{LiftedLimit.Note} {definition.Documentation}" : definition.Documentation,
            synonyms);
    }

    private bool IsLifted(ConfigDefinition definition) =>
        (definition.Name == TopicConfigs.RetentionMs.Name || definition.Name == TopicConfigs.RetentionBytes.Name)
        && Overrides.GetValueOrDefault(definition.Name) == LiftedLimit.Value;
}
