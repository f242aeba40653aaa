using System.Collections.Concurrent;
using Barnabas.Client.Administration;
using Barnabas.Client.Administration.Security;
using Barnabas.Client.Consuming;
using Barnabas.Client.Hosting.Consuming;
using Barnabas.Client.Hosting.Consuming.Queues;
using Barnabas.Client.Records;
using Barnabas.Protocol.Messages;
using Barnabas.Testing;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Diagnostics.HealthChecks;

namespace Barnabas.Client.Hosting.Tests.Consuming;

/// <summary>A job that waits for its retry or its dead letter takes no place in a queue service, and is not lost.</summary>
public sealed class WaitingJobTests
{
    private const string Group = "mailers";
    private const string Letters = "mail.mailers.dead-letter";
    private const string Redrives = "mail.mailers.redrive";

    private readonly Ledger _ledger = new();
    private readonly ConcurrentQueue<(int Number, int Count)> _failures = [];

    /// <summary>The jobs below this number fail.</summary>
    private volatile int _firstGood = 1;

    [Fact]
    [Slow]
    public async Task Without_a_limit_jobs_wait_in_the_queue_for_their_dead_letters_and_run_again()
    {
        await using var kafka = await StartClusterAsync();
        _firstGood = 20;
        await kafka.FillAsync("mail", 20);
        await using var service = await StartAsync(kafka);
        await service.HealthIsAsync(HealthStatus.Degraded, $"cannot write to {Letters}");
        await Poll.UntilAsync("a job is past Kafka's limit", Cluster.Bound, () => _failures.Any(static failure => failure.Count > 5));
        await kafka.FillAsync("mail", 30, first: 20);
        await _ledger.HasAsync(30);

        _firstGood = 1;
        await _ledger.HasAsync(49);
        await AllowDeadLettersAsync(kafka);

        await kafka.QueueDrainedAsync(Group, "mail", Cluster.Bound);
        var letter = Assert.Single(await kafka.ReadAsync<string>(Letters, 1));
        Assert.Equal(("0", "down"), (letter.Value, letter.Headers.GetText("barnabas-exception-message")));
        await service.HealthIsAsync(HealthStatus.Healthy);
    }

    [Theory]
    [Slow]
    [InlineData(true)]
    [InlineData(false)]
    public async Task If_the_broker_may_give_up_the_service_holds_the_job_through_restarts_and_runs_the_others(bool isLimitKnown)
    {
        await using var kafka = await StartClusterAsync();
        await kafka.ConfigureGroupAsync(Group, ("share.delivery.count.limit", "5"));
        if (!isLimitKnown)
        {
            kafka.Replies.On<DescribeClusterRequest>(static _ => new DescribeClusterResponse());
        }

        await kafka.FillAsync("mail", 1);
        for (int start = 0; start < 3; start++)
        {
            await using var earlier = await StartAsync(kafka);
            await earlier.LogsAsync("holds the job until its dead letter can be written");
            await (start == 1 ? earlier.KillAsync() : earlier.StopAsync());
        }

        await using var service = await StartAsync(kafka);
        await service.HealthIsAsync(HealthStatus.Degraded, "create its retry and dead-letter topics");
        await kafka.FillAsync("mail", 30, first: 1);
        await _ledger.HasAsync(30);

        // What the warning recommends.
        Assert.Single(service.Log, static line => line.Contains($"cannot use its topics {Redrives}, {Letters} yet"));
        await AllowDeadLettersAsync(kafka);

        Assert.Equal("down", Assert.Single(await kafka.ReadAsync<string>(Letters, 1)).Headers.GetText("barnabas-exception-message"));
        Assert.Equal([1, 2, 3, 4, 4, 4, 4], _failures.Select(static failure => failure.Count));
        await kafka.FillAsync(Redrives, 1, first: 31);
        await _ledger.HasAsync(31);
    }

    [Fact]
    public async Task A_job_that_waits_for_its_retry_takes_no_place()
    {
        await using var kafka = await StartClusterAsync();
        await kafka.FillAsync("mail", 4);

        await using var service = await StartAsync(kafka, TimeSpan.FromHours(1));

        await _ledger.HasAsync(3);
        Assert.Equal([(0, 1)], _failures);
    }

