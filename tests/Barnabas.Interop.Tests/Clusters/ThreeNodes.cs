namespace Barnabas.Interop.Tests.Clusters;

/// <summary>A cluster of three nodes that are broker and controller, for the tests of a class.</summary>
public sealed class ThreeNodes : IAsyncLifetime
{
    private Cluster? _cluster;

    internal Cluster Cluster => _cluster!;

    public async ValueTask InitializeAsync() => _cluster = await Cluster.StartAsync(BrokerKind.Barnabas, BrokerKind.Barnabas, BrokerKind.Barnabas);

    public async ValueTask DisposeAsync()
    {
        if (_cluster is not null)
        {
            await _cluster.DisposeAsync();
        }
    }
}
