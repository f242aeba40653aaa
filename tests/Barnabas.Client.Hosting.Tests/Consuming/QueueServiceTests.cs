using System.Collections.Concurrent;
using Barnabas.Client.Administration;
using Barnabas.Client.Administration.Clusters;
using Barnabas.Client.Administration.Configs;
using Barnabas.Client.Consuming;
using Barnabas.Client.Errors;
using Barnabas.Client.Hosting.Consuming;
using Barnabas.Client.Hosting.Tests.Telemetry;
using Barnabas.Client.Records;
using Barnabas.Client.Redriving;
using Barnabas.Client.Sharing;
using Barnabas.Protocol.Messages;
using Barnabas.Testing;
using Barnabas.Testing.Fakes;
using Microsoft.Extensions.Configuration;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Diagnostics.HealthChecks;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Logging;

namespace Barnabas.Client.Hosting.Tests.Consuming;

public sealed class QueueServiceTests(Cluster cluster) : IAsyncDisposable
{
    private readonly string _group = cluster.NewName("workers");
    private readonly ConcurrentQueue<(int Number, int Count)> _attempts = [];
    private readonly Instance _log = new(cluster.Kafka, "unused");
    private KafkaCluster _kafka = cluster.Kafka;
    private string _topic = "";
    private IHost? _host;

    private Task Ended => _host!.Services.GetServices<IHostedService>().OfType<BackgroundService>().Single().ExecuteTask!.WaitAsync(Cluster.Bound);

    [Fact]
    public async Task Returning_accepts_throwing_releases_and_a_failure_not_worth_retrying_rejects()
    {
        await FillAsync(3);

        await StartAsync(
            new() { DeadLetters = false, RetryIf = static failure => failure is IOException },
            static (record, _) => (record.Number(), record.DeliveryCount) switch
            {
                (1, < 3) => throw new IOException("down"),
                (2, _) => throw new FormatException("never"),
                _ => Task.CompletedTask,
            });

        await _kafka.QueueDrainedAsync(_group, _topic, Cluster.Bound);
        Assert.Equal([(0, 1), (1, 1), (1, 2), (1, 3), (2, 1)], _attempts.Order());
        await Poll.UntilAsync("the service is healthy", Cluster.Bound, async () => (await HealthAsync()).Status == HealthStatus.Healthy);
    }

    [Fact]
    public async Task Busy_handlers_leave_the_other_records_to_other_members()
    {
        await FillAsync(10);
        TaskCompletionSource proceed = new();
        await StartAsync(new() { Concurrency = 4 }, (_, _) => proceed.Task);
        await AttemptsAsync(4);

        await using (var other = _kafka.CreateShareConsumer<string, string>(_group))
        {
            other.Subscribe([_topic]);
            using var bound = new CancellationTokenSource(Cluster.Bound);
            var rest = await other.ReadAllAsync(bound.Token).Take(6).ToListAsync(bound.Token);
            Assert.All(rest, static delivery => Assert.Equal(1, delivery.DeliveryCount));
            rest.ForEach(static delivery => delivery.Accept());
        }

        proceed.SetResult();
        await _kafka.QueueDrainedAsync(_group, _topic, Cluster.Bound);
        Assert.Equal([(0, 1), (1, 1), (2, 1), (3, 1)], _attempts.Order());
    }

    [Fact]
    public async Task A_stop_lets_the_running_handler_finish_and_leaves_the_group()
    {
        await FillAsync(2);
        TaskCompletionSource proceed = new();
        await StartAsync(new(), (_, cancellation) => proceed.Task.WaitAsync(cancellation));
        await AttemptsAsync(1);

        Task stopped = _host!.StopAsync();
        await Poll.UntilAsync(
            "the host stops", Cluster.Bound, () => _host.Services.GetRequiredService<IHostApplicationLifetime>().ApplicationStopping.IsCancellationRequested);
        proceed.SetResult();
        await stopped.WaitAsync(Cluster.Bound);

        Assert.Equal(2 - _attempts.Count, (await _kafka.Admin.ListShareGroupOffsetsAsync(_group)).EnsureSuccess()[new(_topic, 0)]!.Lag);
        Assert.Empty((await _kafka.Admin.DescribeShareGroupsAsync([_group]))[_group].EnsureSuccess().Members);
    }

