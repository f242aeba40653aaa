using Barnabas.Client.Administration;
using Barnabas.Client.Administration.Configs;
using Barnabas.Client.Administration.Offsets;
using Barnabas.Client.Administration.Security;
using Barnabas.Client.Administration.Topics;
using Barnabas.Client.Consuming;
using Barnabas.Client.Hosting.Consuming;
using Barnabas.Protocol.Copying;
using Barnabas.Testing;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Diagnostics.HealthChecks;
using Microsoft.Extensions.Logging;

namespace Barnabas.Client.Hosting.Tests.Consuming;

/// <summary>A failed record lives as long as its user has said, in each topic that it moves to.</summary>
public sealed class FailureRetentionTests
{
    private const string Retention = "retention.ms";
    private const string Retries = "shop.orders.billing.retry-1", Redrives = "shop.orders.billing.redrive", Letters = "shop.orders.billing.dead-letter";

    private static readonly TimeSpan Moment = TimeSpan.FromMilliseconds(20);

    /// <summary>What <c>--producer --consumer</c> grants on a prefix.</summary>
    private static readonly TestUser Shop = new TestUser("shop")
    {
        Acls =
        [
            .. new[] { AclOperation.Read, AclOperation.Write, AclOperation.Create }
                .Select(static operation => new AclBinding(AclResourceType.Topic, "shop.", "User:shop", operation) { PatternType = AclPatternType.Prefixed }),
        ],
    }.May(AclOperation.Read, AclResourceType.Group, "billing");

    private readonly Ledger _ledger = new();

    [Theory]
    [InlineData("retention.ms=-1", null, "-1", "-1")]
    [InlineData("retention.ms=2592000000", null, "2592000000", "2592000000")]
    [InlineData("retention.ms=3600000", null, "3600000", "14400000")]
    [InlineData("cleanup.policy=compact retention.ms=-1", null, "604800000", "604800000")]
    [InlineData("retention.ms=3600000", "..10800000", "3600000", "10800000")]
    [InlineData("cleanup.policy=compact retention.ms=-1", "2592000000..", "2592000000", "2592000000")]
    public async Task The_topics_follow_their_source_their_delay_and_the_rules_even_without_DescribeConfigs(
        string ofSource, string? rule, string ofLetters, string ofRetries)
    {
        await using var kafka = await KafkaCluster.StartSecureAsync(Shop);
        await kafka.CreateTopicAsync(
            "shop.orders", 1, [("max.message.bytes", "2000000"), .. ofSource.Split(' ').Select(static one => (one.Split('=')[0], one.Split('=')[1]))]);
        if (rule is not null)
        {
            await SetRuleAsync(kafka, $"{Retention}={rule}");
        }

        await kafka.FillAsync("shop.orders", 1);
        await using var service = new Instance(kafka, "billing") { Settings = kafka.ClientProperties(Shop.Name) };
        await StartAsync(service, TimeSpan.FromHours(2));
        await _ledger.HasAsync(1);

        Assert.Equal(ofLetters, await kafka.SettingAsync(Letters, Retention));
        Assert.Equal(ofLetters, await kafka.SettingAsync(Redrives, Retention));
        Assert.Equal(ofRetries, await kafka.SettingAsync(Retries, Retention));
        Assert.Equal("2016384", await kafka.SettingAsync(Letters, "max.message.bytes"));
        Assert.DoesNotContain(service.Log, static line => line.Contains("cannot learn"));
    }

    [Theory]
    [InlineData(3_600_000, "3600000", "14400000")]
    [InlineData(-1, "-1", "-1")]
    public async Task A_chosen_retention_replaces_that_of_the_source(int ms, string ofLetters, string ofRetries)
    {
        await using var kafka = await KafkaCluster.StartAsync();
        await kafka.CreateTopicAsync("shop.orders", 1, ("cleanup.policy", "compact,delete"), ("retention.bytes", "1000000"));
        await kafka.FillAsync("shop.orders", 1);
        await using var service = new Instance(kafka, "billing");

        await service.StartAsync(
            Reading(TimeSpan.FromHours(2)) with { DeadLetterRetention = TimeSpan.FromMilliseconds(ms) },
            (record, _) => _ledger.Add(service, record));

        await _ledger.HasAsync(1);
        Assert.Equal(ofLetters, await kafka.SettingAsync(Letters, Retention));
        Assert.Equal(ofRetries, await kafka.SettingAsync(Retries, Retention));
        Assert.Equal("-1", await kafka.SettingAsync(Letters, "retention.bytes"));
    }

    [Fact]
    public async Task The_controller_leaves_to_the_brokers_the_limits_that_the_source_inherits()
    {
        await using var kafka = await StartWithOrderAsync();

        var created = await kafka.Admin.CreateTopicsAsync([new NewTopic(Letters) { Source = new FailureSource("shop.orders", TimeSpan.Zero) }]);

        var own = created[Letters].Value.Configs!.Value.Where(static entry => entry.Source == ConfigSource.DynamicTopic);
        Assert.Equal("cleanup.policy", Assert.Single(own).Name);
    }

