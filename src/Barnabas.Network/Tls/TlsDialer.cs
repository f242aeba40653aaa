using Barnabas.Client.Clusters;
using Barnabas.Network.Connecting;

namespace Barnabas.Network.Tls;

/// <summary>
/// Protects the connections of another dialer with TLS, and returns them once the handshake is complete. <paramref name="current"/> is called for each
/// connection, because certificates are renewed. Thread-safe.
/// </summary>
internal sealed class TlsDialer(IBrokerDialer inner, Func<TlsClient> current, TimeProvider time) : IBrokerDialer
{
    /// <exception cref="System.Security.Authentication.AuthenticationException">One end has refused the other, and would do so again.</exception>
    /// <inheritdoc/>
    public async Task<KafkaConnection> ConnectAsync(string host, int port, KafkaConnectionOptions options, CancellationToken cancellation)
    {
        TlsClient client = current();
        KafkaConnection connection = await inner.ConnectAsync(host, port, options with { Handshake = transport => client.ConnectAsync(transport, host, port) }, cancellation).ConfigureAwait(false);
        try
        {
            Task secured = connection.Secured ?? throw new IOException("The connection would have no TLS: the Dialer must pass the options that it is given on to the connection.");
            await secured.WaitAsync(options.ConnectTimeout, time, cancellation).ConfigureAwait(false);
            return connection;
        }
        catch (Exception e)
        {
            await connection.DisposeAsync().ConfigureAwait(false);
            if (e is TimeoutException or System.Net.Sockets.SocketException)
            {
                throw new IOException($"The TLS handshake with {host}:{port} was not completed: {e.Message}", e);
            }

            throw;
        }
    }
}
