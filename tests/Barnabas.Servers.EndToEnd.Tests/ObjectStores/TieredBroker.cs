using System.Collections.Immutable;
using Barnabas.Client;
using Barnabas.Client.Administration;
using Barnabas.Client.Administration.Offsets;
using Barnabas.Client.Administration.Topics;
using Barnabas.Client.Consuming;
using Barnabas.Client.Producing;

namespace Barnabas.Servers.EndToEnd.Tests.ObjectStores;

/// <summary>The executable with a store.</summary>
internal static class TieredBroker
{
    private const int Records = 30;

    private static readonly TopicPartition Partition = new("orders", 0);
    private static readonly TimeSpan Bound = TimeSpan.FromMinutes(2);

    /// <summary>Writes records, and reads them once they have left the local disk. Returns the broker's log and its memory map.</summary>
    public static async Task<(string Log, string Map)> RoundTripAsync((string Key, string Value)[] store, params string[] environment)
    {
        (string, string)[] settings =
        [
            .. store,
            ("rlmm.config.remote.log.metadata.topic.num.partitions", "1"),
            ("rlmm.config.remote.log.metadata.topic.replication.factor", "1"),
            ("remote.log.manager.task.interval.ms", "100"),
            ("log.initial.task.delay.ms", "0"),
            ("log.retention.check.interval.ms", "100"),
        ];
        await using BrokerProcess broker = new(BrokerKind.Barnabas, null, settings) { Command = ["env", .. environment, BrokerProcess.Executable()] };
        await broker.StartAsync();
        await using var admin = new AdminClient(new() { BootstrapServers = broker.Bootstrap });
        var configs = new Dictionary<string, string> { ["remote.storage.enable"] = "true", ["segment.bytes"] = "1048576", ["local.retention.ms"] = "200" };
        (await admin.CreateTopicsAsync([new NewTopic(Partition.Topic, 1, 1) { Configs = configs.ToImmutableDictionary() }])).EnsureSuccess();

        string[] values = [.. Enumerable.Range(0, Records).Select(static number => $"{number}".PadRight(50_000))];
        await using var producer = new KafkaProducer<string?, string>(new ProducerOptions { BootstrapServers = broker.Bootstrap });
        await Task.WhenAll(values.Select(value => producer.SendAsync(new(Partition.Topic, 0, null, null, value))));
        var localStart = new Dictionary<TopicPartition, OffsetSpec> { [Partition] = OffsetSpec.EarliestLocal };
        await Poll.UntilAsync("no record is local", Bound, async () => (await admin.ListOffsetsAsync(localStart))[Partition].Value.Offset == Records);

        Assert.Equal(values, await ReadAsync(broker));
        return (broker.Log, await File.ReadAllTextAsync($"/proc/{broker.Pid}/maps"));
    }

    private static async Task<List<string>> ReadAsync(BrokerProcess broker)
    {
        using var deadline = new CancellationTokenSource(Bound);
        await using var consumer = new KafkaConsumer<string?, string>(
            new ConsumerOptions { BootstrapServers = broker.Bootstrap, AutoOffsetReset = AutoOffsetReset.Earliest });
        consumer.Assign([Partition]);
        List<string> read = [];
        while (read.Count < Records)
        {
            read.AddRange((await consumer.PollAsync(TimeSpan.FromSeconds(1), deadline.Token)).Select(static record => record.Value));
        }

        return read;
    }
}
