using System.Collections.Concurrent;
using Barnabas.Client.Consuming;
using Barnabas.Testing.Fakes;

namespace Barnabas.Client.Tests.Consuming;

/// <summary>Blocking the thread pool would stop the other tests, so this checks which threads a member's responses continue on.</summary>
public sealed class BlockedPoolTests
{
    [Fact]
    public async Task Heartbeats_and_commits_need_no_thread_of_the_pool()
    {
        await using var cluster = new FakeCluster(TimeProvider.System, overTcp: true);
        cluster.AddTopic("t");
        ConcurrentQueue<(string Request, bool IsOnPool)> responses = [];
        using var log = new LogLines { OnLine = line => responses.Enqueue((line.Text.Split(" version ")[0], Thread.CurrentThread.IsThreadPoolThread)) };
        await using var consumer = new KafkaConsumer<string, string>(new ConsumerOptions
        {
            BootstrapServers = cluster.BootstrapServers,
            GroupId = "g",
            HeartbeatIntervalMs = 10,
            AutoCommitIntervalMs = 10,
            Logging = log,
        });
        consumer.Subscribe(["t"]);

        await Task.Factory.StartNew(PollUntilResponses, TestContext.Current.CancellationToken, TaskCreationOptions.LongRunning, TaskScheduler.Default)
            .WaitAsync(TimeSpan.FromSeconds(60), TestContext.Current.CancellationToken);

        // A request that has to wait for its turn on the connection may continue on the pool, which is rare.
        Assert.InRange(responses.Count(static response => response is ("Heartbeat" or "OffsetCommit", true)), 0, 2);

        void PollUntilResponses()
        {
            while (CountOf("Heartbeat") < 10 || CountOf("OffsetCommit") < 10)
            {
                consumer.Poll(TimeSpan.FromMilliseconds(10));
            }
        }

        int CountOf(string request) => responses.Count(response => response.Request == request);
    }
}
