using Barnabas.Testing;

namespace Barnabas.Broker.Tests.Embedding;

/// <summary>The last line of a broker's log says whether the stop was clean.</summary>
public sealed class StopMessageTests
{
    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task Stop_is_called_clean_only_if_every_log_was_closed(bool isDiskLost)
    {
        using var log = new LogLines();
        using var data = new TemporaryDirectory();
        Dictionary<string, string> settings = new() { ["log.dirs"] = data.Path };
        await using (var kafka = await KafkaCluster.StartAsync(new KafkaClusterOptions { Logging = log, Configuration = settings }))
        {
            await kafka.CreateTopicAsync("orders");
            await using var producer = kafka.CreateProducer<string, string>();
            await producer.SendAsync(new("orders", "alice", "a book"));
            if (isDiskLost)
            {
                Directory.Delete(data.Combine("orders-0"), recursive: true);
            }

            await kafka.Node(1).Broker.StopAsync();
        }

        string last = Assert.Single(log.Texts, static text => text.StartsWith("Broker 1 has stopped", StringComparison.Ordinal));
        Assert.Contains(isDiskLost ? $"could not close the logs in {data.Path}" : "has stopped cleanly", last);
    }
}