    [Theory]
    [InlineData("throws")]
    [InlineData("hangs")]
    [InlineData("returns when cancelled")]
    public async Task A_stop_releases_a_record_that_waits_for_its_retry_or_whose_handler_outlasts_the_timeout(string handler)
    {
        await FillAsync(1);
        await StartAsync(
            new() { RetryPause = TimeSpan.FromHours(1), RetryPauseMax = TimeSpan.FromHours(1) },
            (_, cancellation) =>
            {
                TaskCompletionSource done = new();
                (handler == "hangs" ? CancellationToken.None : cancellation).Register(done.SetResult);
                return handler == "throws" ? throw new IOException("down") : done.Task;
            });
        await AttemptsAsync(1);

        await _host!.StopAsync(new CancellationToken(canceled: handler != "throws")).WaitAsync(Cluster.Bound);
        await Ended;

        await using var next = _kafka.CreateShareConsumer<string, string>(_group);
        next.Subscribe([_topic]);
        Assert.Equal(2, Assert.Single(await next.PollAsync(TimeSpan.FromSeconds(25))).DeliveryCount);
    }

    [Fact]
    public async Task A_lock_renews_itself_until_the_handler_times_out()
    {
        await using KafkaCluster kafka = _kafka = await KafkaCluster.StartAsync(
            ("group.share.record.lock.duration.ms", "600000"),
            ("group.share.max.record.lock.duration.ms", "600000"),
            ("group.share.session.timeout.ms", "36000000"),
            ("group.share.max.session.timeout.ms", "36000000"),
            ("connections.max.idle.ms", "36000000"));
        int renewals = 0;
        int confirmed = 0;
        kafka.Replies.On<ShareAcknowledgeRequest>(request =>
            FakeReply.Change<ShareAcknowledgeResponse>(_ =>
            {
                // A session's next request, here a probe, shows that the consumer has the previous response.
                Volatile.Write(ref confirmed, renewals);
                Interlocked.Add(ref renewals, request.IsRenewAck ? 1 : 0);
            }));
        await FillAsync(1);
        await StartAsync(
            new() { HandlerTimeout = TimeSpan.FromMinutes(15) },
            static (record, cancellation) => record.DeliveryCount == 1 ? new TaskCompletionSource().Task.WaitAsync(cancellation) : Task.CompletedTask,
            options => options with { Time = kafka.Time, RequestTimeoutMs = int.MaxValue / 2, ConnectionsMaxIdleMs = -1 });
        await AttemptsAsync(1);

        for (int expected = 1; expected <= 2; expected++)
        {
            kafka.Time.Advance(TimeSpan.FromMinutes(6));
            await Poll.UntilAsync("the lock is renewed", Cluster.Bound, () => Volatile.Read(ref renewals) == expected);
            await Poll.UntilAsync("the consumer knows of the first renewal", Cluster.Bound, () => Volatile.Read(ref confirmed) > 0);
        }

        Assert.Single(_attempts);

        // The response to the last renewal may be on its way, so stay within the lock of the first, which ends at 16 minutes.
        kafka.Time.Advance(TimeSpan.FromMinutes(3.5));
        await kafka.QueueDrainedAsync(_group, _topic, Cluster.Bound);
        Assert.Equal([(0, 1), (0, 2)], _attempts);
        await _host!.StopAsync();
    }

    [Fact]
    public async Task Dead_letters_have_the_headers_of_a_hosted_consumer_and_can_be_put_back()
    {
        await FillAsync(2);
        TaskCompletionSource repaired = new();
        await StartAsync(
            new() { DeadLetters = true, DeadLetterAfter = 2 },
            (record, _) => record.Offset == 1 && !repaired.Task.IsCompleted ? throw new IOException("down") : Task.CompletedTask);
        await _kafka.QueueDrainedAsync(_group, _topic, Cluster.Bound);

        string letters = $"{_topic}.{_group}.dead-letter";
        var letter = Assert.Single(await _kafka.ReadAsync<string>(letters, 1));
        string[] headers = ["barnabas-original-offset", "barnabas-attempts", "barnabas-exception-message", "barnabas-group"];
        Assert.Equal(["1", "2", "down", _group], headers.Select(name => letter.Headers.GetText(name)));

        repaired.SetResult();
        Redrive redrive = new(_kafka.Admin, new AdminOptions { BootstrapServers = _kafka.BootstrapServers }, letters);
        RedrivePlan plan = await redrive.PlanAsync(CancellationToken.None);
        await redrive.RunAsync(plan.Ends, plan.DefaultTarget!, CancellationToken.None);
        await _kafka.QueueDrainedAsync(_group, plan.DefaultTarget!, Cluster.Bound);
        Assert.Equal([(0, 1), (1, 1), (1, 2), (1, 1)], _attempts);
    }

