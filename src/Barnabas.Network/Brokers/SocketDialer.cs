using System.Collections.Concurrent;
using System.Net;
using System.Net.Sockets;
using Barnabas.Client.Clusters;
using Barnabas.Network.Connecting;

namespace Barnabas.Network.Brokers;

/// <summary>
/// Opens TCP connections. Tries every address of a host name (<c>client.dns.lookup=use_all_dns_ips</c>) in an <see cref="AddressRace"/>, each with the full
/// connection timeout. The address used last comes first if a broker responded there, and last if not, because a proxy accepts connections even while its
/// broker is down. It also stands in while DNS is silent. Thread-safe.
/// </summary>
/// <param name="time">For timeouts.</param>
/// <param name="resolve">Looks up the addresses of a host name.</param>
internal sealed class SocketDialer(TimeProvider time, Func<string, CancellationToken, Task<IPAddress[]>> resolve) : IBrokerDialer
{
    private readonly ConcurrentDictionary<(string Host, int Port), (IPAddress Address, bool HasResponded)> _last = new();

    public SocketDialer(TimeProvider time)
        : this(time, Dns.GetHostAddressesAsync)
    {
    }

    public async Task<KafkaConnection> ConnectAsync(string host, int port, KafkaConnectionOptions options, CancellationToken cancellation)
    {
        try
        {
            var (address, connection) = await AddressRace.RunAsync(
                await AddressesAsync(host, port, options, cancellation).ConfigureAwait(false),
                (candidate, lost) => KafkaConnection.ConnectAsync(
                    host, new IPEndPoint(candidate, port), options with { OnFirstResponse = () => _last[(host, port)] = (candidate, true) }, time, lost),
                static unwanted => unwanted.DisposeAsync(),
                options.Threads,
                time,
                cancellation).ConfigureAwait(false);
            _last[(host, port)] = (address, false);
            return connection;
        }
        catch (Exception e) when (e is SocketException or TimeoutException)
        {
            throw new IOException($"Cannot connect to {host}:{port}: {e.Message}", e);
        }
    }

    /// <summary>Whether DNS gave no answer, as opposed to saying that the name is gone.</summary>
    private static bool IsSilence(Exception failure) =>
        failure is TimeoutException or SocketException { SocketErrorCode: SocketError.TryAgain };

    private async Task<IPAddress[]> AddressesAsync(string host, int port, KafkaConnectionOptions options, CancellationToken cancellation)
    {
        if (IPAddress.TryParse(host, out IPAddress? literal))
        {
            return [literal];
        }

        IPAddress[] found;
        try
        {
            found = await resolve(host, cancellation).WaitAsync(options.ConnectTimeout, time, cancellation).ConfigureAwait(false);
        }
        catch (Exception failure) when (IsSilence(failure) && _last.TryGetValue((host, port), out var earlier))
        {
            return [earlier.Address];
        }

        if (!_last.TryGetValue((host, port), out var last) || Array.IndexOf(found, last.Address) is not (>= 0 and int index))
        {
            return found;
        }

        int first = last.HasResponded ? index : index + 1;
        return [.. found[first..], .. found[..first]];
    }
}
