using System.Text;
using Barnabas.Broker.Partitions;
using Barnabas.Broker.Tests.Embedding;
using Barnabas.Client;
using Barnabas.Client.Producing;
using Barnabas.Client.Records;
using Barnabas.Network.Connecting;
using Barnabas.Network.Serving;
using Barnabas.Protocol.Errors;
using Barnabas.Protocol.History;
using Barnabas.Protocol.Messages;
using Barnabas.Protocol.Records;
using Barnabas.Protocol.Records.Legacy;
using Barnabas.Testing;
using static Barnabas.Broker.Tests.Tiering.Reading.ReadingCluster;

namespace Barnabas.Broker.Tests.Tiering.Reading;

[Collection(typeof(ReadingCluster))]
public sealed class RemoteFetchTests(ReadingCluster site)
{
    [Fact]
    public async Task A_long_poll_is_woken_by_its_download_and_reads_on_into_the_local_segments()
    {
        await site.FillAsync("woken");
        site.Make("woken", StoreOutcome.Stall);
        var polling = site.FetchAsync("woken", 1, LongPollMs);
        await QuorumSite.UntilAsync(() => site.Store.Stalled > 0);
        Assert.False(polling.IsCompleted);

        site.Make("woken", StoreOutcome.Succeed);

        var first = await polling;
        Assert.Equal((0, 8, "v0 v1"), (first.LogStartOffset, first.HighWatermark, ValuesOf(first)));
        Assert.Equal("v2 v3", ValuesOf(await site.FetchAsync("woken", 2, LongPollMs)));
        Assert.Equal("v4 v5", ValuesOf(await site.FetchAsync("woken", 5, LongPollMs)));
        Assert.Equal("v6 v7", ValuesOf(await site.FetchAsync("woken", 6, LongPollMs)));
    }

    [Fact]
    public async Task A_session_that_never_waits_gets_the_records_without_naming_the_partition_again()
    {
        await site.FillAsync("session");
        site.Make("session", StoreOutcome.Stall);
        var opening = EmbeddedBroker.FetchRequestOf("session", 0);
        opening.SessionEpoch = 0;
        var response = await site.CallAsync(opening, 12);
        Assert.Equal("", ValuesOf(DataOf(response, "session")));
        await QuorumSite.UntilAsync(() => site.Store.Stalled > 0);
        site.Make("session", StoreOutcome.Succeed);

        int epoch = 1;
        await Wait.UntilAsync(async () =>
        {
            response = await site.CallAsync(new FetchRequest { SessionId = response.SessionId, SessionEpoch = epoch++ }, 12);
            Assert.Equal(ErrorCode.None, response.ErrorCode);
            return response.Responses.Count > 0;
        });

        Assert.Equal("v0 v1", ValuesOf(DataOf(response, "session")));
    }

    [Theory]
    [InlineData("hanging", false)]
    [InlineData("failing", true)]
    public async Task A_broken_store_delays_no_local_partition_and_makes_no_client_spin(string topic, bool fails)
    {
        var local = await site.CreateAsync($"{topic}.local", [1]);
        await site.FillAsync(topic);
        site.Make(topic, fails ? StoreOutcome.Fail : StoreOutcome.Hang);
        var request = EmbeddedBroker.FetchRequestOf(topic, 0, minBytes: 0, maxWaitMs: LongPollMs);
        request.Topics.AddRange(EmbeddedBroker.FetchRequestOf(local.Id.Topic, 0).Topics);
        var polling = site.CallAsync(request, 12);
        await Wait.UntilAsync(async () => fails
            ? (await site.FetchAsync(topic, 0, maxWaitMs: 0)).ErrorCode == ErrorCode.ReplicaNotAvailable
            : site.Store.Stalled > 0);
        Assert.False(polling.IsCompleted);

        Append(local, 1);

        var response = await polling;
        Assert.Equal("v0", ValuesOf(DataOf(response, local.Id.Topic)));
        Assert.Equal(0, DataOf(response, topic).Records.Length);
        Assert.True(DataOf(response, topic).ErrorCode is ErrorCode.None or ErrorCode.ReplicaNotAvailable);
        site.Make(topic, StoreOutcome.Succeed);
        await Wait.UntilAsync(async () => (await site.FetchAsync(topic, 0, maxWaitMs: 50)).Records.Length > 0);
    }

