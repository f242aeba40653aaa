using System.Formats.Tar;
using System.IO.Compression;
using Barnabas.Broker;
using Barnabas.Broker.Configuration;
using Barnabas.Broker.Lifecycle;
using Barnabas.Client.Administration;
using Barnabas.Storage;

namespace Barnabas.Tools.Tests.Status;

/// <summary>A broker of 0.6.0 is upgraded while it holds topics and group offsets. tests/data/README.md describes the archive.</summary>
[Slow]
public sealed class EarlierHoldTests : IDisposable
{
    private readonly TemporaryDirectory _copy = new();
    private readonly string _controllerAddress = $"127.0.0.1:{Ports.Next()}";
    private readonly string _brokerAddress = $"127.0.0.1:{Ports.Next()}";

    public void Dispose() => _copy.Dispose();

    [Fact]
    public async Task Upgraded_broker_has_everything_and_deletes_nothing_until_the_copy_is_deleted()
    {
        string archive = Repository.Data("released", "held", "0.6.0.tar.gz");
        await using var zipped = new GZipStream(File.OpenRead(archive), CompressionMode.Decompress);
        await TarFile.ExtractToDirectoryAsync(zipped, _copy.Path, overwriteFiles: false);
        string copy = Assert.Single(Directory.GetDirectories(_copy.Combine("broker"), "__cluster_metadata-0.*-stray"));
        string lostOrders = Assert.Single(Directory.GetDirectories(_copy.Combine("broker"), "orders-0.*-stray"));
        var person = new OnCall(_brokerAddress);
        await using KafkaBroker controller = await StartAsync(1, "controller", $"CONTROLLER://{_controllerAddress}");

        await using (KafkaBroker first = await StartBrokerAsync())
        {
            await CheckAsync(first, person, ordersOffset: 1);
            await person.RunAsync("consumer-groups --reset-offsets --group billing --topic orders:0 --to-offset 2 --execute");
        }

        // This start loads the commits of both releases.
        await using KafkaBroker broker = await StartBrokerAsync();
        await CheckAsync(broker, person, ordersOffset: 2);
        Assert.Contains("lost order 3", await File.ReadAllTextAsync(Assert.Single(Directory.GetFiles(lostOrders, "*.log"))));

        Directory.Delete(copy, recursive: true);

        await person.ReadsAsync("get-offsets --topic clicks --time earliest", "clicks:0:6");
        await person.SeesNoProblemAsync();
    }

    private async Task CheckAsync(KafkaBroker broker, OnCall person, long ordersOffset)
    {
        await person.SeesAmongOthersAsync("metadata-unverified");

        // By the leader's metadata, these records expired after a second.
        await person.ReadsAsync("get-offsets --topic clicks", "clicks:0:6");
        PartitionLog clicks = broker.Logs.Logs.Single(static log => log.TopicPartition.Topic == "clicks");
        clicks.DeleteOldSegments(TimeProvider.System.GetUtcNow().AddYears(1).ToUnixTimeMilliseconds());
        Assert.Equal(0, clicks.LogStartOffset);

        foreach (var (record, count) in new[] { ("click", 6), ("customer", 5), ("order", 2) })
        {
            string read = await person.RunAsync($"console-consumer --topic {record}s --partition 0 --offset 0 --max-messages {count}");
            Assert.Equal(Enumerable.Range(0, count).Select(number => $"{record} {number}"), read.TrimEnd().Split('\n'));
        }

        await using var admin = new AdminClient(new AdminOptions { BootstrapServers = _brokerAddress });
        var committed = await admin.ListConsumerGroupOffsetsAsync("billing");
        Assert.Equal(
            ["clicks-0 4", "customers-0 3", $"orders-0 {ordersOffset}"],
            committed.Select(static offset => $"{offset.Key} {offset.Value.Value?.Offset}").Order(StringComparer.Ordinal));
    }

    private Task<KafkaBroker> StartBrokerAsync() => StartAsync(2, "broker", $"PLAINTEXT://{_brokerAddress}");

    private Task<KafkaBroker> StartAsync(int id, string role, string listener)
    {
        Dictionary<string, string> settings = new()
        {
            ["node.id"] = $"{id}",
            ["process.roles"] = role,
            ["listeners"] = listener,
            ["log.dirs"] = _copy.Combine(role),
            ["controller.listener.names"] = "CONTROLLER",
            ["controller.quorum.voters"] = $"1@{_controllerAddress}",
            ["offsets.topic.num.partitions"] = "1",
            ["offsets.retention.minutes"] = "5256000",
            ["log.retention.ms"] = "-1",
            ["log.retention.check.interval.ms"] = "100",
            ["log.initial.task.delay.ms"] = "0",
        };
        return KafkaBroker.StartAsync(new BrokerOptions { Configuration = BrokerConfiguration.Parse(settings) });
    }
}