    [Fact]
    public async Task A_handler_class_and_all_options_can_come_from_the_configuration_and_an_unreadable_record_becomes_a_dead_letter()
    {
        await FillAsync(1);
        await using (var producer = _kafka.CreateProducer<string, int>())
        {
            await producer.SendAsync(new(_topic, "key", 42));
        }

        HostApplicationBuilder builder = cluster.NewHost(
            ("Jobs:Topics:0", _topic),
            ("Jobs:DeadLetters", "true"),
            ("Jobs:DeadLetterAfter", "1"),
            ("Jobs:Consumer:GroupId", _group));
        IConfigurationSection jobs = builder.Configuration.GetSection("Jobs");
        builder.Services.AddSingleton(_attempts).AddKafkaDefaults(builder.Configuration.GetSection("Kafka"))
            .AddKafkaQueueService<string, int>(jobs.Get<QueueServiceOptions>()!, jobs.GetSection("Consumer"))
            .Handle<NumberHandler>();
        await (_host = builder.Build()).StartAsync();

        await _kafka.QueueDrainedAsync(_group, _topic, Cluster.Bound);
        Assert.Equal([(42, 1)], _attempts);
        Assert.Equal("deserialization", Assert.Single(await _kafka.ReadAsync<string>($"{_topic}.{_group}.dead-letter", 1)).Headers.GetText("barnabas-reason"));
    }

    [Fact]
    public async Task Missing_rights_degrade_the_service_until_they_are_granted()
    {
        await using KafkaCluster kafka = _kafka = await KafkaCluster.StartAsync();
        kafka.Replies.On<ShareFetchRequest>(static _ => new ShareFetchResponse { ErrorCode = Protocol.Errors.ErrorCode.GroupAuthorizationFailed });
        await FillAsync(1);
        await StartAsync(new(), static (_, _) => Task.CompletedTask, static options => options with { RetryBackoffMaxMs = 100 });

        await Poll.UntilAsync(
            "the service is degraded",
            Cluster.Bound,
            async () => await HealthAsync() is { Status: HealthStatus.Degraded, Description: { } text } && text.Contains("cannot read: Not authorized"));
        kafka.Replies.Reset(Protocol.Apis.ApiKey.ShareFetch);

        await kafka.QueueDrainedAsync(_group, _topic, Cluster.Bound);
        await Poll.UntilAsync("the service is healthy", Cluster.Bound, async () => (await HealthAsync()).Status == HealthStatus.Healthy);
        await _host!.StopAsync();
    }

    [Fact]
    public async Task Under_a_limit_a_dead_letter_that_its_topic_refuses_keeps_its_record_locked_until_it_is_written()
    {
        await FillAsync(1);
        await _kafka.ConfigureGroupAsync(_group, ("share.delivery.count.limit", "2"));
        string letters = $"{_topic}.{_group}.dead-letter";
        await _kafka.CreateTopicAsync(letters, 1, ("max.message.bytes", "100"));
        await StartAsync(new() { Concurrency = 2, DeadLetters = true, DeadLetterAfter = 1 }, static (_, _) => throw new IOException("down"));
        await Poll.UntilAsync(
            "the service is degraded",
            Cluster.Bound,
            async () => await HealthAsync() is { Status: HealthStatus.Degraded, Description: { } text } && text.Contains($"cannot write to {letters}"));

        (await _kafka.Admin.IncrementalAlterConfigsAsync(new Dictionary<ConfigResource, IReadOnlyCollection<ConfigAlteration>>
        {
            [ConfigResource.Topic(letters)] = [ConfigAlteration.Set("max.message.bytes", "100000")],
        })).EnsureSuccess();

        await _kafka.QueueDrainedAsync(_group, _topic, Cluster.Bound);
        Assert.Single(await _kafka.ReadAsync<string>(letters, 1));
        Assert.Equal([(0, 1)], _attempts);
    }