    [Fact]
    public async Task A_client_learns_nothing_about_a_source_that_it_may_not_read()
    {
        await using var kafka = await KafkaCluster.StartSecureAsync(Shop);
        await kafka.CreateTopicAsync("secret", 1, (Retention, "3600000"));
        await using var admin = new AdminClient(AdminOptions.FromProperties(kafka.ClientProperties(Shop.Name)));

        var created = await admin.CreateTopicsAsync([new NewTopic(Letters) { Source = new FailureSource("secret", TimeSpan.Zero) }]);

        Assert.False(created[Letters].Value.FollowsSource);
        Assert.NotEqual("3600000", await kafka.SettingAsync(Letters, Retention));
    }

    [Fact]
    public async Task An_existing_retry_topic_outlasts_a_longer_delay()
    {
        await using var kafka = await StartWithOrderAsync();
        await kafka.CreateTopicAsync(Retries, 1, (Retention, "3600000"));
        await using var service = new Instance(kafka, "billing");

        await StartAsync(service, TimeSpan.FromHours(2));

        await _ledger.HasAsync(1);
        Assert.Equal("14400000", await kafka.SettingAsync(Retries, Retention));
    }

    [Fact]
    public async Task A_delay_gives_way_to_a_rule()
    {
        await using var kafka = await StartWithOrderAsync();
        await kafka.CreateTopicAsync(Retries, 1, (Retention, "200"));
        await SetRuleAsync(kafka, $"{Retention}=..200");
        await using var service = new Instance(kafka, "billing");
        int attempts = 0;

        await service.StartAsync(Reading(TimeSpan.FromHours(2)), (record, _) => ++attempts == 1 ? throw new IOException("down") : _ledger.Add(service, record));

        await _ledger.HasAsync(1);
        Assert.Contains(service.Log, static line => line.Contains($"{Retries} keeps its records for only"));
    }

    [Fact]
    public async Task Handled_records_leave_the_retry_and_redrive_topics_and_the_others_stay()
    {
        await using var kafka = await StartWithOrderAsync();
        await kafka.CreateTopicAsync(Retries);
        await kafka.CreateTopicAsync(Redrives);
        await kafka.FillAsync(Redrives, 2, first: 1);
        await kafka.FillAsync(Retries, 2, first: 3);
        await using var service = new Instance(kafka, "billing");

        // Record 0 joins those two in the retry topic, and waits there.
        await service.StartAsync(
            Reading(TimeSpan.FromHours(1)), (record, _) => record.Number() == 0 ? throw new IOException("down") : _ledger.Add(service, record));

        await kafka.CommittedIsAsync("billing", "shop.orders", 1);
        await StartIsAsync(kafka, Redrives, 2);
        await StartIsAsync(kafka, Retries, 2);
        Assert.Equal("0", Assert.Single(await kafka.ReadAsync<string>(Retries, 1)).Value);
        Assert.Single(await kafka.ReadAsync<string>("shop.orders", 1));
    }

    [Fact]
    public async Task A_queue_service_deletes_redriven_jobs_up_to_the_first_that_waits()
    {
        await using var kafka = await StartWithOrderAsync();
        await kafka.CreateTopicAsync(Redrives);
        await using var service = new Instance(kafka, "billing");
        TimeSpan hour = TimeSpan.FromHours(1);
        QueueServiceOptions queue = new() { Topics = ["shop.orders"], SweepInterval = Moment, RetryPause = hour, RetryPauseMax = hour };
        await service.StartAsync(services => services
            .AddKafkaQueueService<string, string>(queue, static options => options with { GroupId = "billing" })
            .Handle((record, _, _) => record.Number() == 2 ? throw new IOException("down") : _ledger.Add(service, record)));
        await kafka.FillAsync(Redrives, 1, first: 1);
        await _ledger.HasAsync(2);
        await kafka.QueueDrainedAsync("billing", Redrives, Cluster.Bound);

        await kafka.FillAsync(Redrives, 2, first: 2);

        await StartIsAsync(kafka, Redrives, 1);
        Assert.Equal(["2", "3"], (await kafka.ReadAsync<string>(Redrives, 2)).Select(static record => record.Value));
    }

    [Fact]
    public async Task A_reset_of_the_offsets_alone_deletes_nothing()
    {
        await using var kafka = await StartWithOrderAsync();
        await kafka.CreateTopicAsync(Retries);
        await kafka.CreateTopicAsync(Redrives);
        await kafka.FillAsync(Retries, 2, first: 1);
        await kafka.FillAsync(Redrives, 1, first: 3);
        Dictionary<TopicPartition, OffsetAndMetadata> ends = new() { [new TopicPartition(Retries, 0)] = new OffsetAndMetadata(2) };
        (await kafka.Admin.AlterConsumerGroupOffsetsAsync("billing", ends)).EnsureSuccess();
        await using var service = new Instance(kafka, "billing");

        await StartAsync(service, TimeSpan.Zero);

        await StartIsAsync(kafka, Redrives, 1);
        Assert.Equal(2, (await kafka.ReadAsync<string>(Retries, 0)).Count);
    }

