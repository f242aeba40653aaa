using Barnabas.Client.Consuming;
using Barnabas.Client.Hosting.Consuming;
using Barnabas.Client.Producing;
using Microsoft.Extensions.Configuration;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;

namespace Barnabas.Client.Hosting.Tests.Consuming;

public sealed class ExactlyOnceServiceTests(Cluster cluster)
{
    [Fact]
    public async Task What_a_handler_sends_counts_only_if_it_succeeds()
    {
        string from = await cluster.NewTopicAsync(), to = await cluster.NewTopicAsync(), group = cluster.NewName("group");
        HostApplicationBuilder builder = cluster.NewHost(("Kafka:auto.offset.reset", "earliest"), ("Kafka:group.id", group));
        builder.Services.AddKafkaDefaults(builder.Configuration.GetSection("Kafka"));
        builder.Services.AddKafkaProducer<string, string>(options => options with { TransactionalId = cluster.NewName("copier") });
        var target = new Target(to);
        builder.Services.AddSingleton(target);
        builder.Services.AddKafkaConsumerService<string, string>(
            new() { Topics = [from], RetryPause = TimeSpan.FromMilliseconds(1), TransactionalProducer = static services => services.GetRequiredService<IKafkaProducer<string, string>>() },
            static options => options)
            .HandleBatches<Copier>();
        using IHost host = builder.Build();
        await host.StartAsync().WaitAsync(Cluster.Bound);

        await using var producer = cluster.Kafka.CreateProducer<string, string>();
        await producer.SendAsync(new(from, "k", "fails once"));
        await target.Handled.Task.WaitAsync(Cluster.Bound);
        await producer.SendAsync(new(from, "k", "more"));

        await using var consumer = cluster.Kafka.CreateConsumer<string, string>(new ConsumerOptions { IsolationLevel = IsolationLevel.ReadCommitted, AutoOffsetReset = AutoOffsetReset.Earliest });
        consumer.Assign([new(to, 0)]);
        List<string> copied = [];
        using var bound = new CancellationTokenSource(Cluster.Bound);
        while (copied.Count < 2)
        {
            copied.AddRange((await consumer.PollAsync(TimeSpan.FromSeconds(1), bound.Token)).Select(static record => record.Value));
        }

        await host.StopAsync().WaitAsync(Cluster.Bound);
        Assert.Equal(["fails once", "more"], copied);
        Assert.Equal(2, target.Attempts);
        Assert.Equal(2, (await cluster.Kafka.Admin.ListConsumerGroupOffsetsAsync(group)).EnsureSuccess()[new(from, 0)]!.Offset);
    }

    private sealed class Target(string topic)
    {
        public string Topic => topic;

        public int Attempts { get; set; }

        public TaskCompletionSource Handled { get; } = new(TaskCreationOptions.RunContinuationsAsynchronously);
    }

    private sealed class Copier(IKafkaProducer<string, string> producer, Target target) : IBatchHandler<string, string>
    {
        public async Task HandleAsync(ConsumerRecords<string, string> records, CancellationToken cancellation)
        {
            foreach (var record in records)
            {
                await producer.SendAsync(new(target.Topic, record.Key, record.Value), cancellation);
            }

            if (records[0].Value == "fails once")
            {
                if (++target.Attempts == 1)
                {
                    throw new InvalidDataException("The record is written already, but must not count.");
                }

                target.Handled.SetResult();
            }
        }

        public ValueTask<AfterFailure> OnFailureAsync(ConsumerRecords<string, string> records, Exception failure, int attempt, CancellationToken cancellation) => new(AfterFailure.Retry);
    }
}
