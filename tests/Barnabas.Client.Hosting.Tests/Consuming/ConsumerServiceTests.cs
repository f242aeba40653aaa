using System.Collections.Concurrent;
using System.Threading.Channels;
using Barnabas.Client.Consuming;
using Barnabas.Client.Errors;
using Barnabas.Client.Hosting.Consuming;
using Microsoft.Extensions.Configuration;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;

namespace Barnabas.Client.Hosting.Tests.Consuming;

public sealed class ConsumerServiceTests(Cluster cluster)
{
    [Fact]
    public async Task Records_are_handled_in_order_and_committed_when_the_host_stops()
    {
        string topic = await cluster.NewTopicAsync();
        string group = cluster.NewName("group");
        var script = new Script();
        using IHost host = NewHost<string>(topic, group, script);
        await host.StartAsync().WaitAsync(Cluster.Bound);

        await SendAsync(topic, "a", "b", "c");
        string[] handled = [await script.NextAsync(), await script.NextAsync(), await script.NextAsync()];
        await host.StopAsync().WaitAsync(Cluster.Bound);

        Assert.Equal(["a", "b", "c"], handled);
        Assert.Equal(3, await CommittedAsync(topic, group));
        Assert.Empty((await cluster.Kafka.Admin.DescribeConsumerGroupsAsync([group])).EnsureSuccess()[group].Members);
    }

    [Fact]
    public async Task Stop_of_the_host_lets_the_batch_at_hand_be_finished_and_commits_it()
    {
        string topic = await cluster.NewTopicAsync();
        string group = cluster.NewName("group");
        var stopping = new TaskCompletionSource();
        var script = new Script { BeforeHandling = async (_, _) => await stopping.Task.WaitAsync(Cluster.Bound) };
        using IHost host = NewHost<string>(topic, group, script);
        await host.StartAsync().WaitAsync(Cluster.Bound);
        await SendAsync(topic, "a");
        await script.Begun.Task.WaitAsync(Cluster.Bound);

        host.Services.GetRequiredService<IHostApplicationLifetime>().ApplicationStopping.Register(() => stopping.SetResult());
        await host.StopAsync().WaitAsync(Cluster.Bound);

        Assert.Equal("a", await script.NextAsync());
        Assert.Equal(1, await CommittedAsync(topic, group));
    }

    [Fact]
    public async Task A_failed_batch_comes_again_when_the_handler_asks_for_it()
    {
        string topic = await cluster.NewTopicAsync();
        string group = cluster.NewName("group");
        var script = new Script { Answer = AfterFailure.Retry, BeforeHandling = static (value, attempt) => value == "b" && attempt < 3 ? throw new InvalidDataException("not yet") : Task.CompletedTask };
        using IHost host = NewHost<string>(topic, group, script);
        await host.StartAsync().WaitAsync(Cluster.Bound);

        await SendAsync(topic, "b");

        Assert.Equal("b", await script.NextAsync());
        await host.StopAsync().WaitAsync(Cluster.Bound);
        Assert.Equal([1, 2], script.Attempts);
        Assert.Equal(1, await CommittedAsync(topic, group));
    }

    [Fact]
    public async Task A_failed_batch_is_passed_over_when_the_handler_says_so()
    {
        string topic = await cluster.NewTopicAsync();
        string group = cluster.NewName("group");
        var script = new Script { Answer = AfterFailure.Skip, BeforeHandling = static (value, _) => value == "bad" ? throw new InvalidDataException("bad") : Task.CompletedTask };
        using IHost host = NewHost<string>(topic, group, script);
        await host.StartAsync().WaitAsync(Cluster.Bound);

        await SendAsync(topic, "bad");
        await script.Begun.Task.WaitAsync(Cluster.Bound);
        await SendAsync(topic, "good");

        Assert.Equal("good", await script.NextAsync());
        await host.StopAsync().WaitAsync(Cluster.Bound);
        Assert.Equal(2, await CommittedAsync(topic, group));
    }

    [Fact]
    public async Task A_failure_that_nobody_answers_for_stops_the_host_and_commits_none_of_its_records()
    {
        string topic = await cluster.NewTopicAsync();
        string group = cluster.NewName("group");
        var script = new Script { BeforeHandling = static (_, _) => throw new InvalidDataException("bad") };
        using IHost host = NewHost<string>(topic, group, script);
        await host.StartAsync().WaitAsync(Cluster.Bound);

        await SendAsync(topic, "bad");

        await Assert.ThrowsAsync<InvalidDataException>(() => host.WaitForShutdownAsync().WaitAsync(Cluster.Bound));
        Assert.Equal(0, await CommittedAsync(topic, group));
    }

