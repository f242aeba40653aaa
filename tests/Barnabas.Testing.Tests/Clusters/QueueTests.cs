using Barnabas.Client.Administration.Clusters;
using Barnabas.Client.Administration.Configs;
using Barnabas.Client.Errors;
using Barnabas.Client.Sharing;
using Barnabas.Protocol.Errors;

namespace Barnabas.Testing.Tests.Clusters;

public sealed class QueueTests
{
    private static readonly TimeSpan Bound = TimeSpan.FromSeconds(60);

    [Fact]
    public async Task The_clock_expires_a_lock_and_a_queue_is_drained_only_when_all_is_settled()
    {
        // Neither the membership nor an idle connection ends first, which would release the record too.
        await using var kafka = await KafkaCluster.StartAsync(
            ("group.share.record.lock.duration.ms", "300000"),
            ("group.share.max.record.lock.duration.ms", "300000"),
            ("group.share.session.timeout.ms", "3600000"),
            ("group.share.max.session.timeout.ms", "3600000"));
        await FillAsync(kafka, partitions: 1);
        await using var worker = kafka.CreateShareConsumer<string?, string>("workers");
        worker.Subscribe(["jobs"]);
        var first = Assert.Single(await worker.PollAsync(Bound));

        kafka.Time.Advance(TimeSpan.FromMinutes(6));

        var second = Assert.Single(await worker.PollAsync(Bound));
        Assert.Equal((true, 2), (first.LockLost.IsCancellationRequested, second.DeliveryCount));
        var timeout = await Assert.ThrowsAsync<TimeoutException>(() => kafka.QueueDrainedAsync("workers", "jobs", TimeSpan.Zero));
        Assert.Contains("jobs-0 has a lag of 1", timeout.Message);
        second.Accept();
        await kafka.QueueDrainedAsync("workers", "jobs", Bound);
    }

    [Fact]
    public async Task A_test_waits_for_no_long_back_off_and_services_can_tell()
    {
        await using var kafka = await KafkaCluster.StartAsync();
        await FillAsync(kafka, partitions: 1);
        await using var worker = kafka.CreateShareConsumer<string?, string>("workers");
        worker.Subscribe(["jobs"]);

        // A server's back-offs would add up to two minutes.
        using var bound = new CancellationTokenSource(Bound);
        await foreach (var (index, delivery) in worker.ReadAllAsync(bound.Token).Take(7).Index())
        {
            Assert.Equal(index + 1, delivery.DeliveryCount);
            delivery.Release();
        }

        var group = ConfigResource.Group("workers");
        Assert.Equal("10", (await kafka.Admin.DescribeConfigsAsync([group]))[group].EnsureSuccess().Find("share.release.backoff.ms")?.Value);
    }

    [Fact]
    public async Task A_queue_on_three_brokers_is_drained_although_a_leader_stops()
    {
        await using var kafka = await KafkaCluster.StartAsync(brokers: 3);
        await FillAsync(kafka, partitions: 3);
        await using var worker = kafka.CreateShareConsumer<string?, string>(
            new ShareConsumerOptions { GroupId = "workers", ShareAcquireMode = ShareAcquireMode.RecordLimit, MaxPollRecords = 1 });
        worker.Subscribe(["jobs"]);
        var held = Assert.Single(await worker.PollAsync(Bound));

        await (await kafka.LeaderAsync(held.Record.TopicPartition)).StopAsync();

        HashSet<string> seen = [];
        async Task WorkAsync()
        {
            await foreach (var delivery in worker.ReadAllAsync())
            {
                seen.Add(delivery.Value);
                delivery.Accept();
            }
        }

        Task working = WorkAsync();
        await kafka.QueueDrainedAsync("workers", "jobs", 2 * Bound);
        await worker.CloseAsync();
        await working;
        Assert.Equal(["job 0", "job 1", "job 2"], seen.Order(StringComparer.Ordinal));
        Assert.True(held.LockLost.IsCancellationRequested);
    }

    [Fact]
    public async Task Over_TLS_and_SASL_only_a_user_with_rights_gets_the_records()
    {
        await using var kafka = await KafkaCluster.StartSecureAsync(new TestUser("alice").Reads("jobs", "workers"), new TestUser("bob"));
        await FillAsync(kafka, partitions: 1);
        await using var bob = kafka.CreateShareConsumer<string?, string>(kafka.As("bob", new ShareConsumerOptions { GroupId = "workers" }));
        await using var alice = kafka.CreateShareConsumer<string?, string>(kafka.As("alice", new ShareConsumerOptions { GroupId = "workers" }));
        bob.Subscribe(["jobs"]);
        alice.Subscribe(["jobs"]);

        var refusal = await Assert.ThrowsAsync<KafkaException>(() => bob.PollAsync(Bound));

        Assert.Contains(refusal.Code, (ErrorCode[])[ErrorCode.GroupAuthorizationFailed, ErrorCode.TopicAuthorizationFailed]);
        await Assert.Single(await alice.PollAsync(Bound)).AcceptAsync();
    }

