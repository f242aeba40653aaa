using Barnabas.Broker.Partitions;
using Barnabas.Broker.Sharing.DeadLetters;
using Barnabas.Broker.Tests.Embedding;
using Barnabas.Broker.Tests.Sharing;
using Barnabas.Client.Administration.Clusters;
using Barnabas.Client.Producing;
using Barnabas.Client.Records;
using Barnabas.Coordination.ShareState;
using Barnabas.Network.Connecting;
using Barnabas.Protocol.Errors;
using Barnabas.Protocol.Messages;
using Barnabas.Protocol.Wire;
using static Barnabas.Broker.Tests.Tiering.Reading.ReadingCluster;

namespace Barnabas.Broker.Tests.Tiering.Reading;

/// <summary>Each test's group has the name of its topic.</summary>
[Collection(typeof(ReadingCluster))]
[Slow]
public sealed class RemoteSharingTests(ReadingCluster site)
{
    private const string Reset = "share.auto.offset.reset";

    [Fact]
    public async Task A_broken_store_costs_a_queue_no_record_and_no_delivery()
    {
        var partition = await site.FillAsync("queue");
        await using var connection = await site.ConnectAsync();
        var member = await JoinAsync(partition, connection, (Reset, "earliest"));
        site.Make("queue", StoreOutcome.Fail);
        await site.WithAsync(MaxWaitKey, "20", () => Wait.UntilAsync(async () =>
        {
            string delivered = await member.PollAsync();
            Assert.DoesNotContain('#', delivered);
            return delivered == nameof(ErrorCode.ReplicaNotAvailable);
        }));

        site.Make("queue", StoreOutcome.Stall);
        await Wait.UntilAsync(async () => await member.FetchAsync() == "" && site.Store.Stalled > 0);
        var polling = member.PollAsync();
        site.Make("queue", StoreOutcome.Succeed);

        Assert.Equal("0-1#1", await polling);
        Assert.Equal("2-2#1", await member.PollAsync(exactly: 1));
        Assert.Equal("3-3#1", await member.PollAsync());
        Assert.Equal("4-5#1", await member.PollAsync());
        Assert.Equal("6-7#1", await member.PollAsync());
    }

    [Fact]
    public async Task A_start_by_duration_is_found_in_the_store_and_is_not_guessed_while_that_fails()
    {
        var partition = await site.CreateAsync("duration", [1], Tiered);
        Append(partition, 2);
        await using (var producer = site.Cluster.CreateProducer<string?, string>())
        {
            await producer.SendAsync(new ProducerRecord<string?, string>("duration", null, "recent"));
        }

        await MoveToStoreAsync(partition);
        await using var connection = await site.ConnectAsync();
        var member = await JoinAsync(partition, connection, (Reset, "by_duration:PT1H"));
        site.Make("duration", StoreOutcome.Fail);
        await site.WithAsync(MaxWaitKey, "20", async () => Assert.Equal(nameof(ErrorCode.ReplicaNotAvailable), await member.PollAsync()));

        site.Make("duration", StoreOutcome.Succeed);
        await site.WithAsync(MaxWaitKey, "20", () => Wait.UntilAsync(async () =>
        {
            string delivered = await member.PollAsync();
            Assert.Contains(delivered, (string[])["", nameof(ErrorCode.ReplicaNotAvailable), "2-2#1"]);
            return delivered == "2-2#1";
        }));
    }

    [Fact]
    public async Task With_read_committed_a_queue_skips_remote_records_that_were_aborted()
    {
        var partition = await site.CreateAsync("committed", [1], Tiered);
        await using var producer = site.Cluster.CreateProducer<string?, string>(new ProducerOptions { TransactionalId = "committed" });
        await producer.InitTransactionsAsync();
        producer.BeginTransaction();
        await producer.SendAsync(new ProducerRecord<string?, string>("committed", null, "aborted"));
        Append(partition, 1);
        partition.Log.Roll();
        await producer.AbortTransactionAsync();
        await UntilLocalStartAsync(partition, 2);
        await using var connection = await site.ConnectAsync();

        var member = await JoinAsync(partition, connection, (Reset, "earliest"), ("share.isolation.level", "read_committed"));

        Assert.Equal("1-1#1", await member.PollAsync());
    }

    [Fact]
    public async Task Dead_letters_copy_remote_records_and_wait_while_the_store_fails()
    {
        var partition = await site.FillAsync("letters");
        (await site.Cluster.Admin.UpdateFeaturesAsync(new Dictionary<string, FeatureUpdate> { ["share.version"] = new(2) })).EnsureSuccess();
        await site.CreateAsync("dlq.letters", [1], ("errors.deadletterqueue.group.enable", "true"));
        await site.Cluster.ConfigureGroupAsync(
            "letters", ("errors.deadletterqueue.topic.name", "dlq.letters"), ("errors.deadletterqueue.copy.record.enable", "true"));
        var range = new DeadLetterRange(new SharePartitionKey("letters", partition.TopicId, 0), 1, 6, 1, DeadLetterReason.Rejected);
        site.Make("letters", StoreOutcome.Fail);

        var failed = await site.Leader.DeadLetters.WriteAsync(range).WaitAsync(Bound);

        Assert.Equal(1, failed.NextOffset);
        Assert.Contains("object store", failed.Failure);
        site.Make("letters", StoreOutcome.Succeed);
        await Wait.UntilAsync(async () =>
        {
            range = range with { FirstOffset = (await site.Leader.DeadLetters.WriteAsync(range).WaitAsync(Bound)).NextOffset };
            return range.FirstOffset == 7;
        });
        var copies = EmbeddedBroker.ValuesOf(await site.CallAsync(EmbeddedBroker.FetchRequestOf("dlq.letters", 0), 12));
        Assert.Equal(["v1", "v2", "v3", "v4", "v5", "v6"], copies);
    }

    private static async Task MoveToStoreAsync(Partition partition)
    {
        long end = partition.Log.LogEndOffset;
        partition.Log.Roll();
        Append(partition, 1);
        await UntilLocalStartAsync(partition, end);
    }

    /// <summary>Does what the group coordinator does before it assigns a partition.</summary>
    private async Task<ShareMember> JoinAsync(Partition partition, KafkaConnection connection, params (string, string)[] settings)
    {
        string group = partition.Id.Topic;
        await site.Cluster.ConfigureGroupAsync(group, settings);
        await Wait.UntilAsync(async () =>
        {
            string key = $"{group}:{KafkaUuid.ToText(partition.TopicId)}:0";
            var coordinator = (await site.CallAsync(new FindCoordinatorRequest { KeyType = 2, CoordinatorKeys = [key] }, 6)).Coordinators[0];
            var request = new InitializeShareGroupStateRequest
            {
                GroupId = group,
                Topics = [new() { TopicId = partition.TopicId, Partitions = [new() { StateEpoch = 1, StartOffset = -1 }] }],
            };
            return coordinator.ErrorCode == ErrorCode.None
                && (await site.CallAsync(request, 0, coordinator.NodeId)).Results[0].Partitions[0].ErrorCode == ErrorCode.None;
        });
        return new ShareMember(
            group,
            "member",
            partition.TopicId,
            request => EmbeddedBroker.CallAsync(connection, request, 2),
            request => EmbeddedBroker.CallAsync(connection, request, 2));
    }
}