    [Fact]
    public async Task A_record_that_cannot_be_read_is_passed_over_when_the_handler_says_so()
    {
        string topic = await cluster.NewTopicAsync();
        string group = cluster.NewName("group");
        var script = new Script { Answer = AfterFailure.Skip };
        using IHost host = NewHost<int>(topic, group, script);
        await host.StartAsync().WaitAsync(Cluster.Bound);

        await SendAsync(topic, "four", "not four bytes", "more");

        Assert.Equal([$"{0x666F7572}", $"{0x6D6F7265}"], [await script.NextAsync(), await script.NextAsync()]);
        await host.StopAsync().WaitAsync(Cluster.Bound);
        Assert.Equal(1, Assert.Single(script.Unreadable).Offset);
        Assert.Equal(3, await CommittedAsync(topic, group));
    }

    [Fact]
    public async Task A_record_that_cannot_be_read_stops_the_host_with_the_ways_out()
    {
        string topic = await cluster.NewTopicAsync();
        string group = cluster.NewName("group");
        using IHost host = NewHost<int>(topic, group, new());
        await host.StartAsync().WaitAsync(Cluster.Bound);

        await SendAsync(topic, "not four bytes");

        string message = (await Assert.ThrowsAsync<KafkaException>(() => host.WaitForShutdownAsync().WaitAsync(Cluster.Bound))).Message;
        Assert.Contains("return AfterFailure.Skip from Handler`1.OnUnreadableAsync", message);
        Assert.EndsWith($"--reset-offsets --group {group} --topic {topic}:0 --to-offset 1 --execute", message);
    }

    [Fact]
    public async Task A_service_may_subscribe_to_a_pattern_and_hear_of_its_partitions()
    {
        string prefix = cluster.NewName("pattern");
        string topic = $"{prefix}-one";
        await cluster.Kafka.CreateTopicAsync(topic);
        HostApplicationBuilder builder = cluster.NewHost(("Kafka:AutoOffsetReset", "Earliest"), ("Kafka:GroupId", cluster.NewName("group")), ("Kafka:EnableAutoOffsetStore", "false"));
        builder.Services.AddSingleton<Script>().AddSingleton<Partitions>();
        builder.Services.AddKafkaConsumerService<string, string>(
            new() { Pattern = new($"^{prefix}-"), RebalanceListener = static services => services.GetRequiredService<Partitions>() }, builder.Configuration.GetSection("Kafka"))
            .HandleBatches<Handler<string>>();
        using IHost host = builder.Build();
        await host.StartAsync().WaitAsync(Cluster.Bound);
        await SendAsync(topic, "a");

        Assert.Equal("a", await host.Services.GetRequiredService<Script>().NextAsync());
        await host.StopAsync().WaitAsync(Cluster.Bound);
        var partitions = host.Services.GetRequiredService<Partitions>();
        Assert.Equal([new TopicPartition(topic, 0)], partitions.Assigned);
        Assert.Equal([new TopicPartition(topic, 0)], partitions.Revoked);
    }

    [Fact]
    public async Task A_service_without_topics_keeps_the_host_from_starting()
    {
        HostApplicationBuilder builder = cluster.NewHost();
        builder.Services.AddKafkaConsumerService<string, string>(new(), static options => options with { GroupId = "any" })
            .HandleBatches<Handler<string>>();
        using IHost host = builder.Build();
        Assert.Contains("Pattern", (await Assert.ThrowsAsync<ClientConfigurationException>(() => host.StartAsync())).Message);
    }

    [Fact]
    public async Task Two_services_are_two_members_of_the_group()
    {
        string topic = await cluster.NewTopicAsync(partitions: 2);
        string group = cluster.NewName("group");
        var script = new Script();
        using IHost host = NewHost<string>(topic, group, script, services: 2);
        await host.StartAsync().WaitAsync(Cluster.Bound);

        using var bound = new CancellationTokenSource(Cluster.Bound);
        while ((await cluster.Kafka.Admin.DescribeConsumerGroupsAsync([group], cancellation: bound.Token))[group] is not { IsSuccess: true, Value.Members.Length: 2 })
        {
            bound.Token.ThrowIfCancellationRequested();
        }

        await host.StopAsync().WaitAsync(Cluster.Bound);
    }

