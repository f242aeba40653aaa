using Barnabas.Client.Consuming;
using Barnabas.Client.Hosting.Consuming;
using Barnabas.Testing;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;

namespace Barnabas.Client.Hosting.Tests.Consuming;

public sealed class ShutdownTests(Cluster cluster)
{
    private readonly KafkaCluster _kafka = cluster.Kafka;
    private readonly string _group = cluster.NewName("group");

    [Fact]
    public async Task A_service_stops_while_the_host_still_waits_for_another()
    {
        string topic = await cluster.NewTopicAsync();
        await _kafka.FillAsync(topic, 1);
        TaskCompletionSource handling = new(TaskCreationOptions.RunContinuationsAsynchronously);
        TaskCompletionSource released = new(TaskCreationOptions.RunContinuationsAsynchronously);
        await using var instance = new Instance(_kafka, _group);
        // The host stops the last service first.
        await instance.StartAsync<string>(
            Instance.Reading(topic),
            static all => all.Handle(static (_, _, _) => Task.CompletedTask),
            services => services
                .Configure<HostOptions>(static host => host.ShutdownTimeout = 2 * Cluster.Bound)
                .AddKafkaConsumerService<string, string>(
                    new ConsumerServiceOptions { Topics = [topic] },
                    options => options with { GroupId = $"{_group}-slow", AutoOffsetReset = AutoOffsetReset.Earliest })
                .Handle((_, _, cancellation) =>
                {
                    handling.SetResult();
                    return released.Task.WaitAsync(cancellation);
                }));
        await handling.Task.WaitAsync(Cluster.Bound);

        Task stop = instance.StopAsync();
        await instance.Host.Services.GetServices<IHostedService>().OfType<BackgroundService>().First().ExecuteTask!.WaitAsync(Cluster.Bound);
        released.SetResult();
        await stop;
        Assert.Equal(1, await _kafka.CommittedAsync($"{_group}-slow", topic));
    }

    [Fact]
    public async Task A_service_handles_records_until_the_applications_later_services_have_stopped()
    {
        string topic = await cluster.NewTopicAsync();
        await using var instance = new Instance(_kafka, _group);
        var requests = new LastRequest(async () =>
        {
            await _kafka.FillAsync(topic, 1);
            await _kafka.CommittedIsAsync(_group, topic, 1);
        });
        await instance.StartAsync<string>(
            Instance.Reading(topic),
            static all => all.Handle(static (_, _, _) => Task.CompletedTask),
            services => services.AddSingleton<IHostedService>(requests));

        await instance.StopAsync();
        Assert.Equal(1, await _kafka.CommittedAsync(_group, topic));
    }

    private sealed class LastRequest(Func<Task> finish) : IHostedService
    {
        private Task? _finished;

        public Task StartAsync(CancellationToken cancellationToken) => Task.CompletedTask;

        public Task StopAsync(CancellationToken cancellationToken) => _finished ??= finish();
    }
}
