namespace Barnabas.Interop.Tests.Brokers;

/// <summary>One broker of the target kind for many tests; they keep out of each other's way by topics of their own.</summary>
public sealed class BrokerFixture : IAsyncLifetime
{
    private static int _topics;

    public TargetBroker Broker { get; } = new(BrokerTarget.Kind);

    public string Bootstrap => Broker.Bootstrap;

    /// <summary>A topic name that no other test has.</summary>
    public static string NewTopicName(string what) => $"{what}-{Interlocked.Increment(ref _topics)}";

    public async ValueTask InitializeAsync() => await Broker.StartAsync();

    /// <summary>A new topic, made by the broker's admin interface.</summary>
    public async Task<string> CreateTopicAsync(string what, int partitions = 1, params string[] configs)
    {
        string topic = NewTopicName(what);
        await TopicAdmin.CreateAsync(Broker.Port, topic, partitions, configs);
        return topic;
    }

    public ValueTask DisposeAsync() => Broker.DisposeAsync();
}