    [Fact]
    public async Task A_service_without_a_group_keeps_the_host_from_starting()
    {
        using IHost host = NewHost<string>("any", "", new());
        Assert.Contains("group.id", (await Assert.ThrowsAsync<ClientConfigurationException>(() => host.StartAsync())).Message);
    }

    private IHost NewHost<TValue>(string topic, string group, Script script, int services = 1)
    {
        HostApplicationBuilder builder = cluster.NewHost(("Kafka:auto.offset.reset", "earliest"), ("Kafka:group.id", group));
        for (int i = 0; i < services; i++)
        {
            builder.Services.AddKafkaConsumerService<string, TValue>(new() { Topics = [topic], RetryPause = TimeSpan.FromMilliseconds(1) }, builder.Configuration.GetSection("Kafka"))
                .HandleBatches<Handler<TValue>>();
        }

        builder.Services.AddSingleton(script);
        return builder.Build();
    }

    private async Task SendAsync(string topic, params string[] values)
    {
        await using var producer = cluster.Kafka.CreateProducer<string, string>();
        await Task.WhenAll(values.Select(value => producer.SendAsync(new(topic, "k", value)))).WaitAsync(Cluster.Bound);
    }

    private async Task<long?> CommittedAsync(string topic, string group) =>
        (await cluster.Kafka.Admin.ListConsumerGroupOffsetsAsync(group).WaitAsync(Cluster.Bound)).TryGetValue(new(topic, 0), out var found) ? found.Value?.Offset : null;

    /// <summary>What a handler does, and has done.</summary>
    private sealed class Script
    {
        private readonly Channel<string> _handled = Channel.CreateUnbounded<string>();

        public Func<string, int, Task> BeforeHandling { get; init; } = static (_, _) => Task.CompletedTask;

        public AfterFailure Answer { get; init; } = AfterFailure.Stop;

        public TaskCompletionSource Begun { get; } = new(TaskCreationOptions.RunContinuationsAsynchronously);

        public ConcurrentQueue<int> Attempts { get; } = [];

        public ConcurrentQueue<RecordDeserializationException> Unreadable { get; } = [];

        public void Add(string value) => Assert.True(_handled.Writer.TryWrite(value));

        public Task<string> NextAsync() => _handled.Reader.ReadAsync().AsTask().WaitAsync(Cluster.Bound);
    }

    private sealed class Partitions : IConsumerRebalanceListener
    {
        public ConcurrentQueue<TopicPartition> Assigned { get; } = [];

        public ConcurrentQueue<TopicPartition> Revoked { get; } = [];

        public Task OnPartitionsAssignedAsync(IReadOnlyCollection<TopicPartition> partitions) => Keep(Assigned, partitions);

        public Task OnPartitionsRevokedAsync(IReadOnlyCollection<TopicPartition> partitions) => Keep(Revoked, partitions);

        private static Task Keep(ConcurrentQueue<TopicPartition> queue, IReadOnlyCollection<TopicPartition> partitions)
        {
            foreach (TopicPartition partition in partitions)
            {
                queue.Enqueue(partition);
            }

            return Task.CompletedTask;
        }
    }

    private sealed class Handler<TValue>(Script script) : IBatchHandler<string, TValue>
    {
        public async Task HandleAsync(ConsumerRecords<string, TValue> records, CancellationToken cancellation)
        {
            script.Begun.TrySetResult();
            foreach (var record in records)
            {
                await script.BeforeHandling($"{record.Value}", script.Attempts.Count + 1);
                script.Add($"{record.Value}");
            }
        }

        public ValueTask<AfterFailure> OnFailureAsync(ConsumerRecords<string, TValue> records, Exception failure, int attempt, CancellationToken cancellation)
        {
            script.Attempts.Enqueue(attempt);
            return new(script.Answer);
        }

        public ValueTask<AfterFailure> OnUnreadableAsync(RecordDeserializationException failure, int attempt, CancellationToken cancellation)
        {
            script.Unreadable.Enqueue(failure);
            return new(script.Answer);
        }
    }
}
