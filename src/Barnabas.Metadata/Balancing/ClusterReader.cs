using System.Globalization;
using Barnabas.Metadata.Images;
using Barnabas.Protocol.Apis;
using Barnabas.Protocol.Errors;
using Barnabas.Protocol.Messages;

namespace Barnabas.Metadata.Balancing;

/// <summary>Makes snapshots from standard requests, and takes write rates from the growth between two. One call at a time.</summary>
internal sealed class ClusterReader(IBrokerRequests brokers, Func<long> nowMs)
{
    /// <summary>The shortest time over which growth is measured.</summary>
    public const int SampleMs = 1000;

    private const string MinIsr = "min.insync.replicas";
    private const string TieredTopic = "remote.storage.enable";
    private const string TieredBroker = "remote.log.storage.system.enable";
    private const string RemoteStore = "barnabas.remote.storage.url";
    private const sbyte DynamicBrokerSource = 2;
    private const sbyte DefaultSource = 5;
    private const int MaxTopicsPerRequest = 1000;
    private const short FlexibleDescribeConfigs = 4;

    /// <summary>ListOffsets of Kafka 4.0. Older brokers may ignore a throttle that is set for the whole cluster.</summary>
    private const short ModernListOffsets = 10;

    private static readonly string[] BalancerKeys = [Balancer.ThrottleSetting, Balancer.ExcludeSetting];

    /// <summary>Kept, because older clusters do not describe a broker that is down.</summary>
    private readonly Dictionary<int, string?> _racks = [];

    private Dictionary<PartitionName, (long Bytes, long Rate)> _sample = [];
    private long? _sampledMs;

    /// <summary>The broker whose metadata is read. It stays the same, so that no snapshot is older than the last.</summary>
    private int _source = IBrokerRequests.AnyBroker;

    /// <summary>Whether settings that the caller may not describe count as unset.</summary>
    public bool SkipsForbiddenSettings { get; init; }

    public async Task<ClusterSnapshot> ReadAsync()
    {
        MetadataResponse first = await MetadataAsync(IBrokerRequests.AnyBroker, []).ConfigureAwait(false);
        if (first.ControllerId < 0)
        {
            throw new BalancingException("The cluster has no controller.", isRetriable: true);
        }

        _source = first.Brokers.Exists(broker => broker.NodeId == _source) ? _source : first.ControllerId;
        var settings = await SettingsAsync(_source, "", null).ConfigureAwait(false);
        JournalEntry[] journal = [.. settings.Select(static setting => JournalEntry.Parse(setting.Name)).OfType<JournalEntry>()];

        // The moves come first: one that ends in between must not look like a partition with a replica more.
        var targets = await TargetsAsync(first.ControllerId).ConfigureAwait(false);
        MetadataResponse metadata = await MetadataAsync(_source, null).ConfigureAwait(false);
        var topics = await TopicsAsync(metadata).ConfigureAwait(false);
        Dictionary<PartitionName, LogSnapshot[]> logs = [];
        SortedDictionary<int, BrokerSnapshot> all = [];
        metadata.Brokers.ForEach(broker => _racks[broker.NodeId] = broker.Rack);

        // All at once, or each frozen broker would add its timeout.
        var asking = metadata.Brokers.Select(broker => AskAsync(broker.NodeId, journal));
        BrokerReport[] reports = await Task.WhenAll(asking).ConfigureAwait(false);
        foreach (BrokerReport report in reports)
        {
            all[report.Id] = BrokerOf(report, logs);
        }

        var partitions = Partitions(metadata, topics, targets, logs);
        AddReplicasOfFailedDisks(partitions, all.Values);
        var fenced = await FencedAsync().ConfigureAwait(false);
        foreach (int id in partitions.Values.SelectMany(static p => p.Replicas.Concat(p.Target ?? [])).Union(fenced))
        {
            all.TryAdd(id, new BrokerSnapshot(id, _racks.GetValueOrDefault(id), IsUp: false, []));
        }

        var shared = settings.ToDictionary(static setting => setting.Name, static setting => setting.Value);
        AddBalancerSettings(shared, reports);
        return new ClusterSnapshot(all.ToDictionary(), partitions)
        {
            Controller = first.ControllerId,
            Settings = shared,
            Journal = journal,
            Hidden = await HiddenAsync(topics, logs).ConfigureAwait(false),
        };
    }

