using Barnabas.Broker.Configuration;
using Barnabas.Broker.Lifecycle;
using Microsoft.Extensions.Logging.Abstractions;

namespace Barnabas.Broker.Tests.Embedding;

/// <summary>Starts a node after its <see cref="StartCheck"/>, and fails the test if the two disagree.</summary>
internal static class CheckedStart
{
    /// <summary>The words of the refusals that take a port, a lock, a name service, ZooKeeper or other nodes.</summary>
    private static readonly string[] BeyondTheCheck =
    [
        "another process", "does not resolve", "did not start within", "Start ZooKeeper", "in ZooKeeper", "ZooKeeper at",
        "Check the path in zookeeper.connect", "has taken over this cluster",
    ];

    public static async Task<KafkaBroker> StartAsync(BrokerOptions options)
    {
        var quiet = options with { Logging = NullLoggerFactory.Instance, LookUpHost = static _ => [] };
        Exception? foreseen = await Record.ExceptionAsync(new StartCheck(quiet).RunAsync);
        KafkaBroker node;
        try
        {
            node = await KafkaBroker.StartAsync(options);
        }
        catch (Exception refusal) when (refusal is BrokerStartException or ConfigurationException)
        {
            if (foreseen is not null || !BeyondTheCheck.Any(words => refusal.Message.Contains(words, StringComparison.OrdinalIgnoreCase)))
            {
                Assert.Equal(refusal.Message, foreseen?.Message);
            }

            throw;
        }

        if (foreseen is not null)
        {
            await node.KillAsync();
            Assert.Fail($"The check has refused a node that starts: {foreseen}");
        }

        return node;
    }
}
