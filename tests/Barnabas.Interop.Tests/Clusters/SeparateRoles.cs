namespace Barnabas.Interop.Tests.Clusters;

/// <summary>Three processes that are only controllers, and two that are only brokers, for the tests of a class.</summary>
public sealed class SeparateRoles : IAsyncLifetime
{
    private Cluster? _cluster;

    internal Cluster Cluster => _cluster!;

    public async ValueTask InitializeAsync() => _cluster = await Cluster.StartSeparateAsync(BrokerKind.Barnabas, BrokerKind.Barnabas);

    public async ValueTask DisposeAsync()
    {
        if (_cluster is not null)
        {
            await _cluster.DisposeAsync();
        }
    }
}
