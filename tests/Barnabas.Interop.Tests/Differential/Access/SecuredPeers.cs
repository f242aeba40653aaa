using Barnabas.Differential.Tests.Access;

namespace Barnabas.Interop.Tests.Differential.Access;

/// <summary>Apache Kafka 4.3 and the target, each a <see cref="SecuredNode"/>. Scenarios run as the super user.</summary>
public sealed class SecuredPeers() : PeerPair(BrokerKind.Apache)
{
    /// <summary>Apache Kafka, then the target.</summary>
    internal SecuredNode[] Nodes { get; } = new SecuredNode[2];

    public override async ValueTask DisposeAsync()
    {
        foreach (SecuredNode node in Nodes.OfType<SecuredNode>())
        {
            await node.DisposeAsync();
        }

        await base.DisposeAsync();
    }

    private protected override async Task<Peer> StartAsync(BrokerProcess process, bool isTarget)
    {
        var node = Nodes[isTarget ? 1 : 0] = new(process);
        await node.StartAsync();
        return new(node.PortOf(Account.Super), Account.Super);
    }
}