    [Fact]
    public async Task The_clock_ends_a_back_off_and_a_rejected_record_becomes_a_dead_letter_as_the_guide_says()
    {
        await using var kafka = await KafkaCluster.StartAsync();
        (await kafka.Admin.UpdateFeaturesAsync(new Dictionary<string, FeatureUpdate> { ["share.version"] = new(2) })).EnsureSuccess();
        await kafka.CreateTopicAsync("dlq.jobs", 1, ("errors.deadletterqueue.group.enable", "true"));
        await kafka.ConfigureGroupAsync(
            "workers",
            ("errors.deadletterqueue.topic.name", "dlq.jobs"),
            ("errors.deadletterqueue.copy.record.enable", "true"),
            ("share.release.backoff.mode", "fixed"),
            ("share.release.backoff.ms", "300000"));
        await FillAsync(kafka, partitions: 1);
        await using var worker = kafka.CreateShareConsumer<string?, string>("workers");
        worker.Subscribe(["jobs"]);
        await Assert.Single(await worker.PollAsync(Bound)).ReleaseAsync();
        Assert.Empty(await worker.PollAsync(TimeSpan.FromMilliseconds(100)));

        // A fetch that waits while the clock jumps can lose its delivery, which starts another back-off.
        await worker.DisposeAsync();
        kafka.Time.Advance(TimeSpan.FromMinutes(6));
        await using var next = kafka.CreateShareConsumer<string?, string>("workers");
        next.Subscribe(["jobs"]);
        await Assert.Single(await next.PollAsync(Bound)).RejectAsync();

        await using var letters = kafka.CreateConsumer<string?, string>();
        letters.Assign([new("dlq.jobs", 0)]);
        Assert.Equal("job 0", Assert.Single(await letters.PollAsync(Bound)).Value);
    }

    [Fact]
    public async Task The_lag_of_a_group_without_members_leaves_deleted_records_out()
    {
        await using var kafka = await KafkaCluster.StartAsync();
        await FillAsync(kafka, partitions: 1);
        Dictionary<Client.TopicPartition, long> offsets = new() { [new("jobs", 0)] = 0 };
        (await kafka.Admin.AlterShareGroupOffsetsAsync("workers", offsets)).EnsureSuccess();
        Assert.Equal(1, await LagAsync());

        offsets[new("jobs", 0)] = 1;
        (await kafka.Admin.DeleteRecordsAsync(offsets)).EnsureSuccess();

        Assert.Equal(0, await LagAsync());

        async Task<long?> LagAsync() => (await kafka.Admin.ListShareGroupOffsetsAsync("workers")).EnsureSuccess().Single().Value!.Lag;
    }

    [Fact]
    public async Task A_new_group_gets_the_waiting_jobs_without_the_aborted_ones()
    {
        await using var kafka = await KafkaCluster.StartAsync();
        await kafka.CreateTopicAsync("jobs");
        await using (var producer = kafka.CreateProducer<string?, string>(new() { TransactionalId = "writer" }))
        {
            await producer.InitTransactionsAsync();
            foreach (string job in (string[])["aborted", "committed"])
            {
                producer.BeginTransaction();
                await producer.SendAsync(new("jobs", null, job));
                await (job == "aborted" ? producer.AbortTransactionAsync() : producer.CommitTransactionAsync());
            }
        }

        await using var worker = kafka.CreateShareConsumer<string?, string>("workers");
        worker.Subscribe(["jobs"]);

        Assert.Equal("committed", Assert.Single(await worker.PollAsync(Bound)).Value);
    }

    [Fact]
    public async Task Disposal_after_a_failure_accepts_nothing_and_counts_no_delivery_of_unseen_jobs()
    {
        await using var kafka = await KafkaCluster.StartAsync();
        await kafka.CreateTopicAsync("jobs");
        await using var producer = kafka.CreateProducer<string?, string>();
        await Task.WhenAll(Enumerable.Range(0, 4).Select(job => producer.SendAsync(new("jobs", null, $"job {job}"))));

        await Assert.ThrowsAsync<IOException>(async () =>
        {
            await using var failing = kafka.CreateShareConsumer<string?, string>("workers");
            failing.Subscribe(["jobs"]);
            using var bound = new CancellationTokenSource(Bound);
            await foreach (var delivery in failing.ReadAllAsync(bound.Token))
            {
                (delivery.Value == "job 1" ? throw new IOException("down") : delivery).Accept();
            }
        });

        await using var next = kafka.CreateShareConsumer<string?, string>("workers");
        next.Subscribe(["jobs"]);
        using var limit = new CancellationTokenSource(Bound);
        var rest = await next.ReadAllAsync(limit.Token).Take(3).ToListAsync(limit.Token);
        Assert.Equal([("job 1", 2), ("job 2", 1), ("job 3", 1)], rest.Select(static job => (job.Value, job.DeliveryCount)).Order());
    }

    private static async Task FillAsync(KafkaCluster kafka, int partitions)
    {
        await kafka.CreateTopicAsync("jobs", partitions);
        await using var producer = kafka.CreateProducer<string?, string>();
        await Task.WhenAll(Enumerable.Range(0, partitions).Select(partition => producer.SendAsync(new("jobs", partition, null, null, $"job {partition}"))));
    }
}
