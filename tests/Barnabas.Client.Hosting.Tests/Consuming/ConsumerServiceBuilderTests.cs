using Barnabas.Client.Consuming;
using Barnabas.Client.Errors;
using Barnabas.Client.Hosting.Consuming;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;

namespace Barnabas.Client.Hosting.Tests.Consuming;

public sealed class ConsumerServiceBuilderTests(Cluster cluster)
{
    [Fact]
    public async Task A_handler_of_batches_must_be_the_only_one()
    {
        const string Message = "Archive handles batches, so it must be the only handler";
        await AssertRefusedAsync(Message, static services => AddArchive(services).HandleBatches<Archive>());
        await AssertRefusedAsync(Message, static services => AddArchive(services).Handle(static (_, _, _) => Task.CompletedTask));
    }

    [Fact]
    public Task A_queue_service_refuses_a_handler_of_batches() => AssertRefusedAsync(
        "cannot use HandleBatches",
        static services => services
            .AddKafkaQueueService<string, string>(
                new QueueServiceOptions { Topics = ["any"] }, static options => options with { GroupId = "any" })
            .HandleBatches<Archive>());

    [Fact]
    public Task A_handler_of_batches_cannot_have_filters() => AssertRefusedAsync(
        "AddFilter needs handlers of single records", static services => AddArchive(services).AddFilter(static (_, _, next, _) => next()));

    [Fact]
    public async Task Filters_run_in_order_in_the_scope_of_the_handler_and_can_fail_a_record()
    {
        string topic = await cluster.NewTopicAsync(), group = cluster.NewName("group");
        await cluster.Kafka.FillAsync(topic, 3);
        List<string> seen = [];
        await using var service = new Instance(cluster.Kafka, group);
        await service.StartAsync<string>(
            Instance.Reading(topic) with { DeadLetters = true },
            all => all
                .AddFilter(async (record, services, next, _) =>
                {
                    List<string> steps = services.GetRequiredService<List<string>>();
                    seen.Add($"before {record.Value}");
                    await next();
                    seen.Add($"after {steps.Single()}");
                })
                .Handle(static (record, services, _) =>
                {
                    services.GetRequiredService<List<string>>().Add(record.Value);
                    return Task.CompletedTask;
                })
                .AddFilter(static (record, _, next, _) => record.Value == "1" ? throw new FormatException("invalid") : next()),
            static services => services.AddScoped(static _ => new List<string>()));

        await cluster.Kafka.CommittedIsAsync(group, topic, 3);
        Assert.Equal(["before 0", "after 0", "before 1", "before 2", "after 2"], seen);
        Assert.Equal("1", Assert.Single(await cluster.Kafka.ReadAsync<string>($"{topic}.{group}.dead-letter", 1)).Value);
    }

    private static ConsumerServiceBuilder<string, string> AddArchive(IServiceCollection services) => services
        .AddKafkaConsumerService<string, string>(Instance.Reading("any"), static options => options with { GroupId = "any" })
        .HandleBatches<Archive>();

    private async Task AssertRefusedAsync(string message, Action<IServiceCollection> add)
    {
        HostApplicationBuilder builder = cluster.NewHost();
        add(builder.Services.AddKafkaDefaults(builder.Configuration.GetSection("Kafka")));
        using IHost host = builder.Build();
        Assert.Contains(message, (await Assert.ThrowsAsync<ClientConfigurationException>(() => host.StartAsync())).Message);
    }

    private sealed class Archive : IBatchHandler<string, string>
    {
        public Task HandleAsync(ConsumerRecords<string, string> records, CancellationToken cancellation) => Task.CompletedTask;
    }
}
