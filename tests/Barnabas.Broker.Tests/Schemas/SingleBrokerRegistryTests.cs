using System.Net;
using System.Text;
using System.Text.Json.Nodes;
using Barnabas.Broker.Authorization;
using Barnabas.Broker.Schemas;
using Barnabas.Broker.Tests.Embedding;
using Barnabas.Metadata.Control;
using Barnabas.Network.Security;
using Barnabas.Protocol.Errors;
using Barnabas.Protocol.Messages;
using Barnabas.Protocol.Records;
using Barnabas.Testing.Time;

namespace Barnabas.Broker.Tests.Schemas;

public sealed class SingleBrokerRegistryTests
{
    private const string Topic = SchemasTopic.Name;

    [Fact]
    public async Task The_first_write_creates_the_topic_and_ids_survive_a_restart()
    {
        await using var node = await EmbeddedBroker.StartAsync();
        await node.CreateTopicAsync("plain");
        await node.ProduceAsync("plain", "no schema");
        Assert.Null(node.Broker.Schemas.Loaded);

        Assert.Equal(40403, (await node.Broker.GetAsync("/schemas/ids/1")).ErrorCode);
        Assert.Equal(42201, (await node.Broker.CallAsync("POST", "/subjects/a/versions", """{"schema":"{"}""")).ErrorCode);
        Assert.Null(node.Broker.Image.Topics.Find(Topic));

        Assert.Equal(1, await node.Broker.RegisterAsync("a", 1));
        var settings = node.Broker.Image.Configurations.OfTopic(Topic);
        Assert.Equal(("compact", "false", "1"), (settings["cleanup.policy"], settings["unclean.leader.election.enable"], settings["flush.messages"]));
        Assert.Single(node.Broker.Image.Topics.Find(Topic)!.Partitions);

        await node.RestartAsync();
        Assert.Null(node.Broker.Schemas.Loaded);
        Assert.Equal(RegistryCalls.Schema(1), await node.Broker.SchemaAsync(1));
        Assert.Equal(2, await node.Broker.RegisterAsync("a", 2));
    }

    [Fact]
    public async Task No_call_waits_for_a_clock_that_a_test_has_stopped()
    {
        await using var node = await EmbeddedBroker.StartAsync(new ManualTime());

        Assert.Equal(RegistryCalls.Schema(1), await node.Broker.SchemaAsync(await node.Broker.RegisterAsync("a", 1).WaitAsync(TimeSpan.FromMinutes(1))));
    }

    [Fact]
    public async Task A_schema_is_gone_as_soon_as_its_deletion_has_returned()
    {
        await using var node = await EmbeddedBroker.StartAsync();
        await node.Broker.RegisterAsync("a", 1);

        _ = (await node.Broker.CallAsync("DELETE", "/subjects/a")).Ok;
        _ = (await node.Broker.CallAsync("DELETE", "/subjects/a?permanent=true")).Ok;

        Assert.Equal(40403, (await node.Broker.GetAsync("/schemas/ids/1")).ErrorCode);
    }

    [Theory]
    [InlineData(2, "compact", "has 2 partitions")]
    [InlineData(1, "delete", "cleanup.policy")]
    [InlineData(1, "compact,delete", "cleanup.policy")]
    public async Task A_topic_that_cannot_hold_a_registry_is_refused(int partitions, string policy, string reason)
    {
        await using var node = await EmbeddedBroker.StartAsync();
        await node.CreateTopicAsync(Topic, partitions, ("cleanup.policy", policy));

        RegistryCalls.Answer[] answers = [await node.Broker.TryRegisterAsync("a", 1), await node.Broker.GetAsync("/subjects")];

        Assert.All(answers, answer => Assert.Equal((50001, true), (answer.ErrorCode, answer.Message.Contains(reason, StringComparison.Ordinal))));
        Assert.Equal(0, await node.OffsetAsync(Topic, -1));
    }

    [Fact]
    public async Task A_topic_that_a_client_creates_by_asking_for_it_can_hold_a_registry()
    {
        await using var node = await EmbeddedBroker.StartWithStoppedClockAsync(("num.partitions", "3"));

        await node.CallAsync(new MetadataRequest { Topics = [new() { Name = Topic }], AllowAutoTopicCreation = true }, 9);

        Assert.NotNull(node.Broker.Image.Topics.Find(Topic));
        Assert.Equal(1, await node.Broker.RegisterAsync("a", 1));
    }