    [Fact]
    public async Task A_long_poll_waits_for_the_store_no_longer_than_the_brokers_limit()
    {
        await site.FillAsync("limit");
        site.Make("limit", StoreOutcome.Hang);

        await site.WithAsync(MaxWaitKey, "20", async () => Assert.Equal("", ValuesOf(await site.FetchAsync("limit", 0, LongPollMs))));

        site.Make("limit", StoreOutcome.Succeed);
    }

    [Fact]
    public async Task A_failure_is_reported_and_retries_do_not_flood_the_store()
    {
        var partition = await site.FillAsync("flood");
        site.Make("flood", StoreOutcome.Fail);
        await Wait.UntilAsync(async () => (await site.FetchAsync("flood", 0, maxWaitMs: 0)).ErrorCode == ErrorCode.ReplicaNotAvailable);
        int before = site.Downloads["flood"];

        for (int i = 0; i < 1000; i++)
        {
            Assert.True(RecordReader.Read(partition, new ReadBounds(0, 8, 1000, AtLeastOneBatch: true, WantsAborted: false)).AwaitsStore);
        }

        Assert.InRange(site.Downloads["flood"] - before, 0, 50);
        var why = site.Leader.Monitor.History.Find(new HistoryQuery(HistoryKind.Topic, "flood"));
        Assert.Contains(why, static happened => happened.Text.Contains("failed, as the test asked", StringComparison.Ordinal));
    }

    [Fact]
    public async Task An_old_client_gets_an_error_that_it_retries()
    {
        await site.FillAsync("python");
        site.Make("python", StoreOutcome.Fail);
        var error = ErrorCode.None;

        await Wait.UntilAsync(async () =>
        {
            error = DataOf(await site.CallAsync(EmbeddedBroker.FetchRequestOf("python", 0), 4), "python").ErrorCode;
            return error != ErrorCode.None;
        });

        Assert.Equal(ErrorCode.NotLeaderOrFollower, error);
    }

    [Fact]
    public async Task An_offset_that_is_deleted_during_its_download_is_out_of_range()
    {
        var partition = await site.FillAsync("deleted");
        site.Make("deleted", StoreOutcome.Stall);
        var polling = site.FetchAsync("deleted", 0, LongPollMs);
        await QuorumSite.UntilAsync(() => site.Store.Stalled > 0);

        Assert.Equal(ErrorCode.None, partition.DeleteRecordsBefore(3).Error);
        site.Make("deleted", StoreOutcome.Succeed);

        Assert.Equal(ErrorCode.OffsetOutOfRange, (await polling).ErrorCode);
        Assert.Equal(3, (await site.FetchAsync("deleted", 3, LongPollMs)).LogStartOffset);
    }

    [Fact]
    public async Task Aborted_transactions_are_found_in_later_remote_segments_and_in_local_ones()
    {
        var partition = await site.CreateAsync("aborted", [1], Tiered);
        await using var early = await BeginAsync("early");
        await using var late = await BeginAsync("late");
        for (int i = 0; i < 3; i++)
        {
            partition.Log.Roll();
            Append(partition, 1);
        }

        await early.AbortTransactionAsync();
        await QuorumSite.UntilAsync(() => partition.Log.LogEndOffset == 6);
        partition.Log.Roll();
        await late.AbortTransactionAsync();
        await UntilLocalStartAsync(partition, 6);

        var committed = await site.FetchAsync("aborted", 0, LongPollMs, isolation: 1);
        Assert.Equal("early late", ValuesOf(committed));
        Assert.Equal([0, 1], committed.AbortedTransactions!.Select(static transaction => transaction.FirstOffset));
        Assert.Null((await site.FetchAsync("aborted", 0, LongPollMs)).AbortedTransactions);

        async Task<KafkaProducer<string?, string>> BeginAsync(string id)
        {
            var producer = site.Cluster.CreateProducer<string?, string>(new ProducerOptions { TransactionalId = id });
            await producer.InitTransactionsAsync();
            producer.BeginTransaction();
            await producer.SendAsync(new ProducerRecord<string?, string>("aborted", null, id));
            return producer;
        }
    }