    [Fact]
    public async Task Without_the_ACL_Delete_handled_records_stay_and_the_service_goes_on()
    {
        await using var kafka = await KafkaCluster.StartSecureAsync(Shop);
        await kafka.CreateTopicAsync("shop.orders");
        await kafka.CreateTopicAsync(Redrives);
        await kafka.FillAsync(Redrives, 1);
        using var log = new LogLines();
        await using var service = new Instance(kafka, "billing") { Settings = kafka.ClientProperties(Shop.Name) };

        await service.StartAsync(services => services
            .AddSingleton<ILoggerFactory>(log)
            .AddKafkaConsumerService<string, string>(Reading(), static options => options with { GroupId = "billing" })
            .Handle((record, _, _) => _ledger.Add(service, record)));

        await log.LineAsync("lacks the ACL Delete");
        await kafka.FillAsync(Redrives, 1, first: 1);
        await _ledger.HasAsync(2);
        await service.HealthIsAsync(HealthStatus.Healthy);
        Assert.Equal(2, (await kafka.ReadAsync<string>(Redrives, 0)).Count);
    }

    [Theory]
    [InlineData(0, false)]
    [InlineData(1, false)]
    [InlineData(1, true)]
    public async Task The_retry_topic_of_a_removed_delay_is_read_until_it_is_deleted(int delaysLeft, bool hasPattern)
    {
        const string Retired = "shop.orders.billing.retry-2";
        await using var kafka = await StartWithOrderAsync();
        await using (var earlier = new Instance(kafka, "billing"))
        {
            await earlier.StartAsync(Reading(TimeSpan.Zero, TimeSpan.FromHours(1)), static (_, _) => throw new IOException("down"));
            await kafka.CommittedIsAsync("billing", Retries, 1);
        }

        await using var service = new Instance(kafka, "billing") { Consumer = static options => options with { MetadataMaxAgeMs = 100 } };
        ConsumerServiceOptions shortened = Reading([.. Enumerable.Repeat(TimeSpan.Zero, delaysLeft)]);
        await service.StartAsync(
            hasPattern ? shortened with { Topics = [], Pattern = new("^shop[.]orders$") } : shortened, (record, _) => _ledger.Add(service, record));
        await kafka.CommittedIsAsync("billing", Retired, 1);

        (await kafka.Admin.DeleteTopicsAsync([Retired])).EnsureSuccess();
        await kafka.FillAsync("shop.orders", 1, first: 1);
        await _ledger.HasAsync(2);
        Assert.Equal([0, 1], _ledger.Numbers);
    }

    [Fact]
    public async Task A_retired_retry_topic_that_the_service_may_not_read_stops_nothing()
    {
        const string Retired = "shop.orders.billing.retry-2";
        TestUser user = Shop with { Acls = Shop.Acls.Add(new AclBinding(AclResourceType.Topic, Retired, "User:shop", AclOperation.Read) { Permission = AclPermission.Deny }) };
        await using var kafka = await KafkaCluster.StartSecureAsync(user);
        await kafka.CreateTopicAsync("shop.orders");
        await kafka.CreateTopicAsync(Retired);
        await kafka.FillAsync("shop.orders", 1);
        await using var service = new Instance(kafka, "billing") { Settings = kafka.ClientProperties(Shop.Name) };

        await StartAsync(service, TimeSpan.Zero);

        await _ledger.HasAsync(1);
        Assert.Contains(service.Log, static line => line.Contains($"may not read its earlier retry topic {Retired}"));
    }

    private static ConsumerServiceOptions Reading(params TimeSpan[] delays) =>
        Instance.Reading("shop.orders") with { RetryTopicDelays = delays, DeadLetters = true, SweepInterval = Moment };

    private static async Task<KafkaCluster> StartWithOrderAsync()
    {
        var kafka = await KafkaCluster.StartAsync();
        await kafka.CreateTopicAsync("shop.orders");
        await kafka.FillAsync("shop.orders", 1);
        return kafka;
    }

    private static async Task SetRuleAsync(KafkaCluster kafka, string terms) =>
        (await kafka.Admin.IncrementalAlterConfigsAsync(new Dictionary<ConfigResource, IReadOnlyCollection<ConfigAlteration>>
        {
            [ConfigResource.AllBrokers] = [ConfigAlteration.Set("barnabas.topic.rule.shop", $"prefix=shop. {terms}")],
        })).EnsureSuccess();

    private static Task StartIsAsync(KafkaCluster kafka, string topic, long offset)
    {
        Dictionary<TopicPartition, OffsetSpec> earliest = new() { [new TopicPartition(topic, 0)] = OffsetSpec.Earliest };
        return Poll.UntilAsync(
            $"{topic} starts at {offset}", Cluster.Bound, async () => (await kafka.Admin.ListOffsetsAsync(earliest)).Values.Single().Value.Offset == offset);
    }

    private Task<Instance> StartAsync(Instance service, TimeSpan delay) => service.StartAsync(Reading(delay), (record, _) => _ledger.Add(service, record));
}
