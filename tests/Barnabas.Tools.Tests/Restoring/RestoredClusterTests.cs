using System.Text.Json;
using Barnabas.Client;
using Barnabas.Client.Administration.Transactions;
using Barnabas.Client.Consuming;
using Barnabas.Client.Producing;
using Barnabas.Tools.Tests.Running;

namespace Barnabas.Tools.Tests.Restoring;

/// <summary>A cluster of three loses all its disks twice, and each time has what the dry run promised.</summary>
[Slow]
public sealed class RestoredClusterTests
{
    private static readonly TopicPartition Orders = new("orders", 0);
    private static readonly TopicPartition Payments = new("orders", 1);
    private static readonly TopicPartition Plain = new("plain", 0);

    [Fact]
    public async Task Records_offsets_and_schemas_come_back_as_promised()
    {
        await using var site = await LostCluster.StartAsync(3, LostCluster.OnlySegments);
        await FillAsync(site);
        Guid topicId = site.Kafka.Broker.Image.Topics.Find("orders")!.Id;
        await site.LoseDisksAsync();

        string[] objects = site.Objects();
        JsonElement promise = await site.DryRunAsync();
        Assert.Equal(objects, site.Objects());
        Assert.False(Directory.Exists(site.Kafka.DataDirectory));
        Assert.Equal(["orders 0 1 5 1", "orders 1 0 6 3", "plain 0 3 3 3"], Rows(promise, "partitions", "topic", "partition", "start", "end", "lost"));
        Assert.Equal(["orders 1 4"], Rows(promise, "aborted", "topic", "partition", "firstOffset"));
        Assert.Equal(["orders 0 3", "orders 1 6", "plain 0 3"], Rows(promise, "offsets", "topic", "partition", "restored").Order());

        await site.RestoreAllAsync("second");
        await site.Kafka.StartAgainAsync();
        Assert.Equal([(1, "a1"), (2, "a2"), (3, "a3"), (4, "a4")], await site.ReadAsync(Orders));
        Assert.Equal([(0, "committed")], await site.ReadAsync(Payments));
        Assert.Empty(await site.ReadAsync(Plain));
        Assert.Equal([(Orders, 3, "note"), (Payments, 6, ""), (Plain, 3, "")], await CommittedAsync(site));
        await AssertMetadataAsync(site, topicId);
        Assert.Equal("\"int\"", await SchemaAsync(site, 1));
        Assert.Equal(10_002, await RegisterAsync(site, "later", "\"long\""));

        // The restored cluster is an ordinary one: it tiers, and survives the loss of a leader.
        await using (var producer = site.Kafka.CreateProducer<string, string>(new ProducerOptions { TransactionalId = "payer" }))
        {
            await producer.InitTransactionsAsync();
            producer.BeginTransaction();
            await LostCluster.SendAsync(producer, Payments, "b0");
            await LostCluster.SendAsync(producer, Plain, "p3");
            await producer.CommitTransactionAsync();
        }

        // The commit returns before its markers are written. A new coordinator would write them again, at further offsets.
        await site.Kafka.UntilAsync(_ => HasCommittedAsync(site, "payer"), "the transaction to be complete");
        await using (var producer = site.Kafka.CreateProducer<string, string>())
        {
            await LostCluster.SendAsync(producer, Orders, "c0", "c1", "c2");
            await site.UntilPromisedAsync("the new segments", static now => Rows(now, "partitions", "end").First() == "7");
            await (await site.Kafka.LeaderAsync(Orders)).KillAsync();
            await LostCluster.SendAsync(producer, Orders, "d0");
            await LostCluster.SendAsync(producer, Payments, "d1");
        }

        (long, string)[] orders = [(1, "a1"), (2, "a2"), (3, "a3"), (4, "a4"), (5, "c0"), (6, "c1"), (7, "c2")];
        Assert.Equal([.. orders, (8, "d0")], await site.ReadAsync(Orders));
        Assert.Equal([(3, "p3")], await site.ReadAsync(Plain));
        await CommitAsync(site, (Orders, new OffsetAndMetadata(9)));
        await site.UntilPromisedAsync("the second backup", static now =>
            Rows(now, "partitions", "end").SequenceEqual(["8", "9", "5"]) && Rows(now, "offsets", "committed").Contains("9") && now.GetProperty("schemas").GetInt32() == 2);

        await site.LoseDisksAsync();
        Assert.DoesNotContain(site.Files("*.json"), static path => path.Contains("superseded"));
        await site.RestoreAllAsync("third");
        await site.Kafka.StartAgainAsync();
        Assert.Equal(orders, await site.ReadAsync(Orders));
        Assert.Equal([(0, "committed"), (7, "b0")], await site.ReadAsync(Payments));
        Assert.Equal([(Orders, 8, ""), (Payments, 6, ""), (Plain, 5, "")], await CommittedAsync(site));
        Assert.Equal("\"long\"", await SchemaAsync(site, 10_002));
        Assert.Equal(20_003, await RegisterAsync(site, "last", "\"string\""));
    }

