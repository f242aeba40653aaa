using Barnabas.Client.Consuming;
using Barnabas.Client.Hosting.Consuming;
using Barnabas.Protocol.Errors;
using Barnabas.Protocol.Messages;
using Barnabas.Testing;
using Microsoft.Extensions.DependencyInjection;

namespace Barnabas.Client.Hosting.Tests.Consuming;

/// <summary>A queue service with default options skips no job and drops none.</summary>
public sealed class QueueDefaultsTests(Cluster cluster)
{
    private const string Group = "mailers";
    private const string Letters = "mail.mailers.dead-letter";

    private readonly Ledger _ledger = new();

    [Fact]
    public async Task The_jobs_from_before_the_start_are_run_except_the_aborted_ones()
    {
        string topic = await cluster.NewTopicAsync();
        await using (var producer = cluster.Kafka.CreateProducer<string, string>(new() { TransactionalId = topic }))
        {
            await producer.InitTransactionsAsync();
            producer.BeginTransaction();
            await producer.SendAsync(new(topic, "key", "0"));
            await producer.AbortTransactionAsync();
        }

        await cluster.Kafka.FillAsync(topic, 2, first: 1);

        await using var service = new Instance(cluster.Kafka, topic);
        await StartAsync(service, topic, topic, record => _ledger.Add(service, record));

        await _ledger.HasAsync(2);
        Assert.Equal([1, 2], _ledger.Numbers.Order());
    }

    [Theory]
    [InlineData(null, null, 0)]
    [InlineData("latest", null, 2)]
    [InlineData(null, "latest", 2)]
    public async Task Without_rights_on_the_settings_a_new_group_starts_where_it_should(string? ofGroup, string? ofService, int first)
    {
        await using var kafka = await StartWithMailAsync();
        await kafka.FillAsync("mail", 2);
        if (ofGroup is not null)
        {
            await kafka.ConfigureGroupAsync(Group, ("share.auto.offset.reset", ofGroup));
        }

        await using var service = new Instance(kafka, Group) { Settings = kafka.ClientProperties("worker") };
        if (ofService is not null)
        {
            service.Settings["auto.offset.reset"] = ofService;
        }

        await StartAsync(service, Group, "mail", record => _ledger.Add(service, record));
        await kafka.FillAsync("mail", 1, first: 2);

        await _ledger.HasAsync(3 - first);
        Assert.Equal(Enumerable.Range(first, 3 - first), _ledger.Numbers.Order());
    }

    [Fact]
    public async Task A_new_group_starts_at_the_oldest_job_on_other_brokers_that_hide_its_settings()
    {
        await using var kafka = await StartWithMailAsync();
        await kafka.FillAsync("mail", 2);

        // Imitates Apache Kafka, with its default.
        await kafka.ConfigureGroupAsync(Group, ("share.auto.offset.reset", "latest"));
        kafka.Replies.On<DescribeClusterRequest>(static _ => new DescribeClusterResponse());
        await using var service = new Instance(kafka, Group) { Settings = kafka.ClientProperties("worker") };
        await StartAsync(service, Group, "mail", record => _ledger.Add(service, record));

        await _ledger.HasAsync(2);
        Assert.Equal([0, 1], _ledger.Numbers.Order());
        Assert.Contains(service.Log, static line => line.Contains("--add-config share.isolation.level=read_committed"));
    }

    [Fact]
    [Slow]
    public async Task A_job_outlasts_crashes_while_its_dead_letter_is_on_the_way()
    {
        await using var kafka = await KafkaCluster.StartAsync();
        await kafka.CreateTopicAsync("mail");
        await kafka.FillAsync("mail", 1);
        await kafka.ConfigureGroupAsync(Group, ("share.delivery.count.limit", "2"));
        for (int start = 0; start < 3; start++)
        {
            // The producer repeats this error by itself, so the service sees no failure.
            TaskCompletionSource writing = new(TaskCreationOptions.RunContinuationsAsynchronously);
            kafka.Replies.On<ProduceRequest>(request =>
            {
                writing.TrySetResult();
                return RefusalOf(request);
            });
            await using var crashing = await StartAsync(new Instance(kafka, Group), Group, "mail", static _ => throw new IOException("down"));
            await writing.Task.WaitAsync(Cluster.Bound);
            await crashing.KillAsync();
        }

        kafka.Replies.Reset(Protocol.Apis.ApiKey.Produce);
        await using var service = await StartAsync(new Instance(kafka, Group), Group, "mail", static _ => throw new IOException("down"));

        await kafka.QueueDrainedAsync(Group, "mail", Cluster.Bound);
        Assert.Equal("0", Assert.Single(await kafka.ReadAsync<string>(Letters, 0)).Value);
    }

    private static ProduceResponse RefusalOf(ProduceRequest request) => new()
    {
        Responses = request.TopicData.ConvertAll(static topic => new ProduceResponse.TopicProduceResponse
        {
            Name = topic.Name,
            TopicId = topic.TopicId,
            PartitionResponses = [new() { ErrorCode = ErrorCode.NotEnoughReplicas }],
        }),
    };

    /// <summary>The user has only the rights that a share consumer needs.</summary>
    private static async Task<KafkaCluster> StartWithMailAsync()
    {
        var kafka = await KafkaCluster.StartSecureAsync(new TestUser("worker").Reads("mail", Group));
        await kafka.CreateTopicAsync("mail");
        return kafka;
    }

    private static Task<Instance> StartAsync(Instance service, string group, string topic, Func<ConsumerRecord<string, string>, Task> handle) =>
        service.StartAsync(services => services
            .AddKafkaQueueService<string, string>(
                new QueueServiceOptions { Topics = [topic], RetryPause = TimeSpan.Zero, StallTime = Instance.StallTime },
                options => options with { GroupId = group, Dialer = service })
            .Handle((record, _, _) => handle(record)));
}
