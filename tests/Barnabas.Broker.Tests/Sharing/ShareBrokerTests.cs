using Barnabas.Broker.Authorization;
using Barnabas.Broker.Tests.Embedding;
using Barnabas.Broker.Tests.Transactions;
using Barnabas.Client.Administration.Clusters;
using Barnabas.Client.Sharing;
using Barnabas.Network.Connecting;
using Barnabas.Network.Serving;
using Barnabas.Protocol.Errors;
using Barnabas.Protocol.Messages;
using Barnabas.Protocol.Wire;
using Barnabas.Testing;
using static Barnabas.Coordination.Sharing.AcknowledgeType;

namespace Barnabas.Broker.Tests.Sharing;

/// <summary>Share sessions on whole brokers, over real connections and with the real share coordinator.</summary>
[Slow]
public sealed class ShareBrokerTests
{
    private const string Group = "mailers", Topic = WireProducer.Topic;

    private static readonly (string, string) OneStatePartition = ("share.coordinator.state.topic.num.partitions", "1");

    [Fact]
    public async Task A_closed_connection_releases_its_records_even_during_a_long_poll_and_a_restart_keeps_what_is_settled()
    {
        // The clock stands still, so a back-off would never end.
        await using var broker = await WireProducer.StartBrokerAsync(OneStatePartition, ("barnabas.share.release.backoff.ms", "0"));
        await InitializeAsync(broker.Broker);
        await broker.ProduceAsync(Topic, "a", "b", "c");
        await using (var connection = await broker.ConnectAsync())
        {
            var leaving = Member(broker.Broker, connection, "a");
            var response = await leaving.SendAsync(static request => request.MaxWaitMs = ShareMember.LongPollMs);
            Assert.Equal([0], ShareMember.BatchesIn(response.Responses[0].Partitions[0].Records));
            Assert.Equal(ErrorCode.None, await leaving.AcknowledgeAsync(1, 1, Accept));
            var polling = leaving.PollAsync();
            await broker.OffsetAsync(Topic, -1);
            await connection.DisposeAsync();
            await Assert.ThrowsAnyAsync<Exception>(() => polling);
        }

        await using (var connection = await broker.ConnectAsync())
        {
            var staying = Member(broker.Broker, connection, "b");
            Assert.Equal("0-0#2 2-2#2", await staying.PollAsync());
            Assert.Equal(ErrorCode.None, await staying.AcknowledgeAsync(0, 0, Accept));

            // The poll must not hold up the stop.
            Task polling = staying.PollAsync();
            await broker.RestartAsync().WaitAsync(ShareMember.Bound);
            await polling.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing | ConfigureAwaitOptions.ContinueOnCapturedContext);
        }

