using System.Collections.Immutable;
using Barnabas.Broker.Lifecycle;
using Barnabas.Broker.Partitions;
using Barnabas.Broker.Requests;
using Barnabas.Broker.Schemas;
using Barnabas.Broker.Tests.Embedding;
using Barnabas.Broker.Tests.ZooKeeperMode;
using Barnabas.Protocol.Apis;
using Barnabas.Protocol.Errors;
using Barnabas.Protocol.Messages;
using Barnabas.Protocol.Wire;

namespace Barnabas.Broker.Tests.Schemas;

[Slow]
public sealed class ClusterRegistryTests
{
    private const string Topic = SchemasTopic.Name;
    private const string TwoReplicas = "offsets.topic.replication.factor=2";

    [Fact]
    public async Task All_brokers_register_at_once_although_one_has_no_replica()
    {
        await using var site = await QuorumSite.StartAsync();
        var brokers = await Task.WhenAll(Enumerable.Range(1, 3).Select(id => site.StartBrokerAsync(id, settings: TwoReplicas)));

        await RegisterEverywhereAsync(brokers);

        Assert.Equal(2, site.PartitionOf(Topic).Replicas.Length);
        Assert.Contains("only a controller", (await site.Controller.GetAsync("/subjects")).Message, StringComparison.Ordinal);

        // The inter-broker listener is another one here.
        var reply = await ZooKeeperSite.CallAsync(brokers[0], new RegistryQuery(RegistryQueryKind.Probe).ToRequest(), 0);
        Assert.Equal(ErrorCode.ClusterAuthorizationFailed, RegistryReply.Of(reply).Error);
    }

    [Fact]
    public async Task All_brokers_register_at_once_in_zookeeper_mode()
    {
        await using var site = await ZooKeeperSite.StartAsync();
        KafkaBroker[] brokers = [await site.StartBrokerAsync(1, TwoReplicas), await site.StartBrokerAsync(2, TwoReplicas), await site.StartBrokerAsync(3, TwoReplicas)];

        await RegisterEverywhereAsync(brokers);
    }

    [Fact]
    public async Task A_deletion_reaches_a_broker_that_is_only_asked_for_what_it_knows()
    {
        await using var site = await QuorumSite.StartAsync();
        var (leader, other) = (await site.StartBrokerAsync(1), await site.StartBrokerAsync(2));
        await CreateTopicAsync(leader, 1);
        await other.RegisterAsync("a", 1);

        await leader.CallAsync("DELETE", "/subjects/a");
        await leader.CallAsync("DELETE", "/subjects/a?permanent=true");

        await Wait.UntilAsync(async () => (await other.GetAsync("/schemas/ids/1")).Status == 404);
    }

    [Fact]
    public async Task A_deposed_leader_does_not_deny_what_its_successor_has_registered()
    {
        string[] settings = ["broker.session.timeout.ms=3000", "broker.heartbeat.interval.ms=100"];
        await using var site = await QuorumSite.StartAsync(null, settings);
        var (old, successor) = (await site.StartBrokerAsync(1, settings: settings), await site.StartBrokerAsync(2, settings: settings));
        await CreateTopicAsync(old, 1, 2);
        await old.RegisterAsync("a", 1);

        site.Network.CutOff("broker-1");
        int id = await successor.RegisterAsync("a", 2);

        Assert.Equal(1, old.Image.Topics.Partition(Topic, 0)!.Leader);
        Assert.NotNull((await old.Schemas.Registry.Follower.CatchUpAsync()).Error);
        Assert.Equal(RegistryCalls.Schema(1), await old.SchemaAsync(1));
        var (byId, latest, next) = (old.SchemaAsync(id), old.GetAsync("/subjects/a/versions/latest"), old.RegisterAsync("b", 3));
        site.Network.Heal("broker-1");
        Assert.Equal((RegistryCalls.Schema(2), id, id + 1), (await byId, (int)(await latest).Ok["id"]!, await next));
    }

