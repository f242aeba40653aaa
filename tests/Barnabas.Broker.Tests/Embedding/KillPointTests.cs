using Barnabas.Broker.Configuration;
using Barnabas.Broker.Lifecycle;
using Barnabas.Network.Connecting;
using Barnabas.Protocol.Errors;
using Barnabas.Protocol.Messages;
using Barnabas.Testing.Disks;

namespace Barnabas.Broker.Tests.Embedding;

/// <summary>
/// The first life of a broker (formatting, first start, topics, snapshots of the metadata, records, a topic deleted, a clean stop) that ends after each change of a file in turn: the
/// next start succeeds and has what was acknowledged.
/// </summary>
public sealed class KillPointTests
{
    private const int MoreThanALife = 100_000;

    [Fact]
    public async Task Killed_between_any_two_changes_of_files_a_broker_starts_again()
    {
        Tier.RequireAll();
        int changes = MoreThanALife - await LiveAsync(MoreThanALife);
        Assert.InRange(changes, 50, 1000);
        await Parallel.ForAsync(0, changes, new ParallelOptions { MaxDegreeOfParallelism = 8 }, static async (kill, _) => await LiveAsync(kill));
    }

    /// <summary>Gives how many changes were left.</summary>
    private static async Task<int> LiveAsync(int killAfter)
    {
        var disk = new FaultyDisk(new MemoryDisk(TimeProvider.System)) { ChangesLeft = killAfter };
        bool isCreated = false;
        bool isDeleted = false;
        long records = 0;
        try
        {
            await using var broker = await StartAsync(disk);
            await using var connection = await ConnectAsync(broker);
            foreach (string name in (string[])["orders", "bills"])
            {
                var created = await EmbeddedBroker.CallAsync(
                    connection, new CreateTopicsRequest { TimeoutMs = 10_000, Topics = [new() { Name = name, NumPartitions = 2, ReplicationFactor = 1 }] }, 5);
                isCreated |= created.Topics[0].ErrorCode == ErrorCode.None && name == "orders";
            }

            for (int i = 0; i < 3; i++)
            {
                var produced = await EmbeddedBroker.CallAsync(connection, EmbeddedBroker.ProduceRequestOf("orders", 1_700_000_000_000, "value"), 9);
                records += produced.Responses[0].PartitionResponses[0].ErrorCode == ErrorCode.None ? 1 : 0;
            }

            var deleted = await EmbeddedBroker.CallAsync(connection, new DeleteTopicsRequest { TopicNames = ["bills"], TimeoutMs = 10_000 }, 5);
            isDeleted = deleted.Responses[0].ErrorCode == ErrorCode.None;
        }
        catch (Exception failure) when (disk.ChangesLeft <= 0 && failure is not Xunit.Sdk.XunitException)
        {
            // Killed in the start, or the connection went with the broker.
        }

        int left = disk.ChangesLeft;
        disk.ChangesLeft = int.MaxValue;
        try
        {
            await using var next = await StartAsync(disk);
            await using var after = await ConnectAsync(next);
            var metadata = await EmbeddedBroker.CallAsync(after, new MetadataRequest { Topics = null }, 9);
            if (isCreated)
            {
                Assert.Contains(metadata.Topics, static topic => topic.Name == "orders" && topic.Partitions.Count == 2);
            }

            if (isDeleted)
            {
                Assert.DoesNotContain(metadata.Topics, static topic => topic.Name == "bills");
            }

            if (records > 0)
            {
                Assert.InRange(EmbeddedBroker.ValuesOf(await EmbeddedBroker.CallAsync(after, EmbeddedBroker.FetchRequestOf("orders", 0), 11)).Count, records, 3);
            }
        }
        catch (Exception failure)
        {
            throw new InvalidOperationException($"Killed after {killAfter} changes: {failure.Message}", failure);
        }

        return left;
    }

    private static Task<KafkaBroker> StartAsync(FaultyDisk disk) => KafkaBroker.StartAsync(new BrokerOptions
    {
        Configuration = BrokerConfiguration.Parse(new Dictionary<string, string>
        {
            ["node.id"] = "1",
            ["listeners"] = "PLAINTEXT://127.0.0.1:0",
            ["log.dirs"] = "/data/a,/data/b",
            ["metadata.log.max.record.bytes.between.snapshots"] = "300",
        }),
        Disk = disk,
    });

    private static Task<KafkaConnection> ConnectAsync(KafkaBroker broker) =>
        KafkaConnection.ConnectAsync("127.0.0.1", broker.Listeners[0].Port, new KafkaConnectionOptions(), TimeProvider.System);
}
