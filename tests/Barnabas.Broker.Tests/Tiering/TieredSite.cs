using System.Collections.Immutable;
using System.Runtime.CompilerServices;
using Barnabas.Broker.Lifecycle;
using Barnabas.Broker.Tests.Embedding;
using Barnabas.Broker.Tests.ZooKeeperMode;
using Barnabas.Client.Administration;
using Barnabas.Client.Administration.Configs;
using Barnabas.Client.Administration.Topics;
using Barnabas.Protocol.Errors;
using Barnabas.Protocol.Wire;
using Barnabas.Storage;
using Barnabas.Storage.Tiering.Catalog;
using Barnabas.Testing.Disks;
using Microsoft.Extensions.Logging;

namespace Barnabas.Broker.Tests.Tiering;

/// <summary>
/// A controller and brokers that share a <see cref="SimulatedStore"/>. Their topics have one partition with tiny segments, which
/// are uploaded at once and then deleted from the local disks.
/// </summary>
internal sealed class TieredSite : IAsyncDisposable
{
    private static readonly string[] TopicSettings =
        ["remote.storage.enable=true", "internal.segment.bytes=1024", "local.retention.bytes=1", "retention.ms=-1"];

    /// <summary>Brokers of one process with the same ids share their metrics. So only the sites of one store share a cluster id.</summary>
    private static readonly ConditionalWeakTable<SimulatedStore, string> ClusterIds = [];

    private readonly Dictionary<int, KafkaBroker> _brokers = [];
    private readonly Dictionary<int, MemoryDisk> _disks = [];
    private readonly string[] _settings;

    private TieredSite(QuorumSite quorum, SimulatedStore store, string[] settings)
    {
        Quorum = quorum;
        Store = store;
        _settings = settings;
    }

    public QuorumSite Quorum { get; }

    public SimulatedStore Store { get; }

    /// <summary>What all brokers have logged.</summary>
    public LogLines Log { get; } = new() { Lowest = LogLevel.Information };

    /// <summary>The keys of the objects of segments.</summary>
    public IReadOnlyList<string> SegmentKeys => [.. Store.Keys.Where(static key => !key.StartsWith("_barnabas/", StringComparison.Ordinal))];

    /// <summary>The running broker with the lowest id.</summary>
    public KafkaBroker Broker => _brokers.MinBy(static entry => entry.Key).Value;

    public KafkaBroker this[int id] => _brokers[id];

    /// <summary>Starts brokers 1 to <paramref name="brokers"/>. Each setting is a line of a configuration file.</summary>
    public static async Task<TieredSite> StartAsync(int brokers = 1, SimulatedStore? store = null, params string[] settings)
    {
        string[] all =
        [
            .. settings,
            "barnabas.remote.storage.url=file:///C:/store",
            "barnabas.remote.storage.backup.records=false",
            "remote.log.manager.task.interval.ms=20",
            "rlmm.config.remote.log.metadata.topic.num.partitions=2",
            $"offsets.topic.replication.factor={brokers}",
            "offsets.topic.num.partitions=1",
            "log.retention.check.interval.ms=20",
            "log.initial.task.delay.ms=0",
            "log.segment.delete.delay.ms=0",
        ];
        store ??= new SimulatedStore();
        var site = new TieredSite(await QuorumSite.StartAsync(usual => usual with { ClusterId = ClusterIdOf(store) }, all), store, all);
        for (int id = 1; id <= brokers; id++)
        {
            await site.StartBrokerAsync(id);
        }

        return site;
    }

    /// <summary>Brokers 1 and 2 have a topic that allows unclean elections. Broker 3 only keeps the metadata topic available.</summary>
    public static async Task<TieredSite> StartWithUncleanTopicAsync(string topic)
    {
        var site = await StartAsync(brokers: 3, settings: "rlmm.config.remote.log.metadata.topic.min.isr=1");

        // The metadata topic may be created while broker 3 is still fenced, and so not in sync.
        bool IsInSync(int partition) => site.Broker.Image.Topics.Partition(RemoteMetadataRecords.Topic, partition)?.Isr.Length == 3;
        await QuorumSite.UntilAsync(() => IsInSync(0) && IsInSync(1));
        await QuorumSite.CreateTopicAsync(site.Broker, topic, 1, 2);
        Assert.Null(await site.AlterAsync(topic, ["unclean.leader.election.enable=true", .. TopicSettings]));
        await QuorumSite.UntilAsync(() => site.LogOf(topic, 1)?.Config.Tiering is not null && site.LogOf(topic, 2)?.Config.Tiering is not null);
        return site;
    }

    /// <summary>The value of the record that <see cref="ProduceAsync"/> writes at an offset.</summary>
    public static string ValueAt(long offset) => $"{offset}".PadRight(200, '.');

