using System.Net;
using Barnabas.Memory;
using Barnabas.Protocol.Diagnostics;
using Microsoft.AspNetCore.Connections;
using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Http.Features;
using Microsoft.Extensions.Logging;

namespace Barnabas.WebConsole.Serving;

/// <summary>
/// Limits the connections of the HTTP port. Opening one needs no login, so idle connections must not be able to keep a health check out: at a limit, the
/// connection that has been idle longest makes room for the new one, and so does one whose peer has stalled. If there is none, the new one
/// gets one of a few spare places, which serve only health checks. Thread-safe.
/// </summary>
internal sealed partial class HttpConnections(Func<MemoryBudget> memory, TimeProvider time, ILogger logger)
{
    public const int MaxConnections = 500;

    /// <summary>Leaves room for all <see cref="EventStreams"/> and as many other calls behind one reverse proxy.</summary>
    public const int MaxPerAddress = 200;

    public const int MaxSpare = 32;

    /// <summary>A peer that neither sends nor reads its next piece for this long counts as idle.</summary>
    public static readonly TimeSpan StallTimeout = TimeSpan.FromSeconds(3);

    /// <summary>Includes the TLS handshake.</summary>
    public static readonly TimeSpan RequestTimeout = TimeSpan.FromSeconds(10);

    private readonly Lock _gate = new();

    /// <summary>Ordered by the end of the last request, or by arrival before the first one.</summary>
    private readonly List<Entry> _open = [];

    private readonly List<Entry> _spare = [];
    private readonly OnceAMinute _warnings = new(time);
    private MemoryBudget? _watched;

    public async Task ServeAsync(ConnectionContext connection, ConnectionDelegate next)
    {
        Entry entry = new(connection, (connection.RemoteEndPoint as IPEndPoint)?.Address);
        Add(entry)?.Connection.Abort();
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
                _spare.Remove(entry);
            }
        }
    }

    /// <summary>Returns null if the connection has no place for this request.</summary>
    public HttpTransfer? TryStartRequest(HttpContext http)
    {
        Entry entry = http.Features.GetRequiredFeature<Entry>();
        MemoryBudget budget = memory();
        lock (_gate)
        {
            if (_spare.Contains(entry))
            {
                if (http.Request.Path.Value is not ("/health/live" or "/health/ready" or "/health/caught-up" or "/health/pod"))
                {
                    return null;
                }

                http.Response.Headers.Connection = "close";
            }

            if (_watched != budget)
            {
                _watched?.Shortage -= CloseStalled;
                _watched = budget;
                budget.Shortage += CloseStalled;
            }

            entry.WasUsed = true;
            entry.Transfer = new HttpTransfer(http, budget, time);
            return entry.Transfer;
        }
    }

    public void OnRequestEnded(IFeatureCollection request)
    {
        Entry entry = request.GetRequiredFeature<Entry>();
        lock (_gate)
        {
            entry.Transfer = null;
            if (_open.Remove(entry))
            {
                _open.Add(entry);
            }
        }
    }

    /// <summary>Returns the connection that has to be closed, if any.</summary>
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
            return surplus == entry ? AddSpare(entry) : surplus;
        }
    }

    /// <summary>If there are too many, returns the oldest of the address that has the most.</summary>
    private Entry? AddSpare(Entry entry)
    {
        _spare.Add(entry);
        if (_spare.Count <= MaxSpare)
        {
            return null;
        }

        Entry surplus = _spare.GroupBy(static other => other.Address).MaxBy(static same => same.Count())!.First();
        _spare.Remove(surplus);
        return surplus;
    }

    private void CloseStalled()
    {
        List<Entry> stalled;
        lock (_gate)
        {
            stalled = _open.FindAll(static entry => entry.Transfer?.HasStalled() == true);
        }

        if (_watched!.WantedBytes() == 0)
        {
            return;
        }

        foreach (Entry entry in stalled)
        {
            LogStalled(entry.Address);
            entry.Connection.Abort();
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
        Message = "A connection from {Address} exceeds the HTTP port's limit of {Limit}. Idle connections are closed to make room, or else new ones serve only health checks. "
            + "This is logged at most once a minute.")]
    private partial void LogFull(IPAddress? address, string limit);

    [LoggerMessage(
        Level = LogLevel.Warning,
        Message = "Closed an HTTP connection from {Address}: the node's memory budget is used up, and the peer has stopped sending or reading")]
    private partial void LogStalled(IPAddress? address);

    private sealed class Entry(ConnectionContext connection, IPAddress? address)
    {
        public volatile bool WasUsed;

        public ConnectionContext Connection => connection;

        public IPAddress? Address => address;

        /// <summary>Null between requests.</summary>
        public HttpTransfer? Transfer { get; set; }

        public bool IsBusy => Transfer?.Waited < StallTimeout;
    }
}
