using Barnabas.Client.Hosting.Tests.Consuming;
using Barnabas.Testing;
using Microsoft.Extensions.DependencyInjection;

namespace Barnabas.Client.Hosting.Tests.Registration;

public sealed class ApplicationClockTests(Cluster cluster)
{
    private readonly KafkaCluster _kafka = cluster.Kafka;
    private readonly string _group = cluster.NewName("group");

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task Only_a_clock_with_its_own_timers_gets_a_warning(bool hasOwnTimers)
    {
        await using var service = new Instance(_kafka, _group);
        await service.StartAsync<string>(
            Instance.Reading(await cluster.NewTopicAsync()),
            static all => all.Handle(static (_, _, _) => Task.CompletedTask),
            services => services.AddSingleton<TimeProvider>(hasOwnTimers ? new OwnTimers() : new OwnDates()));

        Assert.Equal(hasOwnTimers, service.Log.Any(static line => line.Contains("Time = TimeProvider.System")));
    }

    private sealed class OwnDates : TimeProvider
    {
        public override DateTimeOffset GetUtcNow() => DateTimeOffset.UnixEpoch;
    }

    private sealed class OwnTimers : TimeProvider
    {
        public override ITimer CreateTimer(TimerCallback callback, object? state, TimeSpan dueTime, TimeSpan period) =>
            System.CreateTimer(callback, state, dueTime, period);
    }
}
