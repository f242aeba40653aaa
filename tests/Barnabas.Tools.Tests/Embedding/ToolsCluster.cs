using System.Text;
using Barnabas.Client;
using Barnabas.Client.Administration;
using Barnabas.Client.Administration.Offsets;
using Barnabas.Client.Administration.Topics;
using Barnabas.Client.Consuming;
using Barnabas.Client.Producing;
using Barnabas.Client.Records;
using Barnabas.Testing;

namespace Barnabas.Tools.Tests.Embedding;

/// <summary>
/// Our broker in the test's process, with a little in it: the topic <c>orders</c> of three partitions, six records in the first two of them, and the
/// group <c>readers</c>, without members, that has committed offsets of both.
/// </summary>
public sealed class ToolsCluster : IAsyncLifetime
{
    public const string Orders = "orders";
    public const string Readers = "readers";

    /// <summary>Of the first record; the others follow a second apart.</summary>
    public const long FirstTimestamp = 1_700_000_000_000;

    private KafkaCluster _kafka = null!;
    private bool _isEmpty;
    private bool _isForManual;
    private string? _directory;
    private (string Key, string Value)[] _settings = [];

    /// <summary>The settings of a broker that keeps ACLs, and lets clients without a login do anything.</summary>
    public static (string Key, string Value)[] Authorizer { get; } = [("authorizer.class.name", "org.apache.kafka.metadata.authorizer.StandardAuthorizer"), ("super.users", "User:ANONYMOUS")];

    public string BootstrapServers => _kafka.BootstrapServers;

    public AdminClient Admin { get; private set; } = null!;

    public string LogDirectory => _directory ?? _kafka.DataDirectory;

    /// <summary>One with nothing in it, not started yet.</summary>
    public static ToolsCluster Empty(params (string Key, string Value)[] settings) => new() { _isEmpty = true, _settings = settings };

    /// <summary>An empty one that keeps ACLs and has our own default for <c>min.insync.replicas</c>, not started yet.</summary>
    public static ToolsCluster ForManual() => new() { _isEmpty = true, _isForManual = true, _settings = Authorizer };

    /// <summary>One with the log directories a and b in <see cref="LogDirectory"/>, and nothing in them, not started yet.</summary>
    public static ToolsCluster WithTwoDirectories() => new() { _isEmpty = true, _directory = Directory.CreateTempSubdirectory("barnabas-tools-").FullName };

    public async ValueTask InitializeAsync()
    {
        var configuration = new Dictionary<string, string>(_settings.ToDictionary())
        {
            ["log.retention.ms"] = "",
            ["group.share.assignment.interval.ms"] = "",
            ["barnabas.share.release.backoff.ms"] = "",
        };
        if (!_isForManual)
        {
            // Apache Kafka stores this value for a new cluster, and the tools show it.
            configuration.TryAdd("min.insync.replicas", "1");
        }

        if (_directory is { } parent)
        {
            configuration["log.dirs"] = $"{parent}/a,{parent}/b";
        }

        _kafka = await KafkaCluster.StartAsync(new KafkaClusterOptions
        {
            Seed = 1,
            // What tools show of a topic is as with a broker that nobody configured.
            Configuration = configuration,
        });
        Admin = new AdminClient(new AdminOptions { BootstrapServers = BootstrapServers });
        if (!_isEmpty)
        {
            await SeedAsync();
        }
    }

    public async ValueTask DisposeAsync()
    {
        await Admin.DisposeAsync();
        await _kafka.DisposeAsync();
        if (_directory is { } parent)
        {
            Directory.Delete(parent, recursive: true);
        }
    }

    public async Task CreateTopicAsync(string name, int partitions = 1) =>
        (await Admin.CreateTopicsAsync([new NewTopic(name, partitions, 1)])).EnsureSuccess();

    /// <summary>Makes a topic of one partition where it is not there yet.</summary>
    public async Task RequireTopicAsync(string name)
    {
        var outcome = (await Admin.CreateTopicsAsync([new NewTopic(name, 1, 1)]))[name];
        Assert.True(outcome.IsSuccess || outcome.Error.Code == Barnabas.Protocol.Errors.ErrorCode.TopicAlreadyExists, outcome.Error?.Message);
    }

    /// <summary>How many records are in a topic of one partition.</summary>
    public async Task<long> CountAsync(string topic) =>
        (await Admin.ListOffsetsAsync(new Dictionary<TopicPartition, OffsetSpec> { [new(topic, 0)] = OffsetSpec.Latest })).EnsureSuccess()[new(topic, 0)].Offset;

    private async Task SeedAsync()
    {
        var orders = new NewTopic(Orders, 3, 1) { Configs = System.Collections.Immutable.ImmutableDictionary<string, string>.Empty.Add("retention.ms", "-1") };
        (await Admin.CreateTopicsAsync([orders])).EnsureSuccess();
        await using (var producer = new KafkaProducer<string?, string?>(new ProducerOptions { BootstrapServers = BootstrapServers }))
        {
            for (int i = 0; i < 6; i++)
            {
                var headers = new Headers().Add("number", Encoding.UTF8.GetBytes($"{i}"));
                await producer.SendAsync(new ProducerRecord<string?, string?>(Orders, i % 2, FirstTimestamp + (i * 1000), i == 5 ? null : $"key{i}", i == 4 ? null : $"value{i}", i < 2 ? headers : null));
            }
        }

        await CommitAsync(Readers, (new(Orders, 0), 1), (new(Orders, 1), 3));
    }

    public async Task CommitAsync(string group, params (TopicPartition Partition, long Offset)[] offsets) =>
        (await Admin.AlterConsumerGroupOffsetsAsync(group, offsets.ToDictionary(static pair => pair.Partition, static pair => new OffsetAndMetadata(pair.Offset)))).EnsureSuccess();
}