    [Fact]
    public async Task A_deleted_topic_takes_its_schemas_along()
    {
        await using var node = await EmbeddedBroker.StartAsync();
        await node.Broker.RegisterAsync("a", 1);

        await ForgetAsync(node, SchemaLedger.GuardKey);
        Assert.Equal(ErrorCode.None, await DeleteTopicAsync(node));
        await node.CreateTopicAsync(Topic, 1, ("cleanup.policy", "compact"));
        await RestoreAsync(node, id: 7, CompressionCodec.None);

        Assert.Equal(40403, (await node.Broker.GetAsync("/schemas/ids/1")).ErrorCode);
        Assert.Equal(RegistryCalls.Schema(7), await node.Broker.SchemaAsync(7));
    }

    [Fact]
    public async Task The_topic_stays_while_it_has_a_schema_and_its_ids_outlive_it()
    {
        await using var node = await EmbeddedBroker.StartAsync();
        await node.Broker.RegisterAsync("a", 1);

        _ = (await node.Broker.CallAsync("DELETE", "/subjects/a")).Ok;
        Assert.Equal(ErrorCode.PolicyViolation, await DeleteTopicAsync(node));
        _ = (await node.Broker.CallAsync("DELETE", "/subjects/a?permanent=true")).Ok;
        Assert.Equal(ErrorCode.None, await DeleteTopicAsync(node));

        Assert.Equal(1001, await node.Broker.RegisterAsync("b", 2));
        await node.RestartAsync();
        Assert.Equal(1001, await node.Broker.RegisterAsync(":.other:b", 3));
        Assert.Equal(ErrorCode.PolicyViolation, await DeleteTopicAsync(node));
    }

    [Theory]
    [InlineData("cleanup.policy", "compact", ErrorCode.None)]
    [InlineData("cleanup.policy", "compact,delete", ErrorCode.PolicyViolation)]
    [InlineData("retention.ms", "1000", ErrorCode.PolicyViolation)]
    public async Task A_replacement_of_the_topics_settings_cannot_let_schemas_expire(string key, string value, ErrorCode expected)
    {
        await using var node = await EmbeddedBroker.StartAsync();
        await node.Broker.RegisterAsync("a", 1);

        var request = new AlterConfigsRequest
        {
            Resources = [new() { ResourceType = 2, ResourceName = Topic, Configs = [new() { Name = key, Value = value }] }],
        };

        Assert.Equal(expected, (await node.CallAsync(request, 1)).Responses[0].ErrorCode);
    }

    [Fact]
    public async Task A_deliberate_reset_begins_with_the_first_id()
    {
        await using var node = await EmbeddedBroker.StartAsync();
        await node.Broker.RegisterAsync("a", 1);

        await ForgetAsync(node, SchemaLedger.GuardKey);
        Assert.Equal(ErrorCode.None, await DeleteTopicAsync(node));
        await ForgetAsync(node, SchemaLedger.IdsKey);

        Assert.Equal(1, await node.Broker.RegisterAsync("b", 2));
    }

    [Fact]
    public async Task Only_the_first_id_of_a_block_changes_the_metadata()
    {
        await using var node = await EmbeddedBroker.StartAsync();
        await node.Broker.RegisterAsync("a", 1);
        var settings = node.Broker.Image.Configurations;
        await RestoreAsync(node, id: 999, CompressionCodec.None);

        Assert.Equal(1000, await node.Broker.RegisterAsync("b", 2));
        Assert.Same(settings, node.Broker.Image.Configurations);

        Assert.Equal(1001, await node.Broker.RegisterAsync("c", 3));
        Assert.Equal(2000, SchemaLedger.In(node.Broker.Image)!.Ceiling);
    }

    [Fact]
    [Slow]
    public async Task The_topic_of_an_earlier_release_is_guarded_without_a_call()
    {
        await using var node = await EmbeddedBroker.StartAsync();
        await node.Broker.RegisterAsync("a", 1);
        await ForgetAsync(node, SchemaLedger.GuardKey);
        await ForgetAsync(node, SchemaLedger.IdsKey);

        await node.RestartAsync();

        await QuorumSite.UntilAsync(() => SchemaLedger.In(node.Broker.Image) is { Ceiling: 1000 });
        Assert.Equal(ErrorCode.PolicyViolation, await DeleteTopicAsync(node));
    }

    [Fact]
    public async Task The_topic_of_another_registry_is_left_alone()
    {
        await using var node = await EmbeddedBroker.StartAsync();
        await node.CreateTopicAsync(Topic, 1, ("cleanup.policy", "compact"));
        await RestoreAsync(node, id: 7, CompressionCodec.None);
        await node.RestartAsync();

        Assert.Equal(RegistryCalls.Schema(7), await node.Broker.SchemaAsync(7));

        Assert.Null(SchemaLedger.In(node.Broker.Image));
        Assert.Equal(ErrorCode.None, await DeleteTopicAsync(node));
    }

