namespace Barnabas.Client.Hosting.Tests.Consuming;

public sealed class ThreadReserveTests(Cluster cluster)
{
    [Fact]
    public async Task A_service_reserves_a_thread_for_each_handler()
    {
        string topic = await cluster.NewTopicAsync(), group = cluster.NewName("group");
        await using var service = new Instance(cluster.Kafka, group);
        await service.StartAsync(Instance.Reading(topic) with { Concurrency = 100 }, static (_, _) => Task.CompletedTask);
        await cluster.Kafka.CommittedIsAsync(group, topic, 0);

        ThreadPool.GetMinThreads(out int workers, out _);
        Assert.InRange(workers, 101, int.MaxValue);
    }
}
