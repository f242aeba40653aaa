using Barnabas.Client.Administration;
using Barnabas.Client.Administration.Configs;
using Barnabas.Client.Administration.Security;
using Barnabas.Client.Consuming;
using Barnabas.Client.Redriving;
using Barnabas.Testing;

namespace Barnabas.Client.Hosting.Tests.Consuming;

/// <summary>A service on a cluster that several teams share.</summary>
public sealed class TeamTests
{
    private const string Source = "checkout.orders", Group = "billing.invoices", Own = $"{Group}.from.{Source}", Earlier = $"{Source}.{Group}";

    private static readonly TestUser Billing = new TestUser("billing")
    {
        Acls =
        [
            .. new[] { AclResourceType.Topic, AclResourceType.Group, AclResourceType.TransactionalId }
                .Select(static type => new AclBinding(type, "billing.", "User:billing", AclOperation.All) { PatternType = AclPatternType.Prefixed }),
        ],
    }.May(AclOperation.Read, AclResourceType.Topic, Source);

    [Fact]
    public async Task Failures_of_another_teams_topic_are_retried_kept_and_put_back_within_the_own_prefix()
    {
        await using var kafka = await KafkaCluster.StartSecureAsync(Billing);
        await kafka.CreateTopicAsync(Source);
        await kafka.FillAsync(Source, 1);
        List<string> seen = [];
        await using var service = new Instance(kafka, Group) { Settings = kafka.ClientProperties(Billing.Name) };
        await service.StartAsync(Instance.Reading(Source) with { RetryTopicDelays = [TimeSpan.Zero], DeadLetters = true }, (record, _) =>
        {
            seen.Add(record.Topic);
            return seen.Count < 3 ? throw new IOException("down") : Task.CompletedTask;
        });
        await kafka.CommittedIsAsync(Group, $"{Own}.retry-1", 1);

        var options = AdminOptions.FromProperties(kafka.ClientProperties(Billing.Name));
        await using var admin = new AdminClient(options);
        var redrive = new Redrive(admin, options, $"{Own}.dead-letter");
        RedrivePlan plan = await redrive.PlanAsync(CancellationToken.None);
        Assert.Equal((1, 0), (plan.Records, plan.Strays));
        await redrive.RunAsync(plan.Ends, plan.DefaultTarget!, CancellationToken.None);

        await kafka.CommittedIsAsync(Group, $"{Own}.redrive", 2);
        Assert.Equal([Source, Source, Source], seen);
        Assert.DoesNotContain(await kafka.Admin.ListTopicsAsync(), static topic => topic.Name.StartsWith(Earlier, StringComparison.Ordinal));
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task A_service_keeps_its_topics_and_still_reads_them_after_a_move(bool isMoved)
    {
        await using var kafka = await KafkaCluster.StartSecureAsync(Billing.Reads($"{Earlier}.redrive").Writes($"{Earlier}.dead-letter"));
        foreach (string topic in (string[])[Source, $"{Earlier}.redrive", $"{Earlier}.dead-letter", isMoved ? $"{Own}.dead-letter" : "other"])
        {
            await kafka.CreateTopicAsync(topic);
        }

        await kafka.FillAsync($"{Earlier}.redrive", 1);
        await using var service = new Instance(kafka, Group) { Settings = kafka.ClientProperties(Billing.Name) };
        await service.StartAsync(Instance.Reading(Source) with { DeadLetters = true }, static (_, _) => throw new IOException("down"));

        Assert.Single(await kafka.ReadAsync<string>($"{(isMoved ? Own : Earlier)}.dead-letter", 1));
    }

    [Fact]
    public async Task A_redrive_continues_where_that_of_an_earlier_release_ended()
    {
        const string Letters = "orders.billing.dead-letter";
        await using var kafka = await KafkaCluster.StartAsync();
        await kafka.CreateTopicAsync(Letters);
        await kafka.FillAsync(Letters, 3);
        Dictionary<TopicPartition, OffsetAndMetadata> offsets = new() { [new TopicPartition(Letters, 0)] = new OffsetAndMetadata(2) };
        (await kafka.Admin.AlterConsumerGroupOffsetsAsync($"barnabas-redrive.{Letters}", offsets)).EnsureSuccess();

        var redrive = new Redrive(kafka.Admin, new AdminOptions { BootstrapServers = kafka.BootstrapServers }, Letters);

        Assert.Equal(1, (await redrive.PlanAsync(CancellationToken.None)).Records);
    }

    [Theory]
    [InlineData("retention.ms=1209600000..", "retention.ms=2592000000")]
    [InlineData("retention.ms=..7200000", "retention.ms=3600000")]
    [InlineData("retention.ms=1209600000..2592000000", "retention.ms=2592000000 cleanup.policy=compact")]
    [InlineData("partitions=2.. compression.type=lz4 max.message.bytes=..20000", "compression.type=lz4 max.message.bytes=20000")]
    [InlineData("name=prod[.][a-z]+", "segment.ms=3600000")]
    public async Task The_topics_meet_a_rule_that_their_source_meets(string rule, string settings)
    {
        await using var kafka = await KafkaCluster.StartAsync();
        Dictionary<ConfigResource, IReadOnlyCollection<ConfigAlteration>> changes = new()
        {
            [ConfigResource.AllBrokers] = [ConfigAlteration.Set("barnabas.topic.rule.production", $"prefix=prod. {rule}")],
        };
        (await kafka.Admin.IncrementalAlterConfigsAsync(changes)).EnsureSuccess();
        await kafka.CreateTopicAsync("prod.orders", 2, [.. settings.Split(' ').Select(static setting => (setting.Split('=')[0], setting.Split('=')[1]))]);
        await kafka.FillAsync("prod.orders", 1);
        TaskCompletionSource retried = new();
        int attempts = 0;

        await using var service = new Instance(kafka, "billing");
        await service.StartAsync(
            Instance.Reading("prod.orders") with { RetryTopicDelays = [TimeSpan.Zero], DeadLetters = true },
            (_, _) => ++attempts == 1 ? throw new IOException("down") : Task.FromResult(retried.TrySetResult()));

        await await Task.WhenAny(retried.Task, service.Ended);
        var letters = ConfigResource.Topic("prod.orders.billing.dead-letter");
        Assert.Equal("delete", (await kafka.Admin.DescribeConfigsAsync([letters]))[letters].Value.Find("cleanup.policy")?.Value);
    }
}