    /// <summary>Returns the steps whose partitions are still as they were planned, with a leader and not moving.</summary>
    public async Task<List<MoveEntry>> StillValidAsync(int controller, List<MoveEntry> steps)
    {
        var targets = await TargetsAsync(controller).ConfigureAwait(false);
        var metadata = await MetadataAsync(_source, steps.Select(static step => step.Partition.Topic)).ConfigureAwait(false);
        return steps.FindAll(step => !targets.ContainsKey(step.Partition)
            && metadata.Topics.Find(topic => topic.Name == step.Partition.Topic)?.Partitions
                .Find(partition => partition.PartitionIndex == step.Partition.Index) is { LeaderId: >= 0 } found
            && found.ReplicaNodes.SequenceEqual(step.From));
    }

    /// <summary>The targets of the reassignments in progress.</summary>
    public async Task<Dictionary<PartitionName, int[]>> TargetsAsync(int controller)
    {
        var response = await brokers.SendAsync(controller, new ListPartitionReassignmentsRequest()).ConfigureAwait(false);
        BalancingException.ThrowIfFailed(response.ErrorCode, "list the moves in progress", response.ErrorMessage);
        return response.Topics.SelectMany(static topic => topic.Partitions, static (topic, p) =>
            (new PartitionName(topic.Name, p.PartitionIndex), p.Replicas.Except(p.RemovingReplicas).ToArray())).ToDictionary();
    }

    /// <summary>
    /// Combines the brokers' values, which may be in their files or set for one of them, so that every preview and every run
    /// has the same: the lowest throttle, and all exclusions.
    /// </summary>
    private static void AddBalancerSettings(Dictionary<string, string?> shared, BrokerReport[] reports)
    {
        var values = reports.SelectMany(static report => report.Settings)
            .Where(static setting => setting.Value is not null)
            .ToLookup(static setting => setting.Name, static setting => setting.Value!);
        if (values.Contains(Balancer.ThrottleSetting))
        {
            shared[Balancer.ThrottleSetting] = values[Balancer.ThrottleSetting]
                .MinBy(static text => long.TryParse(text, CultureInfo.InvariantCulture, out long rate) ? rate : long.MaxValue);
        }

        if (values.Contains(Balancer.ExcludeSetting))
        {
            shared[Balancer.ExcludeSetting] = string.Join(',', values[Balancer.ExcludeSetting].Except([""]));
        }
    }

    /// <summary>In ZooKeeper mode the metadata may not list them as offline. A new replica may just have no log yet.</summary>
    private static void AddReplicasOfFailedDisks(
        Dictionary<PartitionName, PartitionSnapshot> partitions, IEnumerable<BrokerSnapshot> all)
    {
        foreach (int id in all.Where(static broker => broker.HasFailedDisk).Select(static broker => broker.Id))
        {
            var behind = partitions.Values.Where(p => p.Target is null && p.Replicas.Contains(id) && !p.Isr.Contains(id));
            foreach (PartitionSnapshot lost in behind.Where(p => p.LogOn(id) is null).ToArray())
            {
                partitions[lost.Name] = lost with { Offline = [.. lost.Offline.Union([id])] };
            }
        }
    }

    private Dictionary<PartitionName, PartitionSnapshot> Partitions(
        MetadataResponse metadata,
        Dictionary<string, TopicSnapshot> topics,
        Dictionary<PartitionName, int[]> targets,
        Dictionary<PartitionName, LogSnapshot[]> logs)
    {
        long elapsedMs = (nowMs() - _sampledMs) ?? SampleMs;
        Dictionary<PartitionName, PartitionSnapshot> partitions = [];
        foreach (var topic in metadata.Topics.Where(topic => topics.ContainsKey(topic.Name!)))
        {
            foreach (var p in topic.Partitions)
            {
                var name = new PartitionName(topic.Name!, p.PartitionIndex);
                LogSnapshot[] own = Array.FindAll(logs.GetValueOrDefault(name, []), log => p.ReplicaNodes.Contains(log.Disk.Broker));
                long bytes = own.Length == 0 ? 0 : own.Max(static log => log.Bytes);

                // A log that has shrunk has lost a segment, which says nothing about its writers.
                bool isMeasured = _sample.TryGetValue(name, out var last) && elapsedMs >= SampleMs && bytes >= last.Bytes;
                partitions[name] = new(topics[name.Topic], name.Index, [.. p.ReplicaNodes], [.. p.IsrNodes], p.LeaderId)
                {
                    Offline = [.. p.OfflineReplicas],
                    Target = targets.GetValueOrDefault(name),
                    Logs = own,
                    Bytes = bytes,
                    BytesPerSecond = isMeasured ? (bytes - last.Bytes) * 1000 / elapsedMs : last.Rate,
                };
            }
        }

        if (elapsedMs >= SampleMs)
        {
            _sampledMs = nowMs();
            _sample = partitions.Values.Where(static p => p.LogOn(p.Leader) is not null)
                .ToDictionary(static p => p.Name, static p => (p.Bytes, p.BytesPerSecond));
        }

        return partitions;
    }

