using System.Collections.Concurrent;
using System.Text;
using Barnabas.Broker.Partitions;
using Barnabas.Broker.Tests.Embedding;
using Barnabas.Client.Administration.Configs;
using Barnabas.Network.Connecting;
using Barnabas.Protocol.Errors;
using Barnabas.Protocol.Messages;
using Barnabas.Protocol.Records;
using Barnabas.Protocol.Wire;
using Barnabas.Testing;

namespace Barnabas.Broker.Tests.Tiering.Reading;

/// <summary>
/// Two brokers with a simulated store, shared by tests that run one at a time. Broker 1 leads each test's topic. Readers
/// wait an hour for the store, so one that responds has been woken.
/// </summary>
[CollectionDefinition]
public sealed class ReadingCluster : IAsyncLifetime, ICollectionFixture<ReadingCluster>
{
    public const int LongPollMs = 3_600_000;
    public const string MaxWaitKey = "remote.fetch.max.wait.ms";

    public static readonly TimeSpan Bound = TimeSpan.FromSeconds(60);

    public static readonly Dictionary<string, string> Settings = new()
    {
        ["barnabas.remote.storage.url"] = "file:///C:/store",
        ["barnabas.remote.storage.backup.records"] = "false",
        [MaxWaitKey] = $"{LongPollMs}",
        ["remote.log.manager.task.interval.ms"] = "30",
        ["rlmm.config.remote.log.metadata.topic.num.partitions"] = "1",
        ["offsets.topic.num.partitions"] = "1",
        ["transaction.state.log.num.partitions"] = "1",
        ["share.coordinator.state.topic.num.partitions"] = "1",
    };

    /// <summary>Each closed segment leaves the disk as soon as it is uploaded.</summary>
    public static readonly (string Key, string Value)[] Tiered =
        [("remote.storage.enable", "true"), ("retention.ms", "-1"), ("local.retention.bytes", "1")];

    private readonly ConcurrentDictionary<string, StoreOutcome> _outcomes = [];
    private int _changes;

    public KafkaCluster Cluster { get; private set; } = null!;

    public KafkaBroker Leader => Cluster.Node(1).Broker;

    internal SimulatedStore Store { get; } = new();

    /// <summary>How often each topic's objects have been asked for.</summary>
    internal ConcurrentDictionary<string, int> Downloads { get; } = [];

    public async ValueTask InitializeAsync()
    {
        Store.Outcome = (call, key) =>
        {
            string topic = key.Split('-')[0];
            if (call is not (StoreCall.Get or StoreCall.Read))
            {
                return StoreOutcome.Succeed;
            }

            Downloads.AddOrUpdate(topic, 1, static (_, count) => count + 1);
            return _outcomes.GetValueOrDefault(topic);
        };
        Cluster = await KafkaCluster.StartAsync(new KafkaClusterOptions { Brokers = 2, Configuration = Settings, ObjectStore = Store });
    }

    public ValueTask DisposeAsync() => Cluster.DisposeAsync();

    /// <summary>Appends a batch in which the record at offset n has the value "vn" and the timestamp 1000 + 10n.</summary>
    internal static void Append(Partition partition, int count)
    {
        using var batch = new RecordBatchBuilder();
        for (long offset = partition.Log.LogEndOffset; batch.Count < count; offset++)
        {
            batch.Append(1000 + (10 * offset), "k"u8.ToArray(), Encoding.UTF8.GetBytes($"v{offset}"));
        }

        Assert.Equal(ErrorCode.None, partition.Append(batch.ToArray()).ErrorCode);
    }

    /// <summary>Applies the local retention itself, which the broker does at most once a second.</summary>
    internal static Task UntilLocalStartAsync(Partition partition, long offset) => QuorumSite.UntilAsync(() =>
    {
        partition.Log.DeleteOldSegments(now: 0);
        return partition.Log.LocalLogStartOffset == offset;
    });

    public static FetchResponse.PartitionData DataOf(FetchResponse response, string topic) =>
        Assert.Single(response.Responses, one => one.Topic == topic).Partitions[0];

    /// <summary>Creates a tiered topic with offsets 0 to 5 in three remote segments, and 6 and 7 on the disk.</summary>
    internal async Task<Partition> FillAsync(string topic)
    {
        var partition = await CreateAsync(topic, [1], Tiered);
        for (int i = 0; i < 3; i++)
        {
            Append(partition, 2);
            Assert.Equal(ErrorCode.None, partition.Log.Roll());
        }

        Append(partition, 2);
        await UntilLocalStartAsync(partition, 6);
        return partition;
    }

    internal async Task<Partition> CreateAsync(string topic, int[] replicas, params (string Key, string Value)[] settings)
    {
        CreateTopicsRequest.CreatableTopic created = new()
        {
            Name = topic,
            NumPartitions = -1,
            ReplicationFactor = -1,
            Assignments = [new() { BrokerIds = [.. replicas] }],
            Configs = [.. settings.Select(static one => new CreateTopicsRequest.CreatableTopicConfig { Name = one.Key, Value = one.Value })],
        };
        var result = (await CallAsync(new CreateTopicsRequest { TimeoutMs = 60_000, Topics = [created] }, 5)).Topics[0];
        Assert.True(result.ErrorCode == ErrorCode.None, result.ErrorMessage);
        Partition? partition = null;
        await QuorumSite.UntilAsync(() => Leader.Partitions.Find(topic, 0, out partition) == ErrorCode.None);
        return partition!;
    }

    internal Task<KafkaConnection> ConnectAsync(int broker = 1) =>
        KafkaConnection.ConnectAsync("127.0.0.1", Cluster.Node(broker).Broker.Listeners[0].Port, new(), TimeProvider.System);

    public async Task<TResponse> CallAsync<TResponse>(IRequest<TResponse> request, short version, int broker = 1)
        where TResponse : class, IResponse, IMessageType<TResponse>, new()
    {
        await using var connection = await ConnectAsync(broker);
        return await EmbeddedBroker.CallAsync(connection, request, version).WaitAsync(Bound);
    }

    public async Task<FetchResponse.PartitionData> FetchAsync(string topic, long offset, int maxWaitMs, sbyte isolation = 0, int broker = 1)
    {
        var request = EmbeddedBroker.FetchRequestOf(topic, offset, maxWaitMs: maxWaitMs);
        request.IsolationLevel = isolation;
        return DataOf(await CallAsync(request, 12, broker), topic);
    }

    /// <summary>Changes a setting of the leader during a part of a test.</summary>
    public async Task WithAsync(string key, string value, Func<Task> test)
    {
        await AlterAsync(key, value);
        try
        {
            await test();
        }
        finally
        {
            await AlterAsync(key, null);
        }
    }

    /// <summary>Decides what the downloads of a topic's objects do from now on.</summary>
    internal void Make(string topic, StoreOutcome outcome)
    {
        _outcomes[topic] = outcome;
        if (outcome == StoreOutcome.Succeed)
        {
            Store.Resume();
        }
    }

    private async Task AlterAsync(string key, string? value)
    {
        Dictionary<ConfigResource, IReadOnlyCollection<ConfigAlteration>> change = new()
        {
            [ConfigResource.Broker(1)] = [value is null ? ConfigAlteration.Delete(key) : ConfigAlteration.Set(key, value)],
        };
        (await Cluster.Admin.IncrementalAlterConfigsAsync(change)).EnsureSuccess();

        // The leader applies changes in order, so it has this one when it hosts a later topic.
        await CreateAsync($"after.{++_changes}", [1]);
    }
}
