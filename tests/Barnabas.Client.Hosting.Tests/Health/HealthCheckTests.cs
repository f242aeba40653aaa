using Barnabas.Client.Consuming;
using Barnabas.Client.Hosting.Consuming;
using Barnabas.Testing;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Diagnostics.HealthChecks;
using Microsoft.Extensions.Hosting;

namespace Barnabas.Client.Hosting.Tests.Health;

public sealed class HealthCheckTests(Cluster cluster)
{
    [Fact]
    public async Task Cluster_that_answers_is_healthy_and_one_that_does_not_is_not()
    {
        await using var kafka = await KafkaCluster.StartAsync();
        var builder = cluster.NewHost();
        builder.Services.AddKafkaAdmin(options => options with { BootstrapServers = kafka.BootstrapServers });
        builder.Services.AddHealthChecks().AddKafka(timeout: Cluster.Bound).AddKafka("soon", failureStatus: HealthStatus.Degraded, timeout: TimeSpan.FromMilliseconds(200));
        using IHost host = builder.Build();
        var checks = host.Services.GetRequiredService<HealthCheckService>();

        var report = (await checks.CheckHealthAsync(static check => check.Name == "kafka")).Entries["kafka"];
        Assert.Equal(HealthStatus.Healthy, report.Status);
        Assert.Contains("1 brokers", report.Description);

        await kafka.StopAsync();
        report = (await checks.CheckHealthAsync(static check => check.Name == "soon")).Entries["soon"];
        Assert.Equal(HealthStatus.Degraded, report.Status);
    }

    [Fact]
    public async Task Cluster_is_asked_by_a_client_made_of_the_defaults_where_none_was_added()
    {
        var builder = cluster.NewHost();
        builder.Services.AddKafkaDefaults(builder.Configuration.GetSection("Kafka")).AddHealthChecks().AddKafka(timeout: Cluster.Bound);
        using IHost host = builder.Build();
        Assert.Equal(HealthStatus.Healthy, (await host.Services.GetRequiredService<HealthCheckService>().CheckHealthAsync()).Status);
    }

    [Fact]
    public async Task Consumers_are_healthy_degraded_while_they_try_again_and_unhealthy_when_they_have_ended()
    {
        string topic = await cluster.NewTopicAsync();
        var script = new Script();
        var builder = cluster.NewHost();
        builder.Services.AddKafkaDefaults(builder.Configuration.GetSection("Kafka"));
        builder.Services.AddSingleton(script);
        builder.Services.Configure<HostOptions>(static options => options.BackgroundServiceExceptionBehavior = BackgroundServiceExceptionBehavior.Ignore);
        builder.Services.AddKafkaConsumerService<string, string>(
            Consuming.Instance.Reading(topic),
            options => options with { GroupId = topic, AutoOffsetReset = AutoOffsetReset.Earliest })
            .HandleBatches<Handler>();
        builder.Services.AddHealthChecks().AddKafkaConsumers();
        using IHost host = builder.Build();
        var checks = host.Services.GetRequiredService<HealthCheckService>();
        async Task<HealthReportEntry> CheckAsync() => (await checks.CheckHealthAsync()).Entries["kafka-consumers"];

        Assert.Equal(HealthStatus.Unhealthy, (await CheckAsync()).Status);
        await host.StartAsync().WaitAsync(Cluster.Bound);
        await cluster.Kafka.UntilAsync(async _ => (await CheckAsync()).Status == HealthStatus.Healthy, "the consumer runs");

        await using var producer = cluster.Kafka.CreateProducer<string, string>();
        await producer.SendAsync(new(topic, "key", "value"));
        await cluster.Kafka.UntilAsync(async _ => await CheckAsync() is { Status: HealthStatus.Degraded, Exception: InvalidDataException }, "the consumer fails");

        script.Answer = AfterFailure.Skip;
        await cluster.Kafka.UntilAsync(async _ => (await CheckAsync()).Status == HealthStatus.Healthy, "the consumer goes on");
        script.Answer = AfterFailure.Stop;
        await producer.SendAsync(new(topic, "key", "value"));
        await cluster.Kafka.UntilAsync(async _ => (await CheckAsync()).Status == HealthStatus.Unhealthy, "the consumer has ended");
        await host.StopAsync().WaitAsync(Cluster.Bound);
    }

    private sealed class Script
    {
        public volatile AfterFailure Answer = AfterFailure.Retry;
    }

    private sealed class Handler(Script script) : IBatchHandler<string, string>
    {
        public Task HandleAsync(ConsumerRecords<string, string> records, CancellationToken cancellation) => throw new InvalidDataException("the test says so");

        public ValueTask<AfterFailure> OnFailureAsync(ConsumerRecords<string, string> records, Exception failure, int attempt, CancellationToken cancellation) => new(script.Answer);
    }
}