    [Theory]
    [InlineData("throws")]
    [InlineData("returns")]
    [InlineData("blocks")]
    public async Task A_record_whose_handler_times_out_becomes_a_dead_letter_whatever_the_handler_does_next(string reaction)
    {
        await FillAsync(1);
        using ManualResetEventSlim ended = new();
        await StartAsync(
            new() { HandlerTimeout = TimeSpan.FromMilliseconds(50), DeadLetters = true, DeadLetterAfter = 1 },
            async (_, cancellation) =>
            {
                ended.Wait(reaction == "blocks" ? 2 * Cluster.Bound : TimeSpan.Zero, CancellationToken.None);
                await new TaskCompletionSource().Task.WaitAsync(cancellation)
                    .ConfigureAwait(reaction == "returns" ? ConfigureAwaitOptions.SuppressThrowing : ConfigureAwaitOptions.None);
            });

        await _kafka.QueueDrainedAsync(_group, _topic, Cluster.Bound);
        ended.Set();

        var letter = Assert.Single(await _kafka.ReadAsync<string>($"{_topic}.{_group}.dead-letter", 1));
        Assert.Contains("HandlerTimeout", letter.Headers.GetText("barnabas-exception-message"));
    }

    [Fact]
    public async Task A_handler_that_ignores_its_timeout_degrades_the_service_until_it_returns()
    {
        await FillAsync(1);
        TaskCompletionSource proceed = new();
        await StartAsync(new() { HandlerTimeout = TimeSpan.FromMilliseconds(50), RetryIf = static _ => false }, (_, _) => proceed.Task);

        await Poll.UntilAsync(
            "the service is degraded",
            Cluster.Bound,
            async () => await HealthAsync() is { Status: HealthStatus.Degraded, Description: { } text } && text.Contains($"{_topic}-0 at offset 0"));
        proceed.SetResult();

        await Poll.UntilAsync("the service is healthy", Cluster.Bound, async () => (await HealthAsync()).Status == HealthStatus.Healthy);
    }

    [Fact]
    public async Task The_failure_of_an_unreadable_record_does_not_advise_seeking()
    {
        await FillAsync(1);
        TaskCompletionSource<Exception> failed = new();
        HostApplicationBuilder builder = cluster.NewHost();
        builder.Services.AddSingleton(_attempts).AddKafkaQueueService<string, int>(
            new() { Topics = [_topic], RetryIf = failure => !failed.TrySetResult(failure) },
            options => options with { BootstrapServers = _kafka.BootstrapServers, GroupId = _group })
            .Handle<NumberHandler>();
        await (_host = builder.Build()).StartAsync();

        var unreadable = Assert.IsType<RecordDeserializationException>(await failed.Task.WaitAsync(Cluster.Bound));
        Assert.EndsWith("Check the service's deserializers, and the producer of the record.", unreadable.Message);
    }

    [Fact]
    public async Task A_group_that_gives_up_before_DeadLetterAfter_still_gets_its_dead_letter()
    {
        await FillAsync(1);
        await _kafka.ConfigureGroupAsync(_group, ("share.delivery.count.limit", "2"));

        await StartAsync(new() { DeadLetterAfter = 4 }, static (_, _) => throw new IOException("down"));

        await _kafka.QueueDrainedAsync(_group, _topic, Cluster.Bound);
        Assert.Equal("2", Assert.Single(await _kafka.ReadAsync<string>($"{_topic}.{_group}.dead-letter", 1)).Headers.GetText("barnabas-attempts"));
    }

    [Theory]
    [InlineData(null, 4)]
    [InlineData("8", 7)]
    public async Task By_default_a_job_that_keeps_failing_becomes_a_dead_letter_before_its_last_delivery(string? limit, int attempts)
    {
        await FillAsync(1);
        if (limit is not null)
        {
            await _kafka.ConfigureGroupAsync(_group, ("share.delivery.count.limit", limit));
        }

        await StartAsync(new(), static (_, _) => throw new IOException("down"));

        await _kafka.QueueDrainedAsync(_group, _topic, Cluster.Bound);
        Assert.Equal(attempts, _attempts.Count);
        Assert.Equal("0", Assert.Single(await _kafka.ReadAsync<string>($"{_topic}.{_group}.dead-letter", 1)).Value);
    }