    /// <summary>A log without a topic may also be one that has just been created or deleted, so this asks.</summary>
    private async Task<(PartitionName, DiskSnapshot)[]> HiddenAsync(
        Dictionary<string, TopicSnapshot> topics, Dictionary<PartitionName, LogSnapshot[]> logs)
    {
        var unknown = logs.Keys.Where(name => !topics.ContainsKey(name.Topic)).ToLookup(static name => name.Topic);
        if (unknown.Count == 0)
        {
            return [];
        }

        MetadataResponse metadata = await MetadataAsync(_source, unknown.Select(static topic => topic.Key)).ConfigureAwait(false);
        return
        [
            .. from topic in metadata.Topics
               where topic.ErrorCode == ErrorCode.TopicAuthorizationFailed
               from name in unknown[topic.Name!]
               from log in logs[name]
               select (name, log.Disk),
        ];
    }

    private Task<MetadataResponse> MetadataAsync(int broker, IEnumerable<string>? topics) => brokers.SendAsync(broker, new MetadataRequest
    {
        Topics = topics?.Distinct().Select(static name => new MetadataRequest.MetadataRequestTopic { Name = name }).ToList(),
        AllowAutoTopicCreation = false,
    });

    private async Task<IEnumerable<int>> FencedAsync()
    {
        var response = await brokers.SendAsync(
            _source, ApiKey.DescribeCluster, static version => new DescribeClusterRequest { IncludeFencedBrokers = version >= 2 })
            .ConfigureAwait(false);
        BalancingException.ThrowIfFailed(response.ErrorCode, "describe the cluster", response.ErrorMessage);
        response.Brokers.ForEach(broker => _racks[broker.BrokerId] = broker.Rack);
        return response.Brokers.Select(static broker => broker.BrokerId);
    }

    private async Task<BrokerReport> AskAsync(int id, JournalEntry[] journal)
    {
        var report = new BrokerReport(id) { HasRates = journal.OfType<RateEntry>().Any(rate => rate.Broker == $"{id}") };
        try
        {
            await brokers.SendAsync(id, ApiKey.ListOffsets, version =>
            {
                report.HasRates |= version < ModernListOffsets;
                return new ListOffsetsRequest { ReplicaId = -1 };
            }).ConfigureAwait(false);
            List<string> keys = [TieredBroker, RemoteStore, .. Throttles.Rates, .. BalancerKeys];
            report.Settings = await SettingsAsync(id, $"{id}", keys).ConfigureAwait(false);
            var response = await brokers.SendAsync(id, new DescribeLogDirsRequest { Topics = null }).ConfigureAwait(false);
            BalancingException.ThrowIfFailed(response.ErrorCode, $"describe the log directories of broker {id}");
            report.Directories = response.Results;
            return report;
        }
        catch (BalancingException failure) when (failure.IsRetriable)
        {
            return report;
        }
    }

    private BrokerSnapshot BrokerOf(BrokerReport report, Dictionary<PartitionName, LogSnapshot[]> logs)
    {
        var settings = report.Settings;
        var unknown = new BrokerSnapshot(report.Id, _racks[report.Id], IsUp: true, []);
        var own = settings.Where(static setting => setting.ConfigSource == DynamicBrokerSource);
        return report.Directories is not { } directories ? unknown : unknown with
        {
            Disks = [.. directories.OrderBy(static r => r.LogDir, StringComparer.Ordinal).Select(r => DiskOf(report.Id, r, logs))],
            HasTieredStorage = settings.Exists(static setting =>
                setting is { Name: TieredBroker, Value: "true" } or { Name: RemoteStore, Value: not "" }),
            Overrides = [.. own.Select(static setting => setting.Name)],
            OwnRates = report.HasRates ? own.ToDictionary(static setting => setting.Name, static setting => setting.Value) : null,
        };
    }

