using Barnabas.Client.Consuming;
using Barnabas.Client.Hosting.Consuming;
using Barnabas.Client.Producing;
using Barnabas.Testing;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Logging;

namespace Barnabas.Client.Hosting.Tests.Registration;

public sealed class StartAndStopLogTests
{
    [Theory]
    [InlineData(false, 8)]
    [InlineData(true, 12)]
    public async Task Application_of_the_guide_logs_few_lines(bool embedsBroker, int mostLines)
    {
        using LogLines log = new();
        using ILoggerFactory logging = LoggerFactory.Create(builder => builder.AddProvider(log));
        await using (var kafka = await KafkaCluster.StartAsync(embedsBroker ? new KafkaClusterOptions { Logging = logging } : new()))
        {
            await kafka.CreateTopicAsync("orders", 3);
            HostApplicationBuilder builder = Host.CreateEmptyApplicationBuilder(new());
            builder.Configuration["ConnectionStrings:kafka"] = kafka.BootstrapServers;
            builder.Logging.AddProvider(log).AddFilter("Microsoft", LogLevel.Warning);
            builder.Services.AddKafkaProducer<string, string>().AddKafkaProducer<string, string>("audit").AddKafkaAdmin();
            builder.Services.AddKafkaConsumerService<string, string>(
                new() { Topics = ["orders"] }, static options => options with { GroupId = "billing", AutoOffsetReset = AutoOffsetReset.Earliest })
                .HandleBatches<Handler>();
            using IHost host = builder.Build();
            await host.StartAsync();
            await host.Services.GetRequiredService<IKafkaProducer<string, string>>().SendAsync(new("orders", "alice", "a book"));
            await kafka.ConsumedAsync("billing", "orders", Cluster.Bound);
            await host.StopAsync();
        }

        Assert.Contains(log.Texts, static line => line.StartsWith("Consumer of Barnabas", StringComparison.Ordinal) && line.Contains("group.id = billing"));
        Assert.True(log.Texts.Sum(static text => text.Split('\n').Length) <= mostLines, $"{log}");
    }

    [Fact]
    public async Task Embedded_broker_does_not_warn_of_the_connections_that_are_open_at_its_end()
    {
        using LogLines log = new();
        using ILoggerFactory logging = LoggerFactory.Create(builder => builder.AddProvider(log).SetMinimumLevel(LogLevel.Warning));
        await using (var kafka = await KafkaCluster.StartAsync(new KafkaClusterOptions { Logging = logging }))
        {
            await kafka.CreateTopicAsync("orders", 1);
            await kafka.KillAsync();
        }

        Assert.DoesNotContain(log.Texts, static line => line.StartsWith("Closed connection", StringComparison.Ordinal));
    }

    private sealed class Handler : IBatchHandler<string, string>
    {
        public Task HandleAsync(ConsumerRecords<string, string> records, CancellationToken cancellation) => Task.CompletedTask;
    }
}
