using Barnabas.Network.Connecting;
using Barnabas.Network.Transports;

namespace Barnabas.ZooKeeper.Wire;

/// <summary>The <see cref="Dial"/> of the real network. It looks the host up each time, because servers move.</summary>
internal static class Tcp
{
    public static async Task<Transport> DialAsync(string host, int port, CancellationToken cancellation)
    {
        try
        {
            return new SocketTransport(await AddressRace.ConnectAsync(host, port, TimeProvider.System, cancellation).ConfigureAwait(false));
        }
        catch (ArgumentException e)
        {
            throw new IOException($"{host} is not an address to connect to.", e);
        }
    }
}
