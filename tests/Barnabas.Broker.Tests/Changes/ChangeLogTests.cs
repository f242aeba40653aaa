using System.Text.RegularExpressions;
using Barnabas.Broker.Changes;
using Barnabas.Broker.Tests.Embedding;
using Barnabas.Broker.Tests.ZooKeeperMode;
using Barnabas.Protocol.Apis;
using Barnabas.Protocol.Errors;
using Barnabas.Protocol.Messages;
using Barnabas.Protocol.Wire;
using static Barnabas.Protocol.Apis.ApiKey;

namespace Barnabas.Broker.Tests.Changes;

[Slow]
public sealed class ChangeLogTests
{
    private const string Author = "\"User:ANONYMOUS\" at 127.0.0.1 (client \"test\"";
    private const sbyte OfTopic = 2;
    private const sbyte OfBroker = 4;
    private const sbyte OfLoggers = 8;

    private static readonly string[] Settings =
    [
        "offsets.topic.replication.factor=1",
        "offsets.topic.num.partitions=1",
        "super.users=User:ANONYMOUS",
        "authorizer.class.name=org.apache.kafka.metadata.authorizer.StandardAuthorizer",
    ];

    private readonly LogLines _log = new();
    private KafkaBroker _broker = null!;

    [Fact]
    public void Every_api_is_logged_or_known_to_be_no_administrative_change()
    {
        ApiKey[] ofClients =
        [
            Produce, Fetch, ApiKey.Metadata, OffsetFetch, FindCoordinator, JoinGroup, Heartbeat, SyncGroup, SaslHandshake,
            SaslAuthenticate, ApiVersions, InitProducerId, OffsetForLeaderEpoch, AddPartitionsToTxn, AddOffsetsToTxn, EndTxn,
            TxnOffsetCommit, ConsumerGroupHeartbeat, ShareGroupHeartbeat, StreamsGroupHeartbeat, ShareFetch, ShareAcknowledge,
            GetTelemetrySubscriptions, PushTelemetry, StreamsGroupTopologyDescriptionUpdate,
        ];
        ApiKey[] ofNodes =
        [
            LeaderAndIsr, StopReplica, UpdateMetadata, ControlledShutdown, Vote, BeginQuorumEpoch, EndQuorumEpoch, FetchSnapshot,
            UpdateRaftVoter, AlterPartition, Envelope, BrokerRegistration, BrokerHeartbeat, ControllerRegistration,
            AllocateProducerIds, AssignReplicasToDirs, InitializeShareGroupState, ReadShareGroupState, WriteShareGroupState,
            DeleteShareGroupState, ReadShareGroupStateSummary,
        ];
        var all = Enum.GetValues<ApiKey>();

        Assert.Equal(
            all.Except([.. ofClients, .. ofNodes]).Where(static key => !Regex.IsMatch($"{key}", "^List|Describe")),
            all.Where(static key => ChangingApis.Find(key) is not null));
    }

    [Fact]
    public async Task Broker_and_controller_name_the_client_of_each_change()
    {
        var ofController = new LogLines();
        await using var site = await QuorumSite.StartAsync(options => options with { Logging = ofController }, Settings);
        _broker = await site.StartBrokerAsync(1, adjust: options => options with { Logging = _log }, settings: Settings);

        await ChangeEverythingAsync();
        await ExpectAsync(Set(OfBroker, "1", "listener.name.other.ssl.key.password", "s3cret"), 1,
            "set 'listener.name.other.ssl.key.password'=[hidden] for broker '1' (was not set)");
        await ExpectAsync(new UnregisterBrokerRequest { BrokerId = 7 }, 0);
        await ExpectAsync(Set(OfLoggers, "1", ChangeLog.Name, "FATAL"), 1, "changed the log levels of this node");

        Assert.Contains($"{Author}, forwarded) deleted topic \"orders\"", ofController.Texts);
        Assert.DoesNotContain("s3cret", ofController.ToString());
    }