    [Fact]
    public async Task By_default_a_group_that_names_a_dead_letter_topic_keeps_using_it()
    {
        await using KafkaCluster kafka = await StartQuickClusterAsync();
        (await kafka.Admin.UpdateFeaturesAsync(new Dictionary<string, FeatureUpdate> { ["share.version"] = new(2) })).EnsureSuccess();
        await kafka.CreateTopicAsync("dlq.jobs", 1, ("errors.deadletterqueue.group.enable", "true"));
        await kafka.ConfigureGroupAsync(_group, ("errors.deadletterqueue.topic.name", "dlq.jobs"));
        await FillAsync(1);

        await StartAsync(new(), static (_, _) => throw new IOException("down"));

        Assert.Single(await kafka.ReadAsync<string>("dlq.jobs", 1));
        Assert.Equal(5, _attempts.Count);
        Assert.DoesNotContain(await kafka.Admin.ListTopicsAsync(), static topic => topic.Name.EndsWith("dead-letter", StringComparison.Ordinal));
        await _host!.StopAsync();
    }

    [Fact]
    public async Task Only_the_services_own_keys_for_ordinary_consumers_are_reported_as_without_effect()
    {
        await using var log = new Instance(_kafka, _group);
        HostApplicationBuilder builder = cluster.NewHost(("Kafka:AutoOffsetReset", "earliest"), ("Jobs:GroupId", _group), ("Jobs:EnableAutoCommit", "false"));
        builder.Logging.AddProvider(log);
        builder.Services.AddKafkaDefaults(builder.Configuration.GetSection("Kafka"))
            .AddKafkaQueueService<string, string>(new() { Topics = [await cluster.NewTopicAsync()] }, builder.Configuration.GetSection("Jobs"))
            .Handle(static (_, _, _) => Task.CompletedTask);

        await (_host = builder.Build()).StartAsync();

        Assert.Single(log.Log, static line => line.Contains("enable.auto.commit"));
        Assert.DoesNotContain(log.Log, static line => line.Contains("auto.offset.reset"));
    }

    [Theory]
    [InlineData("Topics")]
    [InlineData("Concurrency")]
    [InlineData("DeadLetterAfter")]
    [InlineData("HandlerTimeout")]
    [InlineData("RetryPause")]
    [InlineData("group.id")]
    [InlineData("AddKafkaQueueService")]
    public async Task Options_that_cannot_work_keep_the_host_from_starting(string named)
    {
        QueueServiceOptions service = new()
        {
            Topics = named == "Topics" ? [] : ["jobs"],
            Concurrency = named == "Concurrency" ? 0 : 1,
            DeadLetterAfter = named == "DeadLetterAfter" ? 0 : 1,
            HandlerTimeout = TimeSpan.FromSeconds(named == "HandlerTimeout" ? 0 : 1),
            RetryPause = TimeSpan.FromSeconds(named == "RetryPause" ? -1 : 0),
        };
        HostApplicationBuilder builder = cluster.NewHost();
        builder.Services.AddKafkaQueueService<string, string>(service, options => options with { GroupId = named == "group.id" ? null : _group });
        using IHost host = builder.Build();

        Assert.Contains(named, (await Assert.ThrowsAsync<ClientConfigurationException>(() => host.StartAsync())).Message);
    }