    [Fact]
    public async Task A_follower_serves_remote_records_to_consumers_but_gets_none_from_its_leader()
    {
        var leader = await site.CreateAsync("followed", [1, 2], Tiered);
        Append(leader, 2);
        await QuorumSite.UntilAsync(() => leader.HighWatermark == 2);
        Assert.Equal(ErrorCode.None, site.Cluster.Node(2).Broker.Partitions.FindReplica("followed", 0, out var follower));
        leader.Log.Roll();
        follower!.Log.Roll();
        Append(leader, 1);
        await QuorumSite.UntilAsync(() => leader.HighWatermark == 3);
        await UntilLocalStartAsync(leader, 2);
        await UntilLocalStartAsync(follower, 2);

        Assert.Equal("v0 v1", ValuesOf(await site.FetchAsync("followed", 0, LongPollMs, broker: 2)));

        var request = EmbeddedBroker.FetchRequestOf("followed", 1, maxWaitMs: LongPollMs);
        request.ReplicaId = 2;
        var moved = DataOf(await site.CallAsync(request, 12), "followed");
        Assert.Equal((ErrorCode.OffsetMovedToTieredStorage, 0, 3), (moved.ErrorCode, moved.LogStartOffset, moved.HighWatermark));
    }

    [Fact]
    public async Task Size_limits_and_old_formats_work_as_for_local_records()
    {
        await site.FillAsync("old");
        var request = EmbeddedBroker.FetchRequestOf("old", 2, maxWaitMs: LongPollMs);
        var converted = DataOf(await site.CallAsync(request, 2), "old");
        List<string> values = [];
        using (var messages = new LegacyMessageSet(converted.Records.Memory, 1 << 20))
        {
            foreach (var message in messages)
            {
                values.Add(Encoding.UTF8.GetString(message.ValueSpan));
            }
        }

        Assert.Equal(["v2", "v3"], values);

        // Only the first partition with records may exceed its limit.
        await site.FillAsync("second");
        await site.FetchAsync("second", 0, LongPollMs);
        request.Topics.AddRange(EmbeddedBroker.FetchRequestOf("second", 0).Topics);
        request.Topics.ForEach(static topic => topic.Partitions[0].PartitionMaxBytes = 10);
        var response = await site.CallAsync(request, 12);
        Assert.Single(response.Responses, static topic => ValuesOf(topic.Partitions[0]) is "v2 v3" or "v0 v1");
        Assert.Single(response.Responses, static topic => ValuesOf(topic.Partitions[0]) == "");
    }

    [Fact]
    public async Task Beyond_the_brokers_rate_remote_partitions_are_empty_and_local_ones_are_not()
    {
        await site.FillAsync("throttled");
        Assert.Equal("v0 v1", ValuesOf(await site.FetchAsync("throttled", 0, LongPollMs)));

        await site.WithAsync("remote.log.manager.fetch.max.bytes.per.second", "1", async () =>
        {
            Assert.Equal("", ValuesOf(await site.FetchAsync("throttled", 0, maxWaitMs: 20)));
            Assert.Equal("v6 v7", ValuesOf(await site.FetchAsync("throttled", 6, maxWaitMs: 20)));
        });

        Assert.Equal("v0 v1", ValuesOf(await site.FetchAsync("throttled", 0, LongPollMs)));
    }

