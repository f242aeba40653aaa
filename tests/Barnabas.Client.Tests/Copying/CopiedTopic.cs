using Barnabas.Client.Administration;
using Barnabas.Client.Administration.Configs;
using Barnabas.Client.Consuming;
using Barnabas.Client.Copying;
using Barnabas.Protocol.Copying;
using Barnabas.Protocol.Errors;
using Barnabas.Testing;

namespace Barnabas.Client.Tests.Copying;

/// <summary>A topic of one partition in an embedded cluster, with a writer of copy requests.</summary>
internal sealed class CopiedTopic : IAsyncDisposable
{
    public static readonly MirrorSetting Setting = new("old", "new", Guid.Parse("0f8fad5b-d9cb-469f-a165-70867728950e"));

    private readonly KafkaCluster _cluster;
    private readonly AdminClient _admin;

    private CopiedTopic(KafkaCluster cluster, string name)
    {
        _cluster = cluster;
        _admin = cluster.CreateAdmin();
        Writer = new CopyWriter(_admin.Cluster);
        Partition = new TopicPartition(name, 0);
    }

    public TopicPartition Partition { get; }

    public Guid Id { get; private set; }

    public CopyWriter Writer { get; }

    public AdminClient Admin => _admin;

    public ConfigResource Resource => ConfigResource.Topic(Partition.Topic);

    public static async Task<CopiedTopic> CreateAsync(KafkaCluster cluster, string name, params (string Key, string Value)[] settings)
    {
        var topic = new CopiedTopic(cluster, name);
        (string Key, string Value)[] all = [.. settings, (MirrorSetting.Key, $"{Setting}"), ("retention.ms", "-1")];
        await cluster.CreateTopicAsync(name, 1, [.. all.DistinctBy(static setting => setting.Key)]);
        await Wait.UntilAsync(async () => (await topic._admin.DescribeTopicsAsync([name]))[name].IsSuccess);
        topic.Id = (await topic._admin.DescribeTopicsAsync([name]))[name].Value.Id;
        return topic;
    }

    /// <summary>Repeats the request while there is no leader to respond.</summary>
    public async Task<CopyResult> SendAsync(CopyBatches? batches, MirrorSetting? setting = null)
    {
        CopyResult result = default;
        await Wait.UntilAsync(async () =>
        {
            result = (await Writer.AppendAsync([new CopyAppend(Partition, Id, setting ?? Setting, batches)], default))[0];
            return result.Error is ErrorCode.None or ErrorCode.OffsetOutOfRange || !result.Error.IsRetriable;
        });
        return result;
    }

    public async Task AppendAsync(long end, params byte[][] batches)
    {
        using var copy = SourceBatches.After(end, batches);
        Assert.Equal(new CopyResult(ErrorCode.None, copy.End, null), await SendAsync(copy));
    }

    /// <summary>Waits until the leader's log has the new setting.</summary>
    public async Task SetAsync(string value)
    {
        (await TrySetAsync(value)).EnsureSuccess();
        ErrorCode expected = value == $"{Setting}" ? ErrorCode.None : ErrorCode.PolicyViolation;
        await Wait.UntilAsync(async () => (await SendAsync(null)).Error == expected);
    }

    public async Task<Outcome<Done>> TrySetAsync(string value)
    {
        Dictionary<ConfigResource, IReadOnlyCollection<ConfigAlteration>> change = new()
        {
            [Resource] = [ConfigAlteration.Set(MirrorSetting.Key, value)],
        };
        return (await _admin.IncrementalAlterConfigsAsync(change))[Resource];
    }

    /// <summary>Reads the offsets of the committed records, up to the end.</summary>
    public async Task<List<long>> ReadAsync()
    {
        await using var consumer = _cluster.CreateConsumer<string, string>(
            new ConsumerOptions { IsolationLevel = IsolationLevel.ReadCommitted, AutoOffsetReset = AutoOffsetReset.Earliest });
        consumer.Assign([Partition]);
        long end = (await consumer.EndOffsetsAsync([Partition]))[Partition];
        List<long> offsets = [];
        await Wait.UntilAsync(async () =>
        {
            offsets.AddRange((await consumer.PollAsync(TimeSpan.FromMilliseconds(20))).Select(static record => record.Offset));
            return await consumer.PositionAsync(Partition) >= end;
        });
        return offsets;
    }

    public byte[] LogOn(KafkaNode node) =>
        SourceBatches.Join([.. Directory.GetFiles(FolderOn(node), "*.log").Order(StringComparer.Ordinal).Select(Read)]);

    public ValueTask DisposeAsync() => _admin.DisposeAsync();

    private static byte[] Read(string path)
    {
        using var file = new FileStream(path, FileMode.Open, FileAccess.Read, FileShare.ReadWrite | FileShare.Delete);
        byte[] bytes = new byte[file.Length];
        file.ReadExactly(bytes);
        return bytes;
    }

    private string FolderOn(KafkaNode node) => Directory.GetDirectories(node.DataDirectory, $"{Partition}", SearchOption.AllDirectories).Single();
}
