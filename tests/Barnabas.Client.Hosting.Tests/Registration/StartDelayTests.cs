using Barnabas.Client.Administration;
using Barnabas.Client.Hosting.Registration;
using Barnabas.Testing.Time;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;

namespace Barnabas.Client.Hosting.Tests.Registration;

public sealed class StartDelayTests(Cluster cluster)
{
    [Fact]
    public async Task Waits_leave_a_host_half_of_its_startup_timeout()
    {
        var services = new ServiceCollection().Configure<HostOptions>(static host => host.StartupTimeout = TimeSpan.FromSeconds(4));
        StartDelay.Register(services);
        await using ServiceProvider provider = services.BuildServiceProvider();
        await using AdminClient admin = cluster.Kafka.CreateAdmin();
        var time = new ManualTime();
        var delay = new StartDelay(time) { StartupTimeout = provider.GetRequiredService<StartDelay>().StartupTimeout };

        Task wait = delay.WaitAsync(new TaskCompletionSource().Task, admin.Cluster, CancellationToken.None);
        Assert.False(wait.IsCompleted);

        time.Advance(TimeSpan.FromSeconds(2));
        await wait.WaitAsync(Cluster.Bound);
    }

    [Fact]
    public async Task Work_that_hangs_costs_a_host_the_full_time_only_once()
    {
        await using AdminClient admin = cluster.Kafka.CreateAdmin();
        var time = new ManualTime();
        var delay = new StartDelay(time);
        foreach (int seconds in (int[])[15, 1, 1])
        {
            Task wait = delay.WaitAsync(new TaskCompletionSource().Task, admin.Cluster, CancellationToken.None);
            Assert.False(wait.IsCompleted);

            time.Advance(TimeSpan.FromSeconds(seconds));
            await wait.WaitAsync(Cluster.Bound);
        }
    }
}