    [Fact]
    public async Task ZooKeeper_mode_logs_the_same_and_a_start_repeats_nothing()
    {
        await using var site = await ZooKeeperSite.StartAsync();
        site.Logging = _log;
        string[] settings = [.. Settings, "authorizer.class.name=kafka.security.authorizer.AclAuthorizer"];
        _broker = await site.StartBrokerAsync(1, settings);
        await ChangeEverythingAsync();

        _log.Lines.Clear();
        await site.StartBrokerAsync(1, settings);

        Assert.DoesNotContain(_log.Texts, static line => line.Contains(Author) || line.Contains("created topic"));
    }

    [Fact]
    public void Text_of_a_client_stays_within_its_quotes_and_its_bound()
    {
        Assert.Equal("""
            "a\\\") deleted\u000aINFO"
            """, Change.Quote("a\\\") deleted\nINFO"));
        Assert.InRange(Change.Quote(new string('\n', 30_000)).Length, 300, 305);
    }

    private static IncrementalAlterConfigsRequest Set(sbyte type, string name, string key, string value, bool isDry = false) => new()
    {
        ValidateOnly = isDry,
        Resources = [new() { ResourceType = type, ResourceName = name, Configs = [new() { Name = key, Value = value }] }],
    };

    private static OffsetCommitRequest Commit(long offset) =>
        new() { GroupId = "billing", Topics = [new() { Name = "orders", Partitions = [new() { CommittedOffset = offset }] }] };

    private async Task ChangeEverythingAsync()
    {
        await ChangeTopicAsync();
        await ChangeAccessAsync();
        await ChangeGroupAsync();
        await ExpectAsync(
            new DeleteTopicsRequest { TopicNames = ["orders"], TimeoutMs = 0 }, 5, "timed out, but may have deleted topic 'orders'");
        await ExpectAsync(new DeleteTopicsRequest { TopicNames = ["orders", "none"], TimeoutMs = 60_000 }, 5, "deleted topic 'orders'");
        await ZooKeeperSite.CallAsync(_broker, new MetadataRequest { Topics = [new() { Name = "fresh" }] }, 9);
        await _log.LineAsync($"{Author}, on first use) created topic \"fresh\"");
    }

    private async Task ChangeTopicAsync()
    {
        CreateTopicsRequest create = new() { ValidateOnly = true, Topics = [new() { Name = "orders", NumPartitions = 1, ReplicationFactor = 1 }] };
        await ExpectAsync(create, 7);
        create.ValidateOnly = false;
        await ExpectAsync(create, 7, "created topic 'orders': partitions 1, replicas 1");
        await ExpectAsync(create, 7);
        await ZooKeeperSite.ProduceAsync(_broker, "orders");
        await ExpectAsync(
            new CreatePartitionsRequest { TimeoutMs = 60_000, Topics = [new() { Name = "orders", Count = 2, Assignments = null }] }, 3,
            "raised the partitions of topic 'orders' to 2 (was 1)");
        await ExpectAsync(Set(OfTopic, "orders", "segment.ms", "soon"), 1);
        await ExpectAsync(Set(OfTopic, "orders", "segment.ms", "60000", isDry: true), 1);
        await ExpectAsync(Set(OfTopic, "orders", "segment.ms", "60000"), 1, "set 'segment.ms'='60000' for topic 'orders' (was not set)");
        await ExpectAsync(Set(OfBroker, "", "plugin.key", "s3cret"), 1, "set 'plugin.key'=[hidden] for all brokers (was not set)");
        await ExpectAsync(Set(OfBroker, "", "plugin.key", "other"), 1, "set 'plugin.key'=[hidden] for all brokers (was [hidden])");
        await ExpectAsync(
            new AlterConfigsRequest { Resources = [new() { ResourceType = OfTopic, ResourceName = "orders" }] }, 2,
            "replaced all settings of topic 'orders'",
            "removed 'segment.ms' for topic 'orders' (was '60000')");
        await ExpectAsync(
            new DeleteRecordsRequest { Topics = [new() { Name = "orders", Partitions = [new() { Offset = 1 }, new() { PartitionIndex = 5 }] }] }, 2,
            "deleted records of topic 'orders': partition 0 before 1");
        await ExpectAsync(
            new AlterPartitionReassignmentsRequest { Topics = [new() { Name = "orders", Partitions = [new() { Replicas = [1] }] }] }, 0,
            "reassigned topic 'orders': partition 0 to [1] (was [1])");
    }