        await using var last = await broker.ConnectAsync();
        Assert.Equal("2-2#2", await Member(broker.Broker, last, "c").PollAsync());
    }

    [Fact]
    public async Task With_read_committed_open_transactions_wait_and_aborted_ones_are_skipped()
    {
        await using var broker = await WireProducer.StartBrokerAsync(OneStatePartition);
        await InitializeAsync(broker.Broker);
        IncrementalAlterConfigsRequest.AlterableConfig isolation = new() { Name = "share.isolation.level", Value = "read_committed" };
        await broker.CallAsync(
            new IncrementalAlterConfigsRequest { Resources = [new() { ResourceType = 32, ResourceName = Group, Configs = [isolation] }] }, 1);
        var producer = await WireProducer.StartAsync(broker);
        await broker.ProduceAsync(Topic, "before");
        await producer.AddAsync(3);
        Assert.Equal(ErrorCode.None, await producer.SendAsync(9));
        await broker.ProduceAsync(Topic, "between");
        Assert.Equal(ErrorCode.None, await producer.SendAsync(9, sequence: 1));

        await using var connection = await broker.ConnectAsync();
        var member = Member(broker.Broker, connection, "a");
        Assert.Equal("0-0#1", await member.PollAsync());
        var polling = member.PollAsync();
        await broker.CallAsync(new EndTxnRequest { TransactionalId = WireProducer.Id, ProducerId = producer.ProducerId, ProducerEpoch = producer.Epoch }, 3);

        // Offset 4 is the marker, which the consumer acknowledges as a gap.
        Assert.Equal("2-2#1 4-4#1", await polling);
    }

    [Fact]
    public async Task Rights_are_checked_with_every_request_and_bytes_count_towards_the_quota()
    {
        await using var broker = await WireProducer.StartBrokerAsync(
            OneStatePartition, ("authorizer.class.name", AuthorizerSettings.StandardAuthorizer), ("allow.everyone.if.no.acl.found", "true"));
        await InitializeAsync(broker.Broker);
        await broker.ProduceAsync(Topic, new string('x', 100_000));
        await broker.ProduceAsync(Topic, "next");
        AlterClientQuotasRequest.OpData limit = new() { Key = "consumer_byte_rate", Value = 100 };
        await broker.CallAsync(
            new AlterClientQuotasRequest { Entries = [new() { Entity = [new() { EntityType = "client-id", EntityName = "greedy" }], Ops = [limit] }] }, 1);
        await using KafkaConnection first = await broker.ConnectAsync(), second = await broker.ConnectAsync(), third = await broker.ConnectAsync();
        var over = await Member(broker.Broker, first, "a", "greedy").SendAsync(static request => request.MaxWaitMs = ShareMember.LongPollMs);
        var refused = await Member(broker.Broker, second, "b", "greedy").SendAsync();
        Assert.Equal(
            ("0-0#1", true, "", true), (ShareMember.Describe(over), over.ThrottleTimeMs > 0, ShareMember.Describe(refused), refused.ThrottleTimeMs > 0));

        var member = Member(broker.Broker, third, "c");
        Assert.Equal("1-1#1", await member.PollAsync());
        foreach (var (type, name, error) in new[] { (2, Topic, ErrorCode.TopicAuthorizationFailed), (3, Group, ErrorCode.GroupAuthorizationFailed) })
        {
            CreateAclsRequest.AclCreation acl =
                new() { ResourceType = (sbyte)type, ResourceName = name, Principal = "User:alice", Host = "*", Operation = 3, PermissionType = 3 };
            await broker.CallAsync(new CreateAclsRequest { Creations = [acl] }, 1);
            Assert.Equal(error.ToString(), await member.PollAsync());
            Assert.Equal(error, await member.AcknowledgeAsync(1, 1, Accept));
        }
    }

    [Fact]
    public async Task Records_from_the_middle_of_a_segment_arrive_over_TLS()
    {
        await using var cluster = await KafkaCluster.StartAsync(new KafkaClusterOptions { SecurityProtocol = SecurityProtocol.Ssl });
        await cluster.CreateTopicAsync(Topic);
        (await cluster.Admin.AlterShareGroupOffsetsAsync(Group, new Dictionary<Client.TopicPartition, long> { [new(Topic, 0)] = 1 })).EnsureSuccess();
        string[] values = ["skipped", new('a', 100_000), "b", new('c', 300_000)];
        await using var producer = cluster.CreateProducer<string?, string>();
        foreach (string value in values)
        {
            await producer.SendAsync(new(Topic, 0, null, null, value));
        }

        await using var consumer = cluster.CreateShareConsumer<string?, string>(
            new ShareConsumerOptions { GroupId = Group, ShareAcquireMode = ShareAcquireMode.RecordLimit, MaxPollRecords = 1 });
        consumer.Subscribe([Topic]);
        foreach (string value in values[1..])
        {
            var delivery = Assert.Single(await consumer.PollAsync(2 * ShareMember.Bound));
            Assert.Equal(value, delivery.Value);
            await delivery.AcceptAsync();
        }
    }

    [Fact]
    public async Task A_dead_letter_waits_for_share_version_2_and_a_new_leader_writes_it_without_a_consumer()
    {
        await using var cluster = await KafkaCluster.StartAsync();
        await cluster.CreateTopicAsync(Topic);
        await cluster.CreateTopicAsync("dlq.mail", 1, ("errors.deadletterqueue.group.enable", "true"));
        await cluster.ConfigureGroupAsync(
            Group, ("errors.deadletterqueue.topic.name", "dlq.mail"), ("share.auto.offset.reset", "earliest"));
        await using (var producer = cluster.CreateProducer<string?, string>())
        await using (var consumer = cluster.CreateShareConsumer<string?, string>(Group))
        {
            await producer.SendAsync(new(Topic, null, "job"));
            consumer.Subscribe([Topic]);
            await Assert.Single(await consumer.PollAsync(2 * ShareMember.Bound)).RejectAsync();
        }

        await cluster.Node(1).RestartAsync();
        await using var admin = new Client.Administration.AdminClient(new() { BootstrapServers = cluster.BootstrapServers });
        (await admin.UpdateFeaturesAsync(new Dictionary<string, FeatureUpdate> { ["share.version"] = new(2) })).EnsureSuccess();

        await cluster.QueueDrainedAsync(Group, Topic, 2 * ShareMember.Bound);
        cluster.Broker.Partitions.Find("dlq.mail", 0, out var letters);
        Assert.Equal(1, letters!.HighWatermark);
    }

    [Fact]
    public async Task A_broker_that_does_not_lead_names_the_one_that_does()
    {
        await using var cluster = await KafkaCluster.StartAsync(2);
        await cluster.CreateTopicAsync(Topic);
        var leader = await cluster.LeaderAsync(new(Topic, 0));
        var other = cluster.Nodes.Single(node => node != leader).Broker;
        await Wait.UntilAsync(() => Task.FromResult(other.Image.Topics.Find(Topic) is not null));
        await using var connection = await KafkaConnection.ConnectAsync("127.0.0.1", other.Listeners[0].Port, new(), TimeProvider.System);
        var member = Member(other, connection, "a");
        var (fetched, acknowledged) = (await member.SendAsync(), await member.SendAsync(0, 0, [1]));
        var expected = (ErrorCode.NotLeaderOrFollower, leader.Id, leader.Broker.Listeners[0].Port);
        var (ofFetch, ofAcknowledge) = (fetched.Responses[0].Partitions[0], acknowledged.Responses[0].Partitions[0]);
        Assert.Equal(expected, (ofFetch.ErrorCode, ofFetch.CurrentLeader.LeaderId, fetched.NodeEndpoints.Single().Port));
        Assert.Equal(expected, (ofAcknowledge.ErrorCode, ofAcknowledge.CurrentLeader.LeaderId, acknowledged.NodeEndpoints.Single().Port));
    }

    private static ShareMember Member(KafkaBroker broker, KafkaConnection connection, string id, string clientId = "test") => new(
        Group,
        id,
        broker.Image.Topics.Find(Topic)!.Id,
        request => EmbeddedBroker.CallAsync(connection, request, 2, clientId),
        request => EmbeddedBroker.CallAsync(connection, request, 2, clientId));

    /// <summary>Does what the group coordinator does before it assigns a partition.</summary>
    private static async Task InitializeAsync(KafkaBroker broker)
    {
        var topicId = broker.Image.Topics.Find(Topic)!.Id;
        await using var connection = await KafkaConnection.ConnectAsync("127.0.0.1", broker.Listeners[0].Port, new(), TimeProvider.System);
        await Wait.UntilAsync(async () =>
        {
            await EmbeddedBroker.CallAsync(
                connection, new FindCoordinatorRequest { KeyType = 2, CoordinatorKeys = [$"{Group}:{KafkaUuid.ToText(topicId)}:0"] }, 6);
            var request =
                new InitializeShareGroupStateRequest { GroupId = Group, Topics = [new() { TopicId = topicId, Partitions = [new() { StateEpoch = 1 }] }] };
            return (await EmbeddedBroker.CallAsync(connection, request, 0)).Results[0].Partitions[0].ErrorCode == ErrorCode.None;
        });
    }
}