    [Fact]
    public async Task Below_min_insync_replicas_the_leader_needs_so_many_witnesses_that_the_rest_cannot_commit()
    {
        await using var site = await QuorumSite.StartAsync();
        var broker = await site.StartBrokerAsync(1);
        await CreateTopicAsync(broker, 1);
        var partition = site.PartitionOf(Topic) with { Replicas = [1, 2, 3], Directories = [Guid.Empty, Guid.Empty, Guid.Empty] };

        Assert.Equal(("2,3", 2), Witnesses(1, 2, 3));
        Assert.Equal(("3", 1), Witnesses(1, 3));
        Assert.Equal(("2,3", 1), Witnesses(1));

        (string, int) Witnesses(params ImmutableArray<int> isr)
        {
            LeaderState leader = new(1, partition.LeaderEpoch, 0) { MinInSync = 2 };
            leader.Apply(partition with { Isr = isr }, 0);
            var (followers, needed) = leader.PossibleSuccessors();
            return (string.Join(',', followers), needed);
        }
    }

    [Fact]
    public async Task A_new_leader_does_not_answer_from_its_lagging_high_watermark()
    {
        await using var site = await QuorumSite.StartAsync();
        Gate followers = new();
        var old = await site.StartBrokerAsync(1);
        var successor = await site.StartBrokerAsync(2, adjust: options => options with { Decorate = followers.Before });
        await site.StartBrokerAsync(3);
        await CreateTopicAsync(old, 1, 2, 3);
        int id = await old.RegisterAsync("a", 1);

        await old.StopAsync();
        await QuorumSite.UntilAsync(() => successor.Partitions.Find(Topic, 0, out _) == ErrorCode.None);
        var caughtUp = await successor.Schemas.Registry.Follower.CatchUpAsync();

        // The successor knows that the record is committed only if its last fetch came late.
        Assert.True(caughtUp.Error is not null || caughtUp.Snapshot.State.SchemaCount == 1);
        followers.Open();
        Assert.Equal(RegistryCalls.Schema(1), await successor.SchemaAsync(id));
    }

    [Fact]
    public async Task A_broker_that_has_not_heard_of_the_topic_does_not_deny_its_schemas()
    {
        await using var site = await QuorumSite.StartAsync();
        var (leader, behind) = (await site.StartBrokerAsync(1), await site.StartBrokerAsync(2));
        site.Network.CutOff("broker-2");
        await CreateTopicAsync(leader, 1);
        int id = await leader.RegisterAsync("a", 1);

        Assert.Null(behind.Image.Topics.Find(Topic));
        var read = behind.SchemaAsync(id);
        site.Network.Heal("broker-2");

        Assert.Equal(RegistryCalls.Schema(1), await read);
    }

    [Fact]
    public async Task Under_a_leader_without_a_registry_the_others_only_read()
    {
        await using var site = await QuorumSite.StartAsync();
        var (apache, ours) = (await site.StartBrokerAsync(1, adjust: IgnoringQueries), await site.StartBrokerAsync(2));
        await CreateTopicAsync(ours, 1, 2);

        // Its own registry stands in for a foreign one that writes to the topic.
        int id = await apache.RegisterAsync("a", 1);

        Assert.Equal(RegistryCalls.Schema(1), await ours.SchemaAsync(id));
        Assert.Equal(id, await ours.RegisterAsync("a", 1));
        var refused = await ours.TryRegisterAsync("a", 2);
        Assert.Equal(42205, refused.ErrorCode);
        Assert.Contains("broker 1 leads _schemas", refused.Message, StringComparison.Ordinal);
    }

