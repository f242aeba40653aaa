using System.Net;
using Barnabas.Protocol.Diagnostics;
using Microsoft.AspNetCore.Connections;
using Microsoft.AspNetCore.Http.Features;
using Microsoft.Extensions.Logging;

namespace Barnabas.WebConsole.Serving;

/// <summary>
/// Limits the connections of the HTTP port. Opening one needs no login, so idle connections must not be able to keep a health check out: at a limit, the
/// connection that has been idle longest makes room for the new one. Thread-safe.
/// </summary>
internal sealed partial class HttpConnections(TimeProvider time, ILogger logger)
{
    public const int MaxConnections = 500;

    /// <summary>Leaves room for all <see cref="EventStreams"/> and as many other calls behind one reverse proxy.</summary>
    public const int MaxPerAddress = 200;

    /// <summary>Includes the TLS handshake.</summary>
    public static readonly TimeSpan RequestTimeout = TimeSpan.FromSeconds(10);

    private readonly Lock _gate = new();

    /// <summary>Ordered by the end of the last request, or by arrival before the first one.</summary>
    private readonly List<Entry> _open = [];

    private readonly OnceAMinute _warnings = new(time);

    public async Task ServeAsync(ConnectionContext connection, ConnectionDelegate next)
    {
        Entry entry = new(connection, (connection.RemoteEndPoint as IPEndPoint)?.Address);
        Entry? surplus = Add(entry);
        surplus?.Connection.Abort();
        if (surplus == entry)
        {
            return;
        }

        try
        {
            await using ITimer timeout = time.CreateTimer(_ => CloseIfUnused(entry), null, RequestTimeout, Timeout.InfiniteTimeSpan);
            connection.Features.Set(entry);
            await next(connection);
        }
        finally
        {
            lock (_gate)
            {
                _open.Remove(entry);
            }
        }
    }

    public void OnRequestStarted(IFeatureCollection request)
    {
        Entry entry = request.GetRequiredFeature<Entry>();
        lock (_gate)
        {
            entry.IsBusy = entry.WasUsed = true;
        }
    }

    public void OnRequestEnded(IFeatureCollection request)
    {
        Entry entry = request.GetRequiredFeature<Entry>();
        lock (_gate)
        {
            entry.IsBusy = false;
            if (_open.Remove(entry))
            {
                _open.Add(entry);
            }
        }
    }

    /// <summary>Returns the connection that has to be closed, if any: the new one itself if all others are busy.</summary>
    private Entry? Add(Entry entry)
    {
        lock (_gate)
        {
            _open.Add(entry);
            bool isAddressFull = _open.Count(other => Equals(other.Address, entry.Address)) > MaxPerAddress;
            if (!isAddressFull && _open.Count <= MaxConnections)
            {
                return null;
            }

            if (_warnings.TryPass())
            {
                LogFull(entry.Address, isAddressFull ? $"{MaxPerAddress} connections per address" : $"{MaxConnections} connections");
            }

            Entry surplus = _open.First(other => !other.IsBusy && (!isAddressFull || Equals(other.Address, entry.Address)));
            _open.Remove(surplus);
            return surplus;
        }
    }

    private void CloseIfUnused(Entry entry)
    {
        if (!entry.WasUsed)
        {
            entry.Connection.Abort();
        }
    }

    [LoggerMessage(
        Level = LogLevel.Warning,
        Message = "A connection from {Address} exceeds the HTTP port's limit of {Limit}. Idle connections are closed to make room, or else new ones are refused. "
            + "This is logged at most once a minute.")]
    private partial void LogFull(IPAddress? address, string limit);

    private sealed class Entry(ConnectionContext connection, IPAddress? address)
    {
        public volatile bool WasUsed;

        public ConnectionContext Connection => connection;

        public IPAddress? Address => address;

        public bool IsBusy { get; set; }
    }
}
