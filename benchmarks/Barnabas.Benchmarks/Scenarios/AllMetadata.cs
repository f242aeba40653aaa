using Barnabas.Protocol.Messages;
using Barnabas.Protocol.Wire;
using Barnabas.Testing;

namespace Barnabas.Benchmarks.Scenarios;

/// <summary>A request for the metadata of all topics, handled and encoded without the network. What it allocates does not depend on the topics.</summary>
internal sealed class AllMetadata : IScenario
{
    private const short Version = 12;

    private readonly MetadataRequest _request = new() { Topics = null };
    private KafkaCluster _cluster = null!;

    public string Name => "metadata-of-1000-partitions";

    public void SetUp() => _cluster = Task.Run(static () => BusyBroker.StartAsync(groups: 0)).GetAwaiter().GetResult();

    public void Run()
    {
        IResponse response = _cluster.Broker.Local.AskAsync("PLAINTEXT", _request, Version).GetAwaiter().GetResult();
        using var writer = new MessageWriter();
        response.Encode(writer, Version);
    }

    public void TearDown() => _cluster.DisposeAsync().AsTask().GetAwaiter().GetResult();

    public override string ToString() => Name;
}
