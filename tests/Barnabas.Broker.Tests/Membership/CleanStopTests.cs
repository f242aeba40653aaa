using System.Collections.Concurrent;
using Barnabas.Client.Administration.Topics;
using Barnabas.Testing;
using Microsoft.Extensions.Logging;

namespace Barnabas.Broker.Tests.Membership;

public sealed class CleanStopTests : ILoggerFactory, ILogger
{
    private readonly ConcurrentQueue<string> _log = new();

    [Fact]
    public async Task Single_node_begins_a_leader_epoch_only_after_a_crash()
    {
        await using var kafka = await KafkaCluster.StartAsync(new KafkaClusterOptions { InMemoryDisk = true, InMemoryConnections = true });
        (await kafka.Admin.CreateTopicsAsync([new NewTopic("orders", 1)])).EnsureSuccess();
        Assert.Equal((0, 0), await SendAsync());

        await kafka.Node(1).RestartAsync();
        Assert.Equal((1, 0), await SendAsync());

        await kafka.Node(1).KillAsync();
        await kafka.Node(1).StartAgainAsync();
        Assert.Equal((2, 2), await SendAsync());

        async Task<(long Offset, int LeaderEpoch)> SendAsync()
        {
            await using var producer = kafka.CreateProducer<string, string>();
            var written = await producer.SendAsync(new("orders", "", "value"));
            return (written.Offset, kafka.Node(1).Broker.Image.Topics.Partition("orders", 0)!.LeaderEpoch);
        }
    }

    [Fact]
    public async Task Controlled_shutdown_does_not_wait_for_the_regular_heartbeats_of_other_brokers()
    {
        var configuration = new Dictionary<string, string> { ["broker.heartbeat.interval.ms"] = "600000", ["broker.session.timeout.ms"] = "6000000" };
        await using var kafka = await KafkaCluster.StartAsync(
            new KafkaClusterOptions { Brokers = 3, InMemoryDisk = true, InMemoryConnections = true, Configuration = configuration, Logging = this });
        (await kafka.Admin.CreateTopicsAsync([new NewTopic("orders") { Assignments = [[1, 2, 3]] }])).EnsureSuccess();

        await kafka.Node(1).StopAsync();

        Assert.DoesNotContain(_log, static line => line.Contains("controlled shutdown was not complete", StringComparison.Ordinal));
        await Wait.UntilAsync(() => Task.FromResult(kafka.Node(3).Broker.Image.Topics.Partition("orders", 0)!.Leader == 2));
    }

    ILogger ILoggerFactory.CreateLogger(string categoryName) => this;

    void ILoggerFactory.AddProvider(ILoggerProvider provider) => throw new NotSupportedException();

    IDisposable? ILogger.BeginScope<TState>(TState state) => null;

    bool ILogger.IsEnabled(LogLevel logLevel) => logLevel >= LogLevel.Warning;

    void ILogger.Log<TState>(LogLevel logLevel, EventId eventId, TState state, Exception? exception, Func<TState, Exception?, string> formatter) =>
        _log.Enqueue(formatter(state, exception));

    public void Dispose() => _log.Clear();
}