    /// <summary>Starts a broker, on the disk that it had before unless that is to be lost.</summary>
    public async Task<KafkaBroker> StartBrokerAsync(
        int id, bool losesDisk = false, Func<BrokerOptions, BrokerOptions>? adjust = null, params string[] settings)
    {
        if (losesDisk || !_disks.ContainsKey(id))
        {
            _disks[id] = new MemoryDisk(TimeProvider.System);
        }

        BrokerOptions Adjust(BrokerOptions usual)
        {
            BrokerOptions options = usual with { ClusterId = ClusterIdOf(Store), Disk = _disks[id], ObjectStore = Store, Logging = Log };
            return adjust?.Invoke(options) ?? options;
        }

        return _brokers[id] = await Quorum.StartBrokerAsync(id, adjust: Adjust, settings: [.. settings, .. _settings]);
    }

    public async Task StopBrokerAsync(int id)
    {
        _brokers.Remove(id, out KafkaBroker? broker);
        await broker!.StopAsync();
    }

    public MemoryDisk DiskOf(int id) => _disks[id];

    public AdminClient NewAdmin() => ZooKeeperSite.AdminOf(Broker);

    /// <summary>Creates a tiered topic on all running brokers, led by the first. Each setting is <c>key=value</c>.</summary>
    public async Task CreateTopicAsync(string name, params string[] settings)
    {
        string[] all = [.. settings, .. TopicSettings];
        var configs = all.Select(static line => line.Split('=', 2)).DistinctBy(static pair => pair[0])
            .ToImmutableDictionary(static pair => pair[0], static pair => pair[1]);
        await using var admin = NewAdmin();
        (await admin.CreateTopicsAsync([new NewTopic(name) { Assignments = [[.. _brokers.Keys.Order()]], Configs = configs }])).EnsureSuccess();
    }

    /// <summary>Changes settings of a topic. Returns the reason if that is refused.</summary>
    public async Task<string?> AlterAsync(string topic, params string[] settings)
    {
        await using var admin = NewAdmin();
        var resource = ConfigResource.Topic(topic);
        ConfigAlteration[] changes = [.. settings.Select(static line => line.Split('=', 2)).Select(static pair => ConfigAlteration.Set(pair[0], pair[1]))];
        var outcomes = await admin.IncrementalAlterConfigsAsync(new Dictionary<ConfigResource, IReadOnlyCollection<ConfigAlteration>> { [resource] = changes });
        return outcomes[resource].Error?.Message;
    }

    public KafkaBroker LeaderOf(string topic) => _brokers[Quorum.PartitionOf(topic).Leader];

    /// <summary>A broker's log of partition 0; by default the leader's. Null while it has none.</summary>
    public PartitionLog? LogOf(string topic, int? id = null) =>
        (id is { } known ? _brokers[known] : LeaderOf(topic)).Partitions.FindTopic(topic, Guid.Empty)?.Find(0)?.Log;

    /// <summary>Appends batches of one record each, three of which fill a segment. A record's timestamp is its offset unless given.</summary>
    public async Task ProduceAsync(string topic, int count, long? timestamp = null)
    {
        await QuorumSite.UntilAsync(() => LeaderOf(topic).Partitions.Find(topic, 0, out _) == ErrorCode.None);
        for (int i = 0; i < count; i++)
        {
            long offset = LogOf(topic)!.LogEndOffset;
            var response = await ZooKeeperSite.CallAsync(LeaderOf(topic), EmbeddedBroker.ProduceRequestOf(topic, timestamp ?? offset, ValueAt(offset)), 9);
            Assert.Equal(ErrorCode.None, response.Responses[0].PartitionResponses[0].ErrorCode);
        }
    }

    /// <summary>Waits until a broker, by default the leader, has no records below an offset on its disk.</summary>
    public Task UntilLocalStartAsync(string topic, long offset, int? id = null) =>
        QuorumSite.UntilAsync(() => LogOf(topic, id)?.LocalLogStartOffset >= offset);

    public Task UntilLoggedAsync(string part) => Log.LineAsync(part);

    /// <summary>The sum of all series of one of the first broker's metrics.</summary>
    public long Metric(string name) => MeterReadings
        .Observe(instrument => instrument.Name == name && Broker.Monitor.Instruments.Owns(instrument.Meter))
        .Sum(static one => (long)one.Value);

    public ValueTask DisposeAsync() => Quorum.DisposeAsync();

    private static string ClusterIdOf(SimulatedStore store) =>
        ClusterIds.GetValue(store, static _ => KafkaUuid.ToText(KafkaUuid.Create(Random.Shared)));
}