    [Fact]
    public async Task Records_that_a_producer_has_written_count_in_the_next_decision()
    {
        await using var node = await EmbeddedBroker.StartAsync();
        await node.Broker.RegisterAsync("a", 1);

        await RestoreAsync(node, id: 41, CompressionCodec.Gzip);

        Assert.Equal(42, await node.Broker.RegisterAsync("a", 2));
    }

    [Fact]
    public async Task A_topic_of_many_pages_is_loaded_before_the_first_answer()
    {
        const int Schemas = 8;
        await using var node = await EmbeddedBroker.StartAsync();
        await node.CreateTopicAsync(Topic, 1, ("cleanup.policy", "compact"));
        for (int id = 1; id <= Schemas; id++)
        {
            await RestoreAsync(node, id, CompressionCodec.None, padding: RegistryReplica.PageBytes / 3);
        }

        Assert.Equal(Schemas, (await node.Broker.GetAsync("/subjects")).Ok.AsArray().Count);
    }

    [Fact]
    public async Task A_decision_is_not_appended_to_a_log_that_has_grown_or_in_another_epoch()
    {
        await using var node = await EmbeddedBroker.StartAsync();
        await node.CreateTopicAsync("log");
        await node.ProduceAsync("log", "first");
        node.Broker.Partitions.Find("log", 0, out var partition);
        int epoch = partition!.LeaderEpoch;

        Assert.Equal(ErrorCode.OffsetOutOfRange, partition.AppendAt(0, Batch(), epoch).ErrorCode);
        Assert.Equal(ErrorCode.NotLeaderOrFollower, partition.AppendAt(1, Batch(), epoch + 1).ErrorCode);
        Assert.Equal(1, partition.AppendAt(1, Batch(), epoch).BaseOffset);

        static byte[] Batch() => EmbeddedBroker.ProduceRequestOf("log", 0, "x").TopicData[0].PartitionData[0].Records.Memory.ToArray();
    }

    [Fact]
    public async Task The_registry_only_reads_while_another_one_is_in_its_group()
    {
        await using var node = await EmbeddedBroker.StartAsync();
        await node.Broker.RegisterAsync("a", 1);
        await node.CallAsync(new FindCoordinatorRequest { Key = "schema-registry" }, 1);
        JoinGroupRequest join = new() { GroupId = "schema-registry", SessionTimeoutMs = 300_000, ProtocolType = "sr", Protocols = [new() { Name = "v0" }] };
        JoinGroupResponse joined = null!;
        await Wait.UntilAsync(async () => (joined = await node.CallAsync(join, 0)).ErrorCode == ErrorCode.None);

        var refused = await node.Broker.TryRegisterAsync("a", 2);

        Assert.Equal(42205, refused.ErrorCode);
        Assert.Contains("the group schema-registry has members", refused.Message, StringComparison.Ordinal);
        Assert.Equal(1, await node.Broker.RegisterAsync("a", 1));

        await node.CallAsync(new LeaveGroupRequest { GroupId = join.GroupId, MemberId = joined.MemberId }, 0);
        Assert.Equal(2, await node.Broker.RegisterAsync("a", 2));
    }

    [Fact]
    public async Task A_registry_that_is_switched_off_says_so()
    {
        await using var node = await EmbeddedBroker.StartAsync(("barnabas.schema.registry.enable", "false"));

        var answer = await node.Broker.TryRegisterAsync("a", 1);

        Assert.Equal(404, answer.Status);
        Assert.Contains("barnabas.schema.registry.enable", answer.Message, StringComparison.Ordinal);
        Assert.Null(node.Broker.Image.Topics.Find(Topic));
    }

    [Fact]
    public async Task The_ACLs_of_a_topic_guard_its_subjects_also_in_forwarded_calls()
    {
        await using var node = await StartGuardedAsync();
        await AllowAsync(node, Acl(resourceType: 2, "orders", "User:alice", operation: 4));

        Assert.Equal(40301, (await node.Broker.TryRegisterAsync("orders-value", 1, "mallory")).ErrorCode);
        Assert.Null(node.Broker.Image.Topics.Find(Topic));
        Assert.Equal(200, (await node.Broker.TryRegisterAsync("orders-value", 1, "alice")).Status);
        Assert.Equal(200, (await node.Broker.CallAsync("GET", "/schemas/ids/1", user: "alice")).Status);
        Assert.NotEqual(200, (await node.Broker.CallAsync("GET", "/schemas/ids/1", user: "mallory")).Status);
        Assert.Equal(40301, (await node.Broker.CallAsync("DELETE", "/subjects/orders-value", user: "alice")).ErrorCode);

        // The connection is anonymous, and may act as a broker as long as the cluster has no ACLs.
        Assert.Equal(403, (await ForwardAsync(node, "mallory")).Number);
        Assert.Equal(200, (await ForwardAsync(node, "alice")).Number);

        await AllowAsync(node, Acl(resourceType: 4, "kafka-cluster", "User:broker", operation: 9));
        Assert.Equal(ErrorCode.ClusterAuthorizationFailed, (await ForwardAsync(node, "alice")).Error);
    }