    [Fact]
    public async Task A_read_goes_on_locally_if_compaction_has_emptied_the_end_of_the_last_remote_segment()
    {
        const long Next = 5_000_000_000;
        var partition = await site.CreateAsync("gap", [1], [.. Tiered, ("segment.ms", $"{long.MaxValue}")]);
        Append(partition, 2);

        // A follower begins a segment after a gap that is too large for its index.
        using var later = new RecordBatchBuilder(new() { BaseOffset = Next, PartitionLeaderEpoch = 0 });
        later.Append(1000, "k"u8.ToArray(), "later"u8.ToArray());
        partition.Log.Follow(0);
        Assert.Equal(ErrorCode.None, partition.Log.AppendAsFollower(later.ToArray(), 0).ErrorCode);
        Assert.Equal(Next, partition.Log.ActiveSegmentBaseOffset);
        partition.Log.BeginLeaderEpoch(0);
        Append(partition, 1);
        await UntilLocalStartAsync(partition, Next);

        Assert.Equal($"later v{Next + 1}", ValuesOf(await site.FetchAsync("gap", 100, LongPollMs)));
    }

    [Theory]
    [InlineData(SecurityProtocol.Ssl, "1000000000")]
    [InlineData(SecurityProtocol.Plaintext, "0")]
    [Slow]
    public async Task A_consumer_reads_both_tiers_right_after_a_restart(SecurityProtocol protocol, string cacheBytes)
    {
        await using var cluster = await KafkaCluster.StartAsync(new KafkaClusterOptions
        {
            Configuration = new Dictionary<string, string>(Settings) { ["barnabas.remote.storage.cache.bytes"] = cacheBytes },
            ObjectStore = new SimulatedStore(),
            SecurityProtocol = protocol,
        });
        await cluster.CreateTopicAsync("tls", 1, Tiered);
        Assert.Equal(ErrorCode.None, cluster.Broker.Partitions.Find("tls", 0, out var partition));
        Append(partition!, 20_000);
        partition!.Log.Roll();
        Append(partition, 1);
        await UntilLocalStartAsync(partition, 20_000);
        await cluster.RestartAsync();

        await using var consumer = cluster.CreateConsumer<string, string>();
        consumer.Assign([new TopicPartition("tls", 0)]);
        consumer.Seek(new TopicPartition("tls", 0), 0);
        List<string> values = [];
        await Wait.UntilAsync(async () =>
        {
            values.AddRange((await consumer.PollAsync(TimeSpan.FromSeconds(1))).Select(static record => record.Value));
            return values.Count > 20_000;
        });

        Assert.Equal(Enumerable.Range(0, 20_001).Select(static offset => $"v{offset}"), values);
    }

    [Fact]
    public async Task A_reader_of_many_partitions_leaves_loads_to_other_readers()
    {
        var store = new SimulatedStore();
        await using var cluster = await KafkaCluster.StartAsync(new KafkaClusterOptions
        {
            Configuration = new Dictionary<string, string>(Settings) { ["remote.log.reader.max.pending.tasks"] = "2" },
            ObjectStore = store,
        });
        foreach (string topic in (string[])["slow1", "slow2", "other"])
        {
            await cluster.CreateTopicAsync(topic, 1, Tiered);
            Assert.Equal(ErrorCode.None, cluster.Broker.Partitions.Find(topic, 0, out var partition));
            Append(partition!, 1);
            partition!.Log.Roll();
            Append(partition, 1);
            await UntilLocalStartAsync(partition, 1);
        }

        store.Outcome = static (_, key) => key.StartsWith("slow", StringComparison.Ordinal) ? StoreOutcome.Stall : StoreOutcome.Succeed;
        await using var connection = await KafkaConnection.ConnectAsync(
            "127.0.0.1", cluster.Broker.Listeners[0].Port, new(), TimeProvider.System);
        var many = EmbeddedBroker.FetchRequestOf("slow1", 0);
        many.Topics.AddRange(EmbeddedBroker.FetchRequestOf("slow2", 0).Topics);
        await EmbeddedBroker.CallAsync(connection, many, 12);

        var response = await EmbeddedBroker.CallAsync(connection, EmbeddedBroker.FetchRequestOf("other", 0, maxWaitMs: 20_000), 12);

        Assert.Equal("v0", ValuesOf(DataOf(response, "other")));
    }

    private static string ValuesOf(FetchResponse.PartitionData data) =>
        string.Join(' ', EmbeddedBroker.ValuesOf(new FetchResponse { Responses = [new() { Partitions = [data] }] }));
}