    [Fact]
    public async Task Leaders_with_empty_logs_do_not_destroy_the_backup()
    {
        await using var site = await RestoreToolTests.StartAsync();
        await site.Kafka.CreateTopicAsync("plain", 1);
        await SendAsync("p0", "p1", "p2");
        await CommitAsync(site, (Orders, new OffsetAndMetadata(2)), (Plain, new OffsetAndMetadata(2)));
        await RegisterAsync(site, "first", "\"int\"");
        await site.UntilPromisedAsync("the backup", static now =>
            Rows(now, "offsets", "committed").Count() == 2 && now.GetProperty("schemas").GetInt32() == 1
            && Rows(now, "partitions", "topic", "end").Contains("plain 3"));
        await site.Kafka.Node(1).StopAsync();
        await LoseAsync("plain-*", "__consumer_offsets-*", "_schemas-*");
        await SendAsync("q0");
        await CommitAsync(site, (Plain, new OffsetAndMetadata(1)));

        JsonElement promise = await NextPromiseAsync();
        Assert.Multiple(
            () => Assert.Equal(["orders 2", "plain 1"], Rows(promise, "offsets", "topic", "committed").Order()),
            () => Assert.Equal(1, promise.GetProperty("schemas").GetInt32()),
            () => Assert.Contains("plain 3", Rows(promise, "partitions", "topic", "end")),
            () => Assert.Contains("before the cluster lost records", promise.ToString()));

        // The clean stop has kept the leader epoch, so both lost versions have the same.
        await site.Kafka.KillAsync();
        await LoseAsync("__consumer_offsets-*");
        Assert.Equal(["orders 2", "plain 1"], Rows(await NextPromiseAsync(), "offsets", "topic", "committed").Order());

        // An offset that the cluster has had since the loss is gone on purpose.
        await CommitAsync(site, (Plain, new OffsetAndMetadata(0)));
        await NextPromiseAsync();
        string group = Rows(promise, "offsets", "group").First();
        (await site.Kafka.Admin.DeleteConsumerGroupOffsetsAsync(group, [Plain])).EnsureSuccess();
        Assert.Equal(["orders 2"], Rows(await NextPromiseAsync(), "offsets", "topic", "committed"));

        await site.Kafka.KillAsync();
        string backup = Path.GetDirectoryName(Assert.Single(site.Files("cluster.json")))!;
        Directory.Delete(Path.Combine(backup, "offsets"), recursive: true);
        Assert.Equal(["orders 2", "plain 1"], Rows(await site.DryRunAsync(), "offsets", "topic", "committed").Order());

        async Task LoseAsync(params string[] patterns)
        {
            foreach (string log in patterns.SelectMany(pattern => Directory.GetDirectories(site.Kafka.DataDirectory, pattern)))
            {
                Directory.Delete(log, recursive: true);
            }

            await site.Kafka.StartAgainAsync();
        }

        async Task<JsonElement> NextPromiseAsync()
        {
            long changedAt = TimeProvider.System.GetUtcNow().ToUnixTimeMilliseconds();
            await site.UntilPromisedAsync("the next backup", now => now.GetProperty("backupTime").GetInt64() > changedAt);
            return await site.DryRunAsync();
        }

        async Task SendAsync(params string[] keys)
        {
            await using var producer = site.Kafka.CreateProducer<string, string>();
            await LostCluster.SendAsync(producer, Plain, keys);
        }
    }

