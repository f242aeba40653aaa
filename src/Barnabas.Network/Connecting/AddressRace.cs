using System.Net;
using System.Net.Sockets;
using Barnabas.Threading;

namespace Barnabas.Network.Connecting;

/// <summary>
/// Connects to the first address of a host that responds. The next address is tried as soon as one fails, or after 250 ms while the earlier attempts continue
/// (RFC 8305): a dead address may be silent, and Windows takes two seconds even to report a refusal. Stateless.
/// </summary>
internal static class AddressRace
{
    public static readonly TimeSpan HeadStart = TimeSpan.FromMilliseconds(250);

    /// <summary>Resolves a host and connects a socket to it. Only <paramref name="cancellation"/> limits the wait.</summary>
    /// <exception cref="SocketException">The name is unknown, or none of its addresses accepts the connection.</exception>
    public static async Task<Socket> ConnectAsync(string host, int port, TimeProvider time, CancellationToken cancellation)
    {
        IPAddress[] addresses = IPAddress.TryParse(host, out IPAddress? literal)
            ? [literal]
            : await Dns.GetHostAddressesAsync(host, cancellation).ConfigureAwait(false);
        return (await RunAsync(addresses, ConnectSocketAsync, Close, Threads.System, time, cancellation).ConfigureAwait(false)).Connection;

        async Task<Socket> ConnectSocketAsync(IPAddress address, CancellationToken lost)
        {
            var socket = new Socket(SocketType.Stream, ProtocolType.Tcp) { NoDelay = true };
            try
            {
                await socket.ConnectAsync(address, port, lost).ConfigureAwait(false);
                return socket;
            }
            catch
            {
                socket.Dispose();
                throw;
            }
        }

        static ValueTask Close(Socket socket)
        {
            socket.Dispose();
            return ValueTask.CompletedTask;
        }
    }

    /// <summary>Returns the first connection that is made. The other attempts are cancelled, and closed if they succeed anyway.</summary>
    /// <exception cref="SocketException">Every attempt failed, or there is no address.</exception>
    /// <exception cref="TimeoutException">Every attempt failed, and one of them timed out.</exception>
    public static async Task<(IPAddress Address, T Connection)> RunAsync<T>(
        IReadOnlyList<IPAddress> addresses,
        Func<IPAddress, CancellationToken, Task<T>> connect,
        Func<T, ValueTask> close,
        Threads threads,
        TimeProvider time,
        CancellationToken cancellation)
    {
        if (addresses is [var only])
        {
            return (only, await connect(only, cancellation).ConfigureAwait(false));
        }

        var over = CancellationTokenSource.CreateLinkedTokenSource(cancellation);
        Dictionary<Task<T>, IPAddress> running = [];
        Exception? failure = null;
        try
        {
            for (int next = 0; next < addresses.Count || running.Count > 0; next++)
            {
                cancellation.ThrowIfCancellationRequested();
                if (next < addresses.Count)
                {
                    running.Add(connect(addresses[next], over.Token), addresses[next]);
                }

                List<Task> events = [.. running.Keys];
                if (next + 1 < addresses.Count)
                {
                    events.Add(threads.Delay(HeadStart, time, over.Token));
                }

                if (await Task.WhenAny(events).ConfigureAwait(false) is Task<T> ended && running.Remove(ended, out IPAddress? address))
                {
                    try
                    {
                        return (address, await ended.ConfigureAwait(false));
                    }
                    catch (Exception e) when (e is SocketException or TimeoutException)
                    {
                        failure = failure is null || Weight(e) > Weight(failure) ? e : failure;
                    }
                }
            }

            throw failure ?? new SocketException((int)SocketError.HostNotFound, "the name has no address.");
        }
        finally
        {
            // The winner does not wait for the others to give up.
            _ = AbandonAsync(running.Keys, close, over, threads);
        }
    }

    /// <summary>
    /// Ranks failures, to choose which one to report. Brokers take a refused connection as proof that a peer has exited, so it must not hide a host that
    /// does not respond. It is more informative than an address family without a route, though.
    /// </summary>
    private static int Weight(Exception failure) => failure switch
    {
        TimeoutException or SocketException { SocketErrorCode: SocketError.TimedOut or SocketError.HostUnreachable } => 2,
        SocketException { SocketErrorCode: SocketError.ConnectionRefused } => 1,
        _ => 0,
    };

    private static async Task AbandonAsync<T>(IEnumerable<Task<T>> attempts, Func<T, ValueTask> close, CancellationTokenSource over, Threads threads)
    {
        using (over)
        {
            await threads.CancelAsync(over).ConfigureAwait(false);
            foreach (Task<T> attempt in attempts)
            {
                await ((Task)attempt).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
                if (attempt.IsCompletedSuccessfully)
                {
                    await close(attempt.Result).ConfigureAwait(false);
                }
            }
        }
    }
}
