using Barnabas.Client.Administration;
using Barnabas.Client.Administration.Configs;
using Barnabas.Testing;
using Barnabas.Testing.Time;
using Barnabas.Tools.Running;

namespace Barnabas.Tools.Tests.Running;

public sealed class WaitingCallTests
{
    [Fact]
    public async Task Call_that_waits_for_a_broker_that_is_down_says_so_once()
    {
        await using var kafka = await KafkaCluster.StartAsync(new KafkaClusterOptions { InMemoryDisk = true });
        var (time, error) = (new RunningTime(TimeProvider.System), new StringWriter());
        await using var admin = new AdminClient(new() { BootstrapServers = kafka.BootstrapServers, Time = time, Logging = new StandardErrorLogging(error) });
        await admin.DescribeClusterAsync();

        var call = admin.DescribeConfigsAsync([ConfigResource.Broker(7)]);
        await Wait.UntilEndAsync(call, () => time.Advance(TimeSpan.FromSeconds(2)));

        Assert.False((await call).AllSucceeded);
        Assert.Contains("Broker 7 is not in the cluster's metadata",
            Assert.Single(error.ToString().Split('\n'), static line => line.Contains("is retried for up to 60 s")));
    }
}