    [Fact]
    public async Task A_follower_without_a_registry_does_not_keep_the_leader_from_writing()
    {
        await using var site = await QuorumSite.StartAsync();
        var ours = await site.StartBrokerAsync(1);
        await site.StartBrokerAsync(2, adjust: IgnoringQueries);
        await CreateTopicAsync(ours, 1, 2);

        Assert.Equal(1, await ours.RegisterAsync("a", 1));
        Assert.Equal(40403, (await ours.GetAsync("/schemas/ids/2")).ErrorCode);
    }

    [Fact]
    public async Task Only_so_many_calls_wait_and_a_stop_ends_them()
    {
        await using var site = await QuorumSite.StartAsync();
        var (leader, other) = (await site.StartBrokerAsync(1), await site.StartBrokerAsync(2));
        await CreateTopicAsync(other, 1);
        await leader.RegisterAsync("a", 1);
        site.Network.CutOff("broker-1");
        Task<RegistryCalls.Answer>[] waiting = [.. Enumerable.Range(0, NodeRegistry.MaxWaitingCalls).Select(_ => other.GetAsync("/schemas/ids/1"))];

        Assert.Contains("too many calls", (await other.GetAsync("/schemas/ids/1")).Message, StringComparison.Ordinal);
        await other.KillAsync();

        Assert.All(await Task.WhenAll(waiting), static answer => Assert.Equal((503, true), (answer.Status, answer.Message.Contains("stopping", StringComparison.Ordinal))));
    }

    internal static async Task CreateTopicAsync(KafkaBroker broker, string name, (string Key, string Value) setting, params ImmutableArray<int> replicas)
    {
        CreateTopicsRequest request = new()
        {
            TimeoutMs = 30_000,
            Topics =
            [
                new()
                {
                    Name = name,
                    NumPartitions = -1,
                    ReplicationFactor = -1,
                    Assignments = [new() { BrokerIds = [.. replicas] }],
                    Configs = [new() { Name = setting.Key, Value = setting.Value }],
                },
            ],
        };
        Assert.Equal(ErrorCode.None, (await ZooKeeperSite.CallAsync(broker, request, 5)).Topics[0].ErrorCode);
    }

    private static Task CreateTopicAsync(KafkaBroker broker, params ImmutableArray<int> replicas) => CreateTopicAsync(broker, Topic, ("cleanup.policy", "compact"), replicas);

    private static async Task RegisterEverywhereAsync(KafkaBroker[] brokers)
    {
        const int Schemas = 30;
        int[] ids = await Task.WhenAll(Enumerable.Range(0, Schemas).Select(async number =>
        {
            int id = await brokers[number % brokers.Length].RegisterAsync($"subject-{number % 4}", number);
            Assert.All(await Task.WhenAll(brokers.Select(broker => broker.SchemaAsync(id))), schema => Assert.Equal(RegistryCalls.Schema(number), schema));
            return id;
        }));

        Assert.Equal(Enumerable.Range(1, Schemas), ids.Order());
    }

    /// <summary>Ignores tagged fields that it does not know, as Apache Kafka does.</summary>
    private static BrokerOptions IgnoringQueries(BrokerOptions options) => options with
    {
        Decorate = static handler => handler.Key != ApiKey.DescribeCluster ? handler : new Interceptor(handler, (_, context, body) =>
        {
            var request = DescribeClusterRequest.Decode(body, context.ApiVersion);
            request.UnknownTaggedFields = null;
            using var writer = new MessageWriter();
            request.Encode(writer, context.ApiVersion);
            return handler.HandleAsync(context, writer.WrittenSpan.ToArray());
        }),
    };

    /// <summary>Holds Fetch requests back until it is opened.</summary>
    private sealed class Gate
    {
        private readonly TaskCompletionSource _opened = new(TaskCreationOptions.RunContinuationsAsynchronously);

        public void Open() => _opened.SetResult();

        public IApiHandler Before(IApiHandler handler) => handler.Key != ApiKey.Fetch ? handler : new Interceptor(handler, async (_, context, body) =>
        {
            await _opened.Task;
            return await handler.HandleAsync(context, body);
        });
    }
}
