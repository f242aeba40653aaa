using Barnabas.Client.Administration;
using Barnabas.Client.Administration.Configs;
using Barnabas.Protocol.Apis;
using Barnabas.Protocol.Messages;
using Barnabas.Testing;
using Barnabas.Testing.Fakes;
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

    [Fact]
    public async Task Wrong_advertised_address_is_explained_once_and_the_call_goes_on_when_it_is_corrected()
    {
        await using var kafka = await KafkaCluster.StartAsync(new KafkaClusterOptions { InMemoryDisk = true });
        int closed = Ports.Next();
        int responses = 0;
        kafka.Replies.On(ApiKey.Metadata, FakeReply.Change<MetadataResponse>(response =>
            response.Brokers[0].Port = Interlocked.Increment(ref responses) <= 2 ? closed : response.Brokers[0].Port));
        var error = new StringWriter();

        // The client bootstraps again when a retry finds the broker in its reconnect backoff. With equal backoffs, that is chance.
        await using var admin = new AdminClient(new AdminOptions
        {
            BootstrapServers = kafka.BootstrapServers,
            RetryBackoffMaxMs = 100,
            Logging = new StandardErrorLogging(error),
        });

        await admin.ListTopicsAsync();

        string warning = Assert.Single(error.ToString().Split('\n'), static line => line.Contains("(ClusterClient)"));
        Assert.Matches($"{kafka.BootstrapServers} has responded, but broker 1 advertises .*:{closed}, .*advertised.listeners", warning);
    }
}