    private static DiskSnapshot DiskOf(
        int broker, DescribeLogDirsResponse.DescribeLogDirsResult result, Dictionary<PartitionName, LogSnapshot[]> logs)
    {
        var disk = new DiskSnapshot(broker, result.LogDir, result.TotalBytes, result.UsableBytes)
        {
            IsCordoned = result.IsCordoned,
            IsOffline = result.ErrorCode != ErrorCode.None,
        };
        foreach (var topic in result.Topics)
        {
            foreach (var log in topic.Partitions)
            {
                var name = new PartitionName(topic.Name, log.PartitionIndex);
                logs[name] = [.. logs.GetValueOrDefault(name, []), new LogSnapshot(disk, log.PartitionSize, log.IsFutureKey)];
            }
        }

        return disk;
    }

    private async Task<Dictionary<string, TopicSnapshot>> TopicsAsync(MetadataResponse metadata)
    {
        Dictionary<string, TopicSnapshot> topics = [];
        List<string> keys = [MinIsr, TieredTopic, Throttles.LeaderReplicas, Throttles.FollowerReplicas];
        var internals = metadata.Topics.Where(static topic => topic.IsInternal).Select(static topic => topic.Name).ToHashSet();
        foreach (string[] names in metadata.Topics.Select(static topic => topic.Name!).Chunk(MaxTopicsPerRequest))
        {
            var response = await brokers.SendAsync(_source, ApiKey.DescribeConfigs, version =>
            {
                DescribeConfigsRequest request = Describe(ConfigResourceType.Topic, names, keys);
                request.UnknownTaggedFields = version >= FlexibleDescribeConfigs ? [DefaultFactor.Field] : null;
                return request;
            }).ConfigureAwait(false);
            foreach (var result in response.Results.Where(static result => result.ErrorCode != ErrorCode.UnknownTopicOrPartition))
            {
                string name = result.ResourceName;
                BalancingException.ThrowIfFailed(ErrorOf(result), $"read the settings of {name}", result.ErrorMessage);
                topics[name] = new TopicSnapshot(name, int.Parse(Value(MinIsr) ?? "1", CultureInfo.InvariantCulture))
                {
                    IsMinIsrDefault = result.Configs.Exists(static setting => setting is { Name: MinIsr, ConfigSource: DefaultSource }),
                    HasDefaultFactor = DefaultFactor.IsIn(result.UnknownTaggedFields),
                    IsInternal = internals.Contains(name),
                    IsTiered = Value(TieredTopic) == "true",
                    ThrottledLeaders = Items(Throttles.LeaderReplicas),
                    ThrottledFollowers = Items(Throttles.FollowerReplicas),
                };

                string? Value(string key) => result.Configs.Find(setting => setting.Name == key)?.Value;

                string[] Items(string key) =>
                    Value(key)?.Split(',', StringSplitOptions.RemoveEmptyEntries | StringSplitOptions.TrimEntries) ?? [];
            }
        }

        return topics;
    }

    private async Task<List<DescribeConfigsResponse.DescribeConfigsResourceResult>> SettingsAsync(
        int broker, string name, List<string>? keys)
    {
        var response = await brokers.SendAsync(broker, Describe(ConfigResourceType.Broker, [name], keys)).ConfigureAwait(false);
        response.Results.ForEach(r => BalancingException.ThrowIfFailed(ErrorOf(r), "read the brokers' settings", r.ErrorMessage));
        return [.. response.Results.SelectMany(static result => result.Configs)];
    }

    private ErrorCode ErrorOf(DescribeConfigsResponse.DescribeConfigsResult result) =>
        SkipsForbiddenSettings && result.ErrorCode is ErrorCode.TopicAuthorizationFailed or ErrorCode.ClusterAuthorizationFailed
            ? ErrorCode.None
            : result.ErrorCode;

    private static DescribeConfigsRequest Describe(ConfigResourceType type, string[] names, List<string>? keys) => new()
    {
        Resources =
        [
            .. names.Select(name => new DescribeConfigsRequest.DescribeConfigsResource
            {
                ResourceType = (sbyte)type,
                ResourceName = name,
                ConfigurationKeys = keys,
            }),
        ],
    };

    /// <summary>What one broker has told so far.</summary>
    private sealed record BrokerReport(int Id)
    {
        public bool HasRates { get; set; }

        public List<DescribeConfigsResponse.DescribeConfigsResourceResult> Settings { get; set; } = [];

        /// <summary>Null if the broker has not responded.</summary>
        public List<DescribeLogDirsResponse.DescribeLogDirsResult>? Directories { get; set; }
    }
}
