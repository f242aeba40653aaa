using Barnabas.Client.Administration.Configs;
using Barnabas.Client.Administration.Topics;
using Barnabas.Client.Consuming;
using Barnabas.Client.Errors;
using Barnabas.Client.Hosting.Consuming;
using Barnabas.Testing;
using Microsoft.Extensions.DependencyInjection;

namespace Barnabas.Client.Hosting.Tests.Consuming;

public sealed class ServiceStartTests(Cluster cluster)
{
    private readonly KafkaCluster _kafka = cluster.Kafka;
    private readonly string _group = cluster.NewName("group");
    private readonly Ledger _ledger = new();

    [Theory]
    [InlineData(ServiceKind.Records)]
    [InlineData(ServiceKind.Queue)]
    public async Task A_declared_topic_is_created_and_read_from_its_first_record(ServiceKind kind)
    {
        string topic = cluster.NewName("declared");
        await using var service = new Instance(_kafka, _group) { Reset = null };
        await service.StartAsync(
            kind, topic, (record, _) => _ledger.Add(service, record), builder => builder.DeclareTopics(new NewTopic(topic, 3)));
        await _kafka.FillAsync(topic, 20, keys: 20);

        await _ledger.HasAsync(20);
        Assert.Equal([0, 1, 2], _ledger.Of(service).Select(static record => record.Partition).Distinct().Order());
    }

    [Fact]
    public async Task A_host_starts_during_an_outage_and_then_creates_its_topics_and_compares_the_others()
    {
        await using var kafka = await KafkaCluster.StartAsync();
        await kafka.CreateTopicAsync("old");
        await kafka.StopAsync();
        await using var app = await new Instance(kafka, _group).StartAsync(
            static services => services.AddKafkaTopics(new NewTopic("old", 5), new NewTopic("new", 2)));
        await kafka.StartAgainAsync();

        await app.Ended;
        var topics = (await kafka.Admin.DescribeTopicsAsync(["old", "new"])).EnsureSuccess();
        Assert.Equal((1, 2), (topics["old"].Partitions.Length, topics["new"].Partitions.Length));
        Assert.Contains(app.Log, static line => line.Contains("old is declared with Partitions = 5, but has 1"));
    }

    [Fact]
    public async Task An_invalid_topic_keeps_the_host_from_starting()
    {
        await using var app = new Instance(_kafka, _group);
        var refusal = await Assert.ThrowsAsync<ClientConfigurationException>(
            () => app.StartAsync(static services => services.AddKafkaTopics(new NewTopic("empty", 0))));

        Assert.Contains("The declared topic empty cannot be created", refusal.Message);
    }

    [Theory]
    [InlineData(false, "Skipped 3 records")]
    [InlineData(true, "It skips the 3 jobs there")]
    public async Task With_latest_a_queue_gets_the_jobs_after_its_start_and_reports_the_older_ones(bool groupExists, string warning)
    {
        string topic = await cluster.NewTopicAsync();
        await _kafka.FillAsync(topic, 3);
        if (groupExists)
        {
            Dictionary<TopicPartition, long> other = new() { [new TopicPartition(await cluster.NewTopicAsync(), 0)] = 0 };
            await Poll.UntilAsync("the coordinator knows the other topic", Cluster.Bound, async () =>
                (await _kafka.Admin.AlterShareGroupOffsetsAsync(_group, other)).AllSucceeded);
        }

        await using var service = new Instance(_kafka, _group) { Reset = AutoOffsetReset.Latest };
        await service.StartAsync(ServiceKind.Queue, topic, (record, _) => _ledger.Add(service, record));
        await _kafka.FillAsync(topic, 2, first: 3);
        await _ledger.HasAsync(2);
        await service.StopAsync();

        await _kafka.FillAsync(topic, 1, first: 5);
        await using var next = new Instance(_kafka, _group) { Reset = null };
        await next.StartAsync(ServiceKind.Queue, topic, (record, _) => _ledger.Add(next, record));
        await _ledger.HasAsync(3);

        Assert.Equal([3, 4, 5], _ledger.Numbers.Order());
        Assert.Single(service.Log.Concat(next.Log), line => line.Contains(warning));
    }

    [Fact]
    public async Task A_queue_sets_what_its_group_lacks_and_reports_the_rest()
    {
        string topic = await cluster.NewTopicAsync();
        await _kafka.FillAsync(topic, 1);
        await _kafka.ConfigureGroupAsync(_group, ("share.delivery.count.limit", "3"));
        await using var service = new Instance(_kafka, _group) { Reset = null };
        service.Settings["AutoOffsetReset"] = "Earliest";
        service.Settings["IsolationLevel"] = "ReadCommitted";
        await service.StartAsync(
            ServiceKind.Queue,
            topic,
            (record, _) => _ledger.Add(service, record),
            static builder => builder.DeclareGroup(("share.delivery.count.limit", "7"), ("share.misspelt", "1")));

        await _ledger.HasAsync(1);
        var resource = ConfigResource.Group(_group);
        var settings = (await _kafka.Admin.DescribeConfigsAsync([resource]))[resource].Value;
        Assert.Equal("read_committed", settings.Find("share.isolation.level")?.Value);
        Assert.Equal("3", settings.Find("share.delivery.count.limit")?.Value);
        Assert.Contains(service.Log, line => line.Contains($"--group {_group} --add-config share.delivery.count.limit=7"));
        Assert.Contains(service.Log, static line => line.Contains("cannot apply share.misspelt=1"));
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task Two_services_of_a_group_are_reported_if_their_handlers_differ(bool differ)
    {
        string topic = await cluster.NewTopicAsync();
        await using var app = await new Instance(_kafka, _group).StartAsync(services =>
        {
            Add(services).Handle<Biller>();
            _ = differ ? Add(services).Handle<Mailer>() : Add(services).Handle<Biller>();
        });

        Assert.Equal(differ, app.Log.Any(line => line.Contains($"different handlers read {topic} in the group {_group}")));

        ConsumerServiceBuilder<string, string> Add(IServiceCollection services) => services.AddKafkaConsumerService<string, string>(
            new ConsumerServiceOptions { Topics = [topic] }, options => options with { GroupId = _group });
    }

    [Fact]
    public async Task Options_that_do_not_apply_are_reported()
    {
        string topic = await cluster.NewTopicAsync();
        ConsumerServiceOptions consumer = new() { Topics = [topic], RetryIf = static _ => true, RetryPause = TimeSpan.FromHours(1) };
        QueueServiceOptions queue = new() { Topics = [topic], DeadLetters = false, DeadLetterAfter = 2, Prefetch = 1000 };
        await using var app = await new Instance(_kafka, _group).StartAsync(services =>
        {
            services.AddKafkaConsumerService<string, string>(consumer, options => options with { GroupId = _group, EnableAutoCommit = true })
                .Handle<Biller>();
            services.AddKafkaQueueService<string, string>(queue, options => options with { GroupId = $"{_group}-queue" }).Handle<Mailer>();
        });

        Assert.Equal(
            ["RetryPause", "RetryIf", "enable.auto.commit=true", "DeadLetterAfter", "Prefetch"],
            app.Log.Where(static line => line.Contains("does not apply")).Select(static line => line.Split(' ')[0]));
    }

    private class Biller : ISingleRecordHandler<string, string>
    {
        public Task HandleAsync(ConsumerRecord<string, string> record, CancellationToken cancellation) => Task.CompletedTask;
    }

    private sealed class Mailer : Biller;
}