    [Fact]
    public async Task An_ACL_for_one_host_applies_to_the_address_of_the_caller()
    {
        await using var node = await StartGuardedAsync();
        await AllowAsync(node, Acl(resourceType: 2, "orders", "User:alice", operation: 4, host: "192.0.2.1"));

        var fromThere = await node.Broker.Schemas.ServeAsync(
            new("POST", "/subjects/orders-value/versions", Encoding.UTF8.GetBytes(RegistryCalls.Body(1))),
            KafkaPrincipal.User("alice"),
            IPAddress.Parse("192.0.2.1").MapToIPv6(),
            TestContext.Current.CancellationToken);

        Assert.Equal((200, 403), (fromThere.Status, (await node.Broker.TryRegisterAsync("orders-value", 2, "alice")).Status));
    }

    private static async Task<ErrorCode> DeleteTopicAsync(EmbeddedBroker node) =>
        (await node.CallAsync(new DeleteTopicsRequest { TopicNames = [Topic], TimeoutMs = 30_000 }, 4)).Responses[0].ErrorCode;

    private static async Task ForgetAsync(EmbeddedBroker node, string key)
    {
        var deletion = new IncrementalAlterConfigsRequest.AlterableConfig { Name = key, ConfigOperation = 1, Value = null };
        var request = new IncrementalAlterConfigsRequest { Resources = [new() { ResourceType = 4, ResourceName = "", Configs = [deletion] }] };
        Assert.Equal(ErrorCode.None, (await node.CallAsync(request, 1)).Responses[0].ErrorCode);
    }

    private static Task<EmbeddedBroker> StartGuardedAsync() =>
        EmbeddedBroker.StartAsync(("authorizer.class.name", AuthorizerSettings.StandardAuthorizer), ("allow.everyone.if.no.acl.found", "true"));

    private static CreateAclsRequest.AclCreation Acl(sbyte resourceType, string name, string principal, sbyte operation, string host = "*") =>
        new() { ResourceType = resourceType, ResourceName = name, Principal = principal, Host = host, Operation = operation, PermissionType = 3 };

    private static async Task AllowAsync(EmbeddedBroker node, CreateAclsRequest.AclCreation acl) =>
        Assert.Equal(ErrorCode.None, (await node.CallAsync(new CreateAclsRequest { Creations = [acl] }, 0)).Results[0].ErrorCode);

    private static async Task<RegistryReply> ForwardAsync(EmbeddedBroker node, string user)
    {
        var topic = node.Broker.Image.Topics.Find(Topic)!;
        RegistryQuery query = new(RegistryQueryKind.Write, topic.Id, topic.Partitions[0].LeaderEpoch)
        {
            Call = new(KafkaPrincipal.User(user), IPAddress.Loopback, "POST", "/subjects/orders-value/versions", Encoding.UTF8.GetBytes(RegistryCalls.Body(2))),
        };
        return RegistryReply.Of(await node.CallAsync(query.ToRequest(), 0));
    }

    /// <summary>Produces a schema as a backup has it, after a record that no registry understands.</summary>
    private static async Task RestoreAsync(EmbeddedBroker node, int id, CompressionCodec codec, int padding = 1)
    {
        long now = node.Time.GetUtcNow().ToUnixTimeMilliseconds();
        JsonObject key = new() { ["keytype"] = "SCHEMA", ["subject"] = $"restored-{id}", ["version"] = 1, ["magic"] = 1 };
        JsonObject value = new() { ["subject"] = $"restored-{id}", ["version"] = 1, ["id"] = id, ["schema"] = RegistryCalls.Schema(id), ["deleted"] = false };
        using var batch = new RecordBatchBuilder(new() { Codec = codec });
        batch.Append(now, "junk"u8.ToArray(), new byte[padding]);
        batch.Append(now, Encoding.UTF8.GetBytes(key.ToJsonString()), Encoding.UTF8.GetBytes(value.ToJsonString()));
        ProduceRequest request = new() { Acks = -1, TopicData = [new() { Name = Topic, PartitionData = [new() { Records = new(batch.ToArray()) }] }] };
        Assert.Equal(ErrorCode.None, (await node.CallAsync(request, 9)).Responses[0].PartitionResponses[0].ErrorCode);
    }
}