    private async Task ChangeAccessAsync()
    {
        const string Rule = "the ACL: deny 'User:bob' at '*' Read on Topic 'orders'";
        CreateAclsRequest.AclCreation acl =
            new() { ResourceType = 2, ResourceName = "orders", Principal = "User:bob", Host = "*", Operation = 3, PermissionType = 2 };
        DeleteAclsRequest.DeleteAclsFilter any =
            new() { ResourceTypeFilter = 1, ResourceNameFilter = null, PrincipalFilter = null, HostFilter = null, Operation = 1, PermissionType = 1 };
        await ExpectAsync(new CreateAclsRequest { Creations = [acl] }, 3, $"added {Rule}");
        await ExpectAsync(new DeleteAclsRequest { Filters = [any] }, 3, $"removed {Rule}");
        AlterUserScramCredentialsRequest user = new()
        {
            Upsertions = [new() { Name = "bob", Mechanism = 1, Iterations = 4096, Salt = new byte[16], SaltedPassword = new byte[32] }],
        };
        await ExpectAsync(user, 0, "set the SCRAM-SHA-256 password of user 'bob'");
        AlterClientQuotasRequest quota = new()
        {
            Entries = [new() { Entity = [new() { EntityType = "user", EntityName = "bob" }], Ops = [new() { Key = "producer_byte_rate", Value = 1000 }] }],
        };
        await ExpectAsync(quota, 1, "set the quota 'producer_byte_rate'=1000 for 'user'='bob' (was not set)");
    }

    private async Task ChangeGroupAsync()
    {
        await Wait.UntilAsync(async () =>
        {
            await ZooKeeperSite.CallAsync(_broker, new FindCoordinatorRequest { Key = "billing" }, 3);
            return (await ZooKeeperSite.CallAsync(_broker, Commit(5), 8)).Topics[0].Partitions[0].ErrorCode == ErrorCode.None;
        });
        await ExpectAsync(Commit(6), 8);
        await ExpectAsync(Commit(2), 8, "reset the offsets of group 'billing' in topic 'orders': partition 0 to 2 (was 6)");
        await using (var admin = ZooKeeperSite.AdminOf(_broker))
        {
            await admin.DescribeConsumerGroupsAsync(["billing"]);
            await admin.AlterConsumerGroupOffsetsAsync("billing", new Dictionary<Client.TopicPartition, Client.Consuming.OffsetAndMetadata> { [new("orders", 1)] = new(9) });
            Assert.Contains("in topic \"orders\": partition 1 to 9", _log.ToString());
        }

        await ExpectAsync(
            new OffsetDeleteRequest { GroupId = "billing", Topics = [new() { Name = "orders", Partitions = [new()] }] }, 0,
            "deleted the offsets of group 'billing' in topic 'orders': partition 0 (was 2)");
        await ExpectAsync(new DeleteGroupsRequest { GroupsNames = ["billing", "none"] }, 2, "deleted group 'billing'");
    }

    /// <summary>The expected lines have ' for ".</summary>
    private async Task ExpectAsync<TResponse>(IRequest<TResponse> request, short version, params string[] expected)
        where TResponse : class, IResponse, IMessageType<TResponse>, new()
    {
        _log.Lines.Clear();
        await ZooKeeperSite.CallAsync(_broker, request, version);
        Assert.Equal(
            expected.Select(static line => $"{Author}) {line.Replace('\'', '"')}"),
            _log.Texts.Where(static line => line.StartsWith($"{Author})", StringComparison.Ordinal)));
    }
}
