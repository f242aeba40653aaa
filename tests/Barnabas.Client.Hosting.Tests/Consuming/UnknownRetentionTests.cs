using Barnabas.Client.Administration;
using Barnabas.Client.Administration.Security;
using Barnabas.Client.Errors;
using Barnabas.Client.Hosting.Consuming;
using Barnabas.Protocol.Messages;
using Barnabas.Testing;
using Barnabas.Testing.Fakes;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Diagnostics.HealthChecks;

namespace Barnabas.Client.Hosting.Tests.Consuming;

/// <summary>A service without DescribeConfigs, on brokers that copy no retention, as Apache Kafka's do.</summary>
public sealed class UnknownRetentionTests
{
    private const string Retention = "retention.ms", Month = "2592000000", Group = "shop.billing";
    private const string Orders = "shop.orders", Redrives = $"{Orders}.{Group}.redrive", Letters = $"{Orders}.{Group}.dead-letter";

    /// <summary>What <c>--producer --consumer</c> grants on a prefix.</summary>
    private static readonly TestUser Shop = new TestUser("shop")
    {
        Acls =
        [
            .. new[] { AclOperation.Read, AclOperation.Write, AclOperation.Create }
                .Select(static operation => new AclBinding(AclResourceType.Topic, "shop.", "User:shop", operation) { PatternType = AclPatternType.Prefixed }),
        ],
    }.May(AclOperation.Read, AclResourceType.Group, Group);

    /// <summary>Whether a request has left the retention to the broker, which here only hides that it copies.</summary>
    private volatile bool _guessed;

    [Theory, Slow]
    [InlineData(ServiceKind.Records)]
    [InlineData(ServiceKind.Queue)]
    public async Task The_record_waits_until_DescribeConfigs_is_granted(ServiceKind kind)
    {
        await using var kafka = await StartAsync(Shop, Orders);
        await using var service = InstanceOn(kafka);
        await service.StartAsync(kind, Orders, static (_, _) => throw new IOException("down"));
        await IsHeldAsync(kafka, service, Orders, $"{Orders}.{Group}");

        (await kafka.Admin.CreateAclsAsync([new AclBinding(AclResourceType.Topic, Orders, "User:shop", AclOperation.DescribeConfigs)])).EnsureSuccess();

        await HasLetterAsync(kafka, Letters, Month);
    }

    [Theory, Slow]
    [InlineData(ServiceKind.Records)]
    [InlineData(ServiceKind.Queue)]
    public async Task The_record_waits_until_the_topics_are_created(ServiceKind kind)
    {
        await using var kafka = await StartAsync(Shop, Orders);
        await using var service = InstanceOn(kafka);
        await service.StartAsync(kind, Orders, static (_, _) => throw new IOException("down"));
        await IsHeldAsync(kafka, service, Orders, $"{Orders}.{Group}");

        await kafka.CreateTopicAsync(Redrives, 1, (Retention, "-1"));
        await kafka.CreateTopicAsync(Letters, 1, (Retention, "-1"));

        await HasLetterAsync(kafka, Letters, "-1");
    }

    [Theory]
    [InlineData(ServiceKind.Records)]
    [InlineData(ServiceKind.Queue)]
    public async Task A_retention_in_the_options_lets_the_service_create_the_topics(ServiceKind kind)
    {
        await using var kafka = await StartAsync(Shop, Orders);
        await using var service = InstanceOn(kafka);

        await StartAsync(service, kind, TimeSpan.FromDays(10));

        await HasLetterAsync(kafka, Letters, "864000000");
    }

    [Theory]
    [InlineData(ServiceKind.Records)]
    [InlineData(ServiceKind.Queue)]
    public async Task A_retention_of_zero_is_refused(ServiceKind kind)
    {
        await using var kafka = await KafkaCluster.StartAsync();
        await using var service = new Instance(kafka, Group);

        var refusal = await Assert.ThrowsAsync<ClientConfigurationException>(() => StartAsync(service, kind, TimeSpan.Zero));

        Assert.StartsWith("DeadLetterRetention is 00:00:00", refusal.Message);
    }

    [Fact, Slow]
    public async Task The_remedies_for_another_teams_topic_name_the_topics_within_the_own_prefix()
    {
        const string Foreign = "stock.levels";
        await using var kafka = await StartAsync(Shop.May(AclOperation.Read, AclResourceType.Topic, Foreign), Foreign);
        await using var service = InstanceOn(kafka);

        await service.StartAsync(ServiceKind.Records, Foreign, static (_, _) => throw new IOException("down"));

        await IsHeldAsync(kafka, service, Foreign, $"{Group}.from.{Foreign}");
    }

    private async Task<KafkaCluster> StartAsync(TestUser user, string source)
    {
        var kafka = await KafkaCluster.StartSecureAsync(user);
        await kafka.CreateTopicAsync(source, 1, (Retention, Month));
        await kafka.FillAsync(source, 1);
        kafka.Replies.On<CreateTopicsRequest>(request =>
        {
            _guessed |= !request.ValidateOnly && request.Topics.Exists(LacksRetention);
            return FakeReply.Change<CreateTopicsResponse>(
                static response => response.Topics.ForEach(static topic => topic.UnknownTaggedFields = null));
        });
        return kafka;

        static bool LacksRetention(CreateTopicsRequest.CreatableTopic topic) => !topic.Configs.Exists(static config => config.Name == Retention);
    }

    private static Instance InstanceOn(KafkaCluster kafka) => new(kafka, Group) { Settings = kafka.ClientProperties(Shop.Name) };

    private static Task<Instance> StartAsync(Instance service, ServiceKind kind, TimeSpan retention)
    {
        if (kind == ServiceKind.Records)
        {
            ConsumerServiceOptions reading = Instance.Reading(Orders) with { DeadLetters = true, DeadLetterRetention = retention };
            return service.StartAsync(reading, static (_, _) => throw new IOException("down"));
        }

        QueueServiceOptions queue = new() { Topics = [Orders], DeadLetterAfter = 1, DeadLetterRetention = retention };
        return service.StartAsync(services => services
            .AddKafkaQueueService<string, string>(queue, static options => options with { GroupId = Group })
            .Handle(static (_, _, _) => throw new IOException("down")));
    }

    private static async Task IsHeldAsync(KafkaCluster kafka, Instance service, string source, string stem)
    {
        await service.LogsAsync($"Grant the service DescribeConfigs on {source}, set DeadLetterRetention in the service's options, "
            + $"or create these topics: {stem}.redrive, {stem}.dead-letter.");
        await service.HealthIsAsync(HealthStatus.Degraded);
        Assert.Equal([source], (await kafka.Admin.ListTopicsAsync()).Select(static topic => topic.Name));
    }

    private async Task HasLetterAsync(KafkaCluster kafka, string topic, string retention)
    {
        await Poll.UntilAsync($"{topic} exists", Cluster.Bound, async () => (await kafka.Admin.ListTopicsAsync()).Any(one => one.Name == topic));
        Assert.Equal("0", Assert.Single(await kafka.ReadAsync<string>(topic, 1)).Value);
        Assert.Equal(retention, await kafka.SettingAsync(topic, Retention));
        Assert.False(_guessed);
    }
}