    [Fact]
    public async Task New_jobs_that_fail_in_a_row_slow_the_service_down()
    {
        await using var kafka = await StartClusterAsync();
        await AllowDeadLettersAsync(kafka);
        _firstGood = 10;
        await kafka.FillAsync("mail", 10);

        await using var service = await StartAsync(kafka, TimeSpan.FromHours(1));

        await service.HealthIsAsync(HealthStatus.Degraded, "its handlers keep failing");
        Assert.Equal([(0, 1), (1, 1)], _failures);
    }

    [Theory]
    [InlineData(4, true)]
    [InlineData(5, false)]
    [InlineData(9, true)]
    public async Task Without_a_limit_only_the_fifth_delivery_and_its_doublings_are_spent_on_a_job_that_may_crash(int earlier, bool isMoved)
    {
        await using var kafka = await StartClusterAsync();
        await AllowDeadLettersAsync(kafka);
        await kafka.FillAsync("mail", 1, first: 1);
        await using (var other = kafka.CreateShareConsumer<string, string>(Group))
        {
            other.Subscribe(["mail"]);
            for (int count = 0; count < earlier; count++)
            {
                await Assert.Single(await other.PollAsync(Cluster.Bound)).ReleaseAsync();
            }
        }

        await using var service = await StartAsync(kafka);

        await kafka.QueueDrainedAsync(Group, "mail", Cluster.Bound);
        Assert.Equal(isMoved ? (1, 0) : (0, 1), ((await kafka.ReadAsync<string>(Letters, 0)).Count, _ledger.Numbers.Length));
    }

    [Theory]
    [InlineData(10, WaitingJobs.MaxJobs)]
    [InlineData(WaitingJobs.MaxBytes / 4, 4)]
    public async Task Above_the_bound_a_held_job_keeps_its_worker(int bytes, int room)
    {
        var held = new WaitingJobs();
        var record = new ConsumerRecord<byte[]?, byte[]?>
        {
            TopicPartition = new TopicPartition("mail", 0),
            Offset = 0,
            Timestamp = 0,
            TimestampType = default,
            LeaderEpoch = null,
            SerializedKeySize = 0,
            SerializedValueSize = bytes,
            Key = null,
            Value = null,
            Headers = [],
        };
        TaskCompletionSource[] jobs = [.. Enumerable.Range(0, room + 1).Select(static _ => new TaskCompletionSource())];

        Task[] workers = Array.ConvertAll(jobs, job => held.AddAsync(record, job.Task));

        Assert.Equal([room], workers.Index().Where(static worker => !worker.Item.IsCompleted).Select(static worker => worker.Index));
        Array.ForEach(jobs, static job => job.SetResult());
        await Poll.UntilAsync("all jobs have left", Cluster.Bound, () => held is { IsFull: false, OldestTimestamp: null });
    }

    /// <summary>The user has only the rights that a share consumer needs.</summary>
    private static async Task<KafkaCluster> StartClusterAsync()
    {
        var kafka = await KafkaCluster.StartSecureAsync(new TestUser("worker").Reads("mail", Group));
        await kafka.CreateTopicAsync("mail");
        await kafka.ConfigureGroupAsync(Group, ("share.release.backoff.ms", "10"), ("share.release.backoff.max.ms", "100"));
        return kafka;
    }

    private static async Task AllowDeadLettersAsync(KafkaCluster kafka)
    {
        await kafka.CreateTopicAsync(Letters);
        await kafka.CreateTopicAsync(Redrives);
        (await kafka.Admin.CreateAclsAsync(new TestUser("worker").Writes(Letters).May(AclOperation.Read, AclResourceType.Topic, Redrives).Acls))
            .EnsureSuccess();
    }

    private Task<Instance> StartAsync(KafkaCluster kafka, TimeSpan retryPause = default)
    {
        var service = new Instance(kafka, Group) { Settings = kafka.ClientProperties("worker") };
        var queue = new QueueServiceOptions { Topics = ["mail"], RetryPause = retryPause, RetryPauseMax = retryPause, StallTime = Instance.StallTime };
        return service.StartAsync(services => services
            .AddKafkaQueueService<string, string>(queue, options => options with { GroupId = Group, Dialer = service })
            .Handle((record, _, _) => record.Number() < _firstGood ? throw Failed(record) : _ledger.Add(service, record)));
    }

    private IOException Failed(ConsumerRecord<string, string> record)
    {
        _failures.Enqueue((record.Number(), record.DeliveryCount));
        return new IOException("down");
    }
}