    private static async Task FillAsync(LostCluster site)
    {
        await site.CreateTieredAsync("orders", 2);
        await site.CreateTieredAsync("deleted");
        await site.Kafka.CreateTopicAsync("plain", 1, ("max.message.bytes", "4096"));
        await using var producer = site.Kafka.CreateProducer<string, string>();
        await LostCluster.SendAsync(producer, Orders, "a0", "a1", "a2", "a3", "a4", "a5");
        await LostCluster.SendAsync(producer, Plain, "p0", "p1", "p2");
        await LostCluster.SendAsync(producer, new TopicPartition("deleted", 0), "x0", "x1");

        // The last record of the third transaction, and its marker, are in the active segment.
        await using var payer = site.Kafka.CreateProducer<string, string>(new ProducerOptions { TransactionalId = "payer" });
        await payer.InitTransactionsAsync();
        payer.BeginTransaction();
        await LostCluster.SendAsync(payer, Payments, "committed");
        await payer.CommitTransactionAsync();
        payer.BeginTransaction();
        await LostCluster.SendAsync(payer, Payments, "aborted");
        await payer.AbortTransactionAsync();
        payer.BeginTransaction();
        await LostCluster.SendAsync(payer, Payments, "torn0", "torn1", "torn2");
        await payer.CommitTransactionAsync();

        await CommitAsync(site, (Orders, new OffsetAndMetadata(3, "note", 0)), (Payments, new OffsetAndMetadata(9)), (Plain, new OffsetAndMetadata(1)));
        Assert.Equal(1, await RegisterAsync(site, "orders-value", "\"int\""));
        (await site.Kafka.Admin.DeleteRecordsAsync(new Dictionary<TopicPartition, long> { [Orders] = 1 })).EnsureSuccess();
        (await site.Kafka.Admin.DeleteTopicsAsync(["deleted"])).EnsureSuccess();
        await site.Kafka.ConfigureGroupAsync("billing", ("consumer.session.timeout.ms", "50000"));
        string quota = "--alter --entity-type users --entity-default --add-config producer_byte_rate=50000000";
        (await OurTool.RunAsync("configs", $"--bootstrap-server {site.Kafka.BootstrapServers} {quota}")).Succeeded();
        await site.UntilPromisedAsync("the first backup", static now =>
            Rows(now, "partitions", "start", "end").SequenceEqual(["1 5", "0 6", "3 3"])
            && Rows(now, "partitions", "lost").First() == "1"
            && now.GetProperty("offsets").GetArrayLength() == 3
            && now.GetProperty("schemas").GetInt32() == 1
            && now.GetProperty("quotas").GetInt32() == 1);
    }

    private static async Task AssertMetadataAsync(LostCluster site, Guid topicId)
    {
        await site.Kafka.UntilAsync(
            _ => Task.FromResult(site.Kafka.Broker.Image.Topics.ById.Values.SelectMany(static topic => topic.Partitions).All(static one => one.Isr.Length == 3)),
            "all replicas to be in sync");
        var image = site.Kafka.Broker.Image;
        Assert.Equal(topicId, image.Topics.Find("orders")!.Id);
        Assert.True(image.Topics.Partition("orders", 0)!.LeaderEpoch > 1000);
        Assert.Null(image.Topics.Find("deleted"));
        Assert.Equal("4096", image.Configurations.OfTopic("plain")["max.message.bytes"]);
        Assert.Equal("50000", image.Configurations.Resources.Single(static pair => pair.Key.Name == "billing").Value["consumer.session.timeout.ms"]);
        Assert.Equal(50_000_000, Assert.Single(image.ClientQuotas.Entities).Value["producer_byte_rate"]);
        Assert.True(image.ProducerIds.NextProducerId > 1_000_000_000);
    }

    private static IEnumerable<string> Rows(JsonElement report, string listing, params string[] columns) =>
        report.GetProperty(listing).EnumerateArray().Select(row => string.Join(' ', columns.Select(column => row.GetProperty(column).ToString())));

    private static async Task<bool> HasCommittedAsync(LostCluster site, string transactionalId)
    {
        var described = await site.Kafka.Admin.DescribeTransactionsAsync([transactionalId]);
        return described.EnsureSuccess()[transactionalId].State == TransactionState.CompleteCommit;
    }

    private static async Task CommitAsync(LostCluster site, params (TopicPartition Partition, OffsetAndMetadata Offset)[] offsets) =>
        (await site.Kafka.Admin.AlterConsumerGroupOffsetsAsync("billing", offsets.ToDictionary())).EnsureSuccess();

    private static async Task<(TopicPartition, long, string)[]> CommittedAsync(LostCluster site)
    {
        await using var consumer = site.Kafka.CreateConsumer<string, string>("billing");
        TopicPartition[] partitions = [Orders, Payments, Plain];
        var committed = await consumer.CommittedAsync(partitions);
        return [.. partitions.Select(partition => (partition, committed[partition].Offset, committed[partition].Metadata))];
    }

    private static async Task<int> RegisterAsync(LostCluster site, string subject, string schema)
    {
        using var http = new HttpClient();
        using var response = await http.PostAsJsonAsync($"{site.Kafka.SchemaRegistryUrl}/subjects/{subject}/versions", new { schema });
        return (await response.EnsureSuccessStatusCode().Content.ReadFromJsonAsync<JsonElement>()).GetProperty("id").GetInt32();
    }

    private static async Task<string?> SchemaAsync(LostCluster site, int id)
    {
        using var http = new HttpClient();
        return (await http.GetFromJsonAsync<JsonElement>($"{site.Kafka.SchemaRegistryUrl}/schemas/ids/{id}")).GetProperty("schema").GetString();
    }
}
