using Barnabas.Client.Administration;
using Barnabas.Client.Consuming;
using Barnabas.Client.Producing;
using Barnabas.Testing.Fakes;

namespace Barnabas.Client.Tests.Clusters;

public sealed class OwnContextTests
{
    private static readonly TimeSpan Bound = TimeSpan.FromSeconds(60);

    [Theory]
    [InlineData("producer")]
    [InlineData("consumer")]
    [InlineData("admin")]
    public async Task Client_keeps_nothing_of_the_request_that_first_used_it(string kind)
    {
        await using var cluster = new FakeCluster(TimeProvider.System);
        cluster.AddTopic("t");
        var scope = new AsyncLocal<object>();
        var request = new WeakReference(null);

        await using IAsyncDisposable client = await Task.Run(() =>
        {
            scope.Value = new object();
            request.Target = scope.Value;
            return UseAsync(kind, cluster);
        }).WaitAsync(Bound);

        await Poll.UntilAsync("the request's scope is collected", TimeSpan.FromSeconds(20), () =>
        {
            GC.Collect();
            return !request.IsAlive;
        });
    }

    private static async Task<IAsyncDisposable> UseAsync(string kind, FakeCluster cluster)
    {
        if (kind == "producer")
        {
            var producer = new KafkaProducer<string, string>(new() { BootstrapServers = cluster.BootstrapServers, Dialer = cluster.Dialer });
            await producer.SendAsync(new("t", "k", "v"));
            return producer;
        }

        if (kind == "consumer")
        {
            var consumer = new KafkaConsumer<string, string>(new() { BootstrapServers = cluster.BootstrapServers, Dialer = cluster.Dialer });
            consumer.Assign([new TopicPartition("t", 0)]);
            await consumer.PositionAsync(new TopicPartition("t", 0));
            return consumer;
        }

        var admin = new AdminClient(new() { BootstrapServers = cluster.BootstrapServers, Dialer = cluster.Dialer });
        await admin.ListTopicsAsync();
        return admin;
    }
}