    [Fact]
    public async Task The_redrive_topic_takes_no_instance_away_from_the_jobs()
    {
        await using KafkaCluster kafka = await StartQuickClusterAsync();
        await FillAsync(2);
        TaskCompletionSource proceed = new();
        await StartAsync(new() { DeadLetters = true }, (_, _) => proceed.Task);
        await AttemptsAsync(1);
        using IHost first = _host!;
        await StartAsync(new() { DeadLetters = true }, (_, _) => proceed.Task);

        await Poll.UntilAsync("both instances have the partition", Cluster.Bound, async () =>
            (await kafka.Admin.DescribeShareGroupsAsync([_group]))[_group].EnsureSuccess().Members
            .Count(member => member.Assignment.Contains(new TopicPartition(_topic, 0))) == 2);
        await AttemptsAsync(2);
        proceed.SetResult();
        await first.StopAsync();
        await kafka.FillAsync($"{_topic}.{_group}.redrive", 1);
        await kafka.QueueDrainedAsync(_group, $"{_topic}.{_group}.redrive", Cluster.Bound);
        await _host!.StopAsync();
        Assert.Equal(0, await MembersAsync());
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public async Task A_job_whose_deliveries_have_ended_in_crashes_is_moved_without_running_again(bool isLimitKnown)
    {
        await using KafkaCluster kafka = await StartQuickClusterAsync();
        await FillAsync(1);
        await _kafka.ConfigureGroupAsync(_group, ("share.delivery.count.limit", "2"));
        await using (var crashing = _kafka.CreateShareConsumer<string, string>(_group))
        {
            crashing.Subscribe([_topic]);
            Assert.Single(await crashing.PollAsync(Cluster.Bound));
        }

        if (!isLimitKnown)
        {
            kafka.Replies.On<DescribeClusterRequest>(static _ => new DescribeClusterResponse());
            kafka.Replies.On<DescribeConfigsRequest>(static _ => FakeReply.Change<DescribeConfigsResponse>(static response => response.Results
                .ForEach(static result => result.Configs.RemoveAll(static config => config.Name == "share.delivery.count.limit"))));
        }

        await StartAsync(new() { DeadLetters = true, DeadLetterAfter = 1 }, static (_, _) => Task.CompletedTask);
        await _kafka.QueueDrainedAsync(_group, _topic, Cluster.Bound);

        Assert.Empty(_attempts);
        var letter = Assert.Single(await _kafka.ReadAsync<string>($"{_topic}.{_group}.dead-letter", 1));
        Assert.Contains("has crashed", letter.Headers.GetText("barnabas-exception-message"));
        await _host!.StopAsync();
    }

    [Fact]
    public async Task The_failure_of_a_last_delivery_is_reported_as_a_skip()
    {
        await FillAsync(1);
        await _kafka.ConfigureGroupAsync(_group, ("share.delivery.count.limit", "3"));
        await StartAsync(new() { DeadLetters = false }, static (_, _) => throw new IOException("down"));
        await _kafka.QueueDrainedAsync(_group, _topic, Cluster.Bound);

        Assert.Equal(2, _log.Log.Count(static line => line.Contains("It is released")));
        Assert.Single(_log.Log, static line => line.Contains("Skipped 1 records, because their last delivery"));
    }

    [Fact]
    public async Task The_age_of_the_oldest_job_is_published_until_it_is_done()
    {
        await FillAsync(1);
        TaskCompletionSource proceed = new();
        await StartAsync(new(), (_, _) => proceed.Task);
        await AttemptsAsync(1);

        double before = Counts.AgeOf(_group);
        proceed.SetResult();
        await _kafka.QueueDrainedAsync(_group, _topic, Cluster.Bound);

        Assert.Equal((1, 0), (Math.Sign(before), Math.Sign(Counts.AgeOf(_group))));
    }

    [Fact]
    public async Task A_corrupt_batch_is_reported_as_a_skip()
    {
        await using KafkaCluster kafka = await StartQuickClusterAsync();
        using var batch = new Protocol.Records.RecordBatchBuilder();
        batch.Append(1, null, new byte[5]);
        byte[] damaged = batch.ToArray();
        damaged[^2] ^= 1;
        kafka.Replies.On<ShareFetchRequest>(_ => FakeReply.Change<ShareFetchResponse>(response => response.Responses
            .ForEach(topic => topic.Partitions.ForEach(data => data.Records = new Protocol.Records.RecordData(damaged)))));
        await FillAsync(1);
        await StartAsync(new(), static (_, _) => Task.CompletedTask);
        await kafka.QueueDrainedAsync(_group, _topic, Cluster.Bound);
        await _host!.StopAsync();

        Assert.Single(_log.Log, line => line.Contains($"because their batch is corrupt: {_topic}-0@0"));
    }

    [Fact]
    public async Task A_service_without_a_working_handler_leaves_its_group_until_it_has_one()
    {
        await using KafkaCluster kafka = await StartQuickClusterAsync();
        await FillAsync(2);
        TaskCompletionSource proceed = new();
        await StartAsync(
            new() { HandlerTimeout = TimeSpan.FromMilliseconds(50), RetryIf = static _ => false },
            (_, _) => proceed.Task,
            static options => options with { MaxPollIntervalMs = 200 });
        await AttemptsAsync(1);

        await Poll.UntilAsync("the member has left", Cluster.Bound, async () => await MembersAsync() == 0);
        proceed.SetResult();
        await kafka.QueueDrainedAsync(_group, _topic, Cluster.Bound);
        await _host!.StopAsync();
    }

    [Theory]
    [InlineData("rejects", "upgrade --feature share.version=2")]
    [InlineData("retries", "its handlers keep failing")]
    [InlineData("hangs", "s for the handler of")]
    [InlineData("blocks", "raise SlowHandlerThreshold")]
    public async Task A_service_that_finishes_no_job_is_degraded_and_names_the_cause(string handler, string cause)
    {
        TaskCompletionSource proceed = new();
        await using KafkaCluster kafka = await StartQuickClusterAsync();
        await FillAsync(handler == "blocks" ? 2 : 1);
        await kafka.ConfigureGroupAsync(_group, ("errors.deadletterqueue.topic.name", "dlq.jobs"));
        await StartAsync(
            new QueueServiceOptions
            {
                RetryIf = _ => handler == "retries",
                SlowHandlerThreshold = handler == "hangs" ? TimeSpan.FromSeconds(1) : null,
                RetryPause = TimeSpan.FromHours(1),
                RetryPauseMax = TimeSpan.FromHours(1),
                HandlerTimeout = handler == "blocks" ? TimeSpan.FromDays(1) : Timeout.InfiniteTimeSpan,
            },
            (_, _) => handler is "hangs" or "blocks" ? proceed.Task : throw new IOException("down"),
            options => options with { Time = kafka.Time });
        await AttemptsAsync(1);

        await Poll.UntilAsync("the service is degraded", Cluster.Bound, async () =>
        {
            kafka.Time.Advance(TimeSpan.FromMilliseconds(300));
            return await HealthAsync() is { Status: HealthStatus.Degraded, Description: { } text } && text.Contains(cause);
        });
        proceed.SetResult();
        await _host!.StopAsync();
    }

    public async ValueTask DisposeAsync()
    {
        if (_host is not null)
        {
            await _host.StopAsync().WaitAsync(Cluster.Bound);
            _host.Dispose();
        }

        await _log.DisposeAsync();
    }

    private async Task<KafkaCluster> StartQuickClusterAsync() => _kafka = await KafkaCluster.StartAsync(
        ("group.share.heartbeat.interval.ms", "200"), ("group.share.min.heartbeat.interval.ms", "200"));

    private async Task<int> MembersAsync() =>
        (await _kafka.Admin.DescribeShareGroupsAsync([_group]))[_group].EnsureSuccess().Members.Length;

    private async Task FillAsync(int records)
    {
        await _kafka.CreateTopicAsync(_topic = cluster.NewName("jobs"));
        await _kafka.FillAsync(_topic, records);
    }

    private async Task StartAsync(
        QueueServiceOptions service,
        Func<ConsumerRecord<string, string>, CancellationToken, Task> handle,
        Func<ShareConsumerOptions, ShareConsumerOptions>? configure = null)
    {
        if (OtherBrokers.Address is null || _kafka != cluster.Kafka)
        {
            await _kafka.ConfigureGroupAsync(_group, ("share.release.backoff.mode", "off"));
        }

        HostApplicationBuilder builder = cluster.NewHost();
        builder.Logging.AddProvider(_log);
        builder.Services.AddHealthChecks().AddKafkaConsumers();
        service = service with { StallTime = Instance.StallTime };
        configure ??= static options => options;
        builder.Services
            .AddKafkaQueueService<string, string>(
                service with { Topics = [_topic], RetryPause = service.RetryPause > TimeSpan.FromMinutes(1) ? service.RetryPause : TimeSpan.Zero },
                options => configure(options with { BootstrapServers = _kafka.BootstrapServers, GroupId = _group, FetchMaxWaitMs = 100 }))
            .Handle((record, _, cancellation) =>
            {
                _attempts.Enqueue((record.Number(), record.DeliveryCount));
                return handle(record, cancellation);
            });
        await (_host = builder.Build()).StartAsync();
    }

    private Task AttemptsAsync(int count) => Poll.UntilAsync($"{count} records are handled", Cluster.Bound, () => _attempts.Count >= count);

    private async Task<HealthReportEntry> HealthAsync() =>
        (await _host!.Services.GetRequiredService<HealthCheckService>().CheckHealthAsync()).Entries["kafka-consumers"];

    private sealed class NumberHandler(ConcurrentQueue<(int Number, int Count)> attempts) : ISingleRecordHandler<string, int>
    {
        public Task HandleAsync(ConsumerRecord<string, int> record, CancellationToken cancellation)
        {
            attempts.Enqueue((record.Value, record.DeliveryCount));
            return Task.CompletedTask;
        }
    }
}
