using System.Collections.Immutable;
using Barnabas.Client;
using Barnabas.Client.Producing;
using Barnabas.Client.Sharing;
using Barnabas.Tools.Tests.Embedding;
using Barnabas.Tools.Tests.Running;

namespace Barnabas.Tools.Tests.Queues;

/// <summary>A broker for the tests of share groups, which would otherwise show up in what the other tools list.</summary>
public sealed class QueueCluster : IAsyncLifetime
{
    public ToolsCluster Tools { get; } = ToolsCluster.Empty();

    public ValueTask InitializeAsync() => Tools.InitializeAsync();

    public ValueTask DisposeAsync() => Tools.DisposeAsync();

    /// <summary>Creates a topic whose first partition has the records job0, job1 and so on, in one batch and a second apart.</summary>
    public async Task FillAsync(string topic, int records, int partitions = 1)
    {
        // The records are years old.
        var configs = ImmutableDictionary<string, string>.Empty.Add("retention.ms", "-1");
        (await Tools.Admin.CreateTopicsAsync([new(topic, partitions, 1) { Configs = configs }])).EnsureSuccess();
        await using var producer = new KafkaProducer<string?, string>(new ProducerOptions { BootstrapServers = Tools.BootstrapServers, LingerMs = 60_000 });
        await producer.PartitionsForAsync(topic);
        Task[] sent =
            [.. Enumerable.Range(0, records).Select(i => producer.SendAsync(new(topic, 0, ToolsCluster.FirstTimestamp + (i * 1000), null, $"job{i}")))];
        await producer.FlushAsync();
        await Task.WhenAll(sent);
    }

    /// <summary>Creates a share group that starts at the first record. For a name with <c>{by}</c>, a recording gets a second one for Apache's tool.</summary>
    public async Task StartAsync(string group, string topic)
    {
        foreach (string by in Recording.IsOn && group.Contains("{by}") ? ["ours", "them"] : (string[])["ours"])
        {
            (await Tools.Admin.AlterShareGroupOffsetsAsync(group.Replace("{by}", by), new Dictionary<TopicPartition, long> { [new(topic, 0)] = 0 }))
                .EnsureSuccess();
        }
    }

    public KafkaShareConsumer<string?, string> Join(string group, string topic)
    {
        KafkaShareConsumer<string?, string> consumer = new(new() { BootstrapServers = Tools.BootstrapServers, GroupId = group, ClientId = "worker" });
        consumer.Subscribe([topic]);
        return consumer;
    }

    public async Task<long?> LagAsync(string group, string topic) => (await Tools.Admin.ListShareGroupOffsetsAsync(group))[new(topic, 0)].Value?.Lag;

    internal Task<ToolResult> RunAsync(string tool, string arguments) => OurTool.RunAsync(tool, $"--bootstrap-server {Tools.BootstrapServers} {arguments}");
}
