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
