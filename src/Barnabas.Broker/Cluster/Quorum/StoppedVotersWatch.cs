using System.Net.Sockets;
using Barnabas.Client.Clusters;
using Barnabas.Network.Connecting;
using Barnabas.Raft.Consensus;
using Barnabas.Threading;

namespace Barnabas.Broker.Quorum;

/// <summary>
/// Detects that all other voters of the metadata quorum have stopped, as when a whole cluster is shut down: their hosts refuse connections. A stopping node
/// then has no one to hand over to. A voter that is only frozen or cut off does not refuse connections. <c>others</c> returns the voters' addresses, with null
/// for an unknown one. Stateless.
/// </summary>
internal sealed class StoppedVotersWatch(Func<IReadOnlyList<NodeAddress?>> others, IBrokerDialer dialer, Threads threads, TimeProvider time)
{
    /// <summary>Several rounds, because a restarting node also refuses connections for a moment.</summary>
    private const int Rounds = 2;

    private static readonly TimeSpan Interval = TimeSpan.FromMilliseconds(250);

    /// <summary>Completes when the others have stopped; never for a node that is the only voter.</summary>
    /// <exception cref="OperationCanceledException">The caller no longer needs the result.</exception>
    public async Task WhenVacantAsync(CancellationToken cancellation)
    {
        for (int refused = 0; refused < Rounds;)
        {
            await threads.Delay(Interval, time, cancellation).ConfigureAwait(false);
            refused = await AllRefuseAsync(cancellation).ConfigureAwait(false) ? refused + 1 : 0;
        }
    }

    private async Task<bool> AllRefuseAsync(CancellationToken cancellation)
    {
        var addresses = others();
        foreach (NodeAddress? address in addresses)
        {
            if (address is not { } known || !await RefusesAsync(known, cancellation).ConfigureAwait(false))
            {
                return false;
            }
        }

        return addresses.Count > 0;
    }

    private async Task<bool> RefusesAsync(NodeAddress address, CancellationToken cancellation)
    {
        try
        {
            KafkaConnection connection = await dialer.ConnectAsync(address.Host, address.Port, new() { Threads = threads }, cancellation).ConfigureAwait(false);
            await connection.DisposeAsync().ConfigureAwait(false);
            return false;
        }
        catch (IOException failure)
        {
            // A container that has stopped loses its name instead.
            return failure.InnerException
                is SocketException { SocketErrorCode: SocketError.ConnectionRefused or SocketError.HostNotFound or SocketError.NoData };
        }
    }
}
