using System.Text;
using Barnabas.Broker.Sharing.DeadLetters;
using Barnabas.Broker.Tests.Embedding;
using Barnabas.Broker.Tests.ZooKeeperMode;
using Barnabas.Client.Administration;
using Barnabas.Client.Administration.Clusters;
using Barnabas.Client.Administration.Configs;
using Barnabas.Protocol.Errors;
using Barnabas.Protocol.Messages;
using Barnabas.Protocol.Records;
using Barnabas.Testing;

namespace Barnabas.Broker.Tests.Sharing.DeadLetters;

/// <summary>Two brokers at <c>share.version</c> 2. Each test has its own name for its group and its source topic, which broker 1 leads.</summary>
public sealed class DeadLetterCluster : IAsyncLifetime
{
    public const string Enable = "errors.deadletterqueue.group.enable";

    public KafkaCluster Cluster { get; private set; } = null!;

    private KafkaBroker Source => Cluster.Node(1).Broker;

    public async ValueTask InitializeAsync()
    {
        Cluster = await KafkaCluster.StartAsync(2);
        (await Cluster.Admin.UpdateFeaturesAsync(new Dictionary<string, FeatureUpdate> { ["share.version"] = new(2) })).EnsureSuccess();
    }

    public ValueTask DisposeAsync() => Cluster.DisposeAsync();

    /// <summary>Creates the source topic with three partitions, and points the group at a dead-letter topic.</summary>
    public async Task BeginAsync(string name, string deadLetterTopic, bool copies = true)
    {
        await CreateAsync(name, leader: 1, partitions: 3);
        await SetAsync(
            new(ConfigResourceType.Group, name),
            ("errors.deadletterqueue.topic.name", deadLetterTopic),
            ("errors.deadletterqueue.copy.record.enable", $"{copies}"));
    }

    public async Task CreateAsync(string topic, int leader, int partitions, params (string Key, string Value)[] settings)
    {
        CreateTopicsRequest.CreatableTopic created = new()
        {
            Name = topic,
            NumPartitions = -1,
            ReplicationFactor = -1,
            Assignments = [.. Enumerable.Range(0, partitions).Select(
                index => new CreateTopicsRequest.CreatableReplicaAssignment { PartitionIndex = index, BrokerIds = [leader] })],
            Configs = [.. settings.Select(static setting => new CreateTopicsRequest.CreatableTopicConfig { Name = setting.Key, Value = setting.Value })],
        };
        var response = await ZooKeeperSite.CallAsync(Source, new CreateTopicsRequest { TimeoutMs = 60_000, Topics = [created] }, 5);
        Assert.Equal(ErrorCode.None, response.Topics[0].ErrorCode);
        await QuorumSite.UntilAsync(() => Source.Image.Topics.Find(topic) is not null
            && Enumerable.Range(0, partitions).All(index => Cluster.Node(leader).Broker.Partitions.Find(topic, index, out _) == ErrorCode.None));
    }

    /// <summary>Returns when both brokers have applied the change.</summary>
    public async Task SetAsync(ConfigResource resource, params (string Key, string Value)[] settings)
    {
        (await AlterAsync(resource, settings)).EnsureSuccess();
        Barnabas.Metadata.Images.ConfigResource stored = new((Barnabas.Metadata.Images.ConfigResourceType)resource.Type, resource.Name);
        await QuorumSite.UntilAsync(
            () => Cluster.Nodes.All(
                node => settings.All(setting => node.Broker.Image.Configurations.Of(stored).GetValueOrDefault(setting.Key) == setting.Value)));
    }

    public Task<Outcomes<ConfigResource, Done>> AlterAsync(ConfigResource resource, params (string Key, string Value)[] settings) =>
        Cluster.Admin.IncrementalAlterConfigsAsync(new Dictionary<ConfigResource, IReadOnlyCollection<ConfigAlteration>>
        {
            [resource] = [.. settings.Select(static setting => ConfigAlteration.Set(setting.Key, setting.Value))],
        });

    /// <summary>Appends a batch to partition 2 of the source. Its records have the key k, the header trace=7 and the timestamp 1000.</summary>
    public void Produce(string name, CompressionCodec codec, params string[] values)
    {
        using var batch = new RecordBatchBuilder(new() { Codec = codec });
        foreach (string value in values)
        {
            batch.Append(1000, "k"u8.ToArray(), Encoding.UTF8.GetBytes(value), new RecordHeader("trace", "7"u8.ToArray()));
        }

        Assert.Equal(ErrorCode.None, SourceOf(name).Append(batch.ToArray()).ErrorCode);
    }

    internal Barnabas.Broker.Partitions.Partition SourceOf(string name) =>
        Source.Partitions.Find(name, 2, out var partition) == ErrorCode.None
            ? partition!
            : throw new InvalidOperationException($"Broker 1 does not lead {name}.");

    internal Task<DeadLetterOutcome> WriteAsync(string name, long first, long last, DeadLetterReason reason = DeadLetterReason.Rejected) =>
        Source.DeadLetters.WriteAsync(new(new(name, SourceOf(name).TopicId, 2), first, last, 4, reason));

    /// <summary>Returns the committed records of a partition, with their headers as text.</summary>
    public List<(string? Key, string? Value, string Headers, long Timestamp)> Read(string topic, int index = 0)
    {
        Cluster.Node(Source.Image.Topics.Partition(topic, index)!.Leader).Broker.Partitions.Find(topic, index, out var partition);
        var (_, memory, length) = partition!.Log.ReadToMemory(0, int.MaxValue, minOneMessage: true, partition.HighWatermark);
        using var owner = memory;
        List<(string?, string?, string, long)> read = [];
        for (ReadOnlyMemory<byte> left = memory?.Memory[..length] ?? default; !left.IsEmpty;)
        {
            Assert.Equal(RecordBatchFault.None, RecordBatchValidator.Check(left.Span, out int size));
            using var records = BatchRecords.Open(left[..size], int.MaxValue);
            foreach (var record in records)
            {
                RecordHeader[] headers = [.. record.Headers];
                string text = string.Join(' ', headers.Select(static header => $"{header.Key}={Text(header.Value)}"));
                read.Add((Text(record.Key), Text(record.Value), text, record.Timestamp));
            }

            left = left[size..];
        }

        return read;
    }

    private static string? Text(ReadOnlyMemory<byte>? bytes) => bytes is { } some ? Encoding.UTF8.GetString(some.Span) : null;
}
