using Barnabas.Memory;
using Barnabas.Protocol.Wire;
using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Http.Features;

namespace Barnabas.WebConsole.Serving;

/// <summary>
/// Stands in for both bodies of an HTTP request. It reserves their memory, and notes how long the peer keeps it waiting.
/// Owned by the request; other threads may read its figures.
/// </summary>
internal sealed class HttpTransfer : SequentialStream
{
    /// <summary>Bodies up to this size are not counted, so health checks never depend on the budget.</summary>
    public const int PieceBytes = 16 * 1024;

    /// <summary>A request's body is buffered, and then parsed into UTF-16.</summary>
    private const int CostOfBodyByte = 6;
    private const long NotWaiting = long.MinValue;

    private readonly Stream _input;
    private readonly Stream _output;
    private readonly long _maxBodyBytes;
    private readonly MemoryBudget _memory;
    private readonly TimeProvider _time;
    private MemoryLease? _lease;
    private long _read;
    private long _written;
    private volatile bool _holdsMemory;
    private long _waitingSince = NotWaiting;
    private PeerProgress _peer;

    public HttpTransfer(HttpContext http, MemoryBudget memory, TimeProvider time)
        : base(FileAccess.ReadWrite)
    {
        _input = http.Request.Body;
        _output = http.Response.Body;
        _maxBodyBytes = Math.Min(http.Request.ContentLength ?? long.MaxValue, HttpPort.MaxRequestBytes);
        _memory = memory;
        _time = time;
        Owner = MemoryOwners.Of(null, http.Connection.RemoteIpAddress);
        http.Request.Body = this;
        http.Response.Body = this;
        http.Features.Set(this);
    }

    /// <summary>The peer's address, until its user is known.</summary>
    public string Owner { get; set; }

    /// <summary>How long the current piece has waited for the peer.</summary>
    public TimeSpan Waited =>
        Volatile.Read(ref _waitingSince) is not NotWaiting and long since ? _time.GetElapsedTime(since) : TimeSpan.Zero;

    public static HttpTransfer Of(HttpContext http) => http.Features.GetRequiredFeature<HttpTransfer>();

    /// <summary>Returns an empty lease for a response.</summary>
    public MemoryLease OpenLease() => _memory.Open(Owner, MemoryUse.Http);

    /// <summary>Whether the peer holds memory without making progress. Called once at each shortage.</summary>
    public bool HasStalled()
    {
        bool isAwaited = _holdsMemory && Volatile.Read(ref _waitingSince) != NotWaiting;
        return _peer.HasStalled(isAwaited, Volatile.Read(ref _read) + Volatile.Read(ref _written), _memory, _time);
    }

    /// <summary>Returns the memory. The server may still have to wait for the peer to finish the response.</summary>
    public void End()
    {
        _lease?.Dispose();
        BeginWait(holdsMemory: false);
    }

    /// <exception cref="MemoryLimitException">There was no room for the body in time.</exception>
    public override async ValueTask<int> ReadAsync(Memory<byte> buffer, CancellationToken cancellationToken = default)
    {
        // All at once, because bodies that grow step by step could wait for each other.
        if (_read > PieceBytes && _lease is null)
        {
            _lease = await _memory.ReserveAsync(Owner, MemoryUse.Http, _maxBodyBytes * CostOfBodyByte, cancellationToken);
        }

        BeginWait(holdsMemory: _lease is not null);
        int read = await _input.ReadAsync(buffer, cancellationToken);
        _read += read;
        if (read == 0 && !buffer.IsEmpty)
        {
            // A body without a length was taken to be the largest.
            _lease?.ForceResize(_read * CostOfBodyByte);
        }

        EndWait();
        return read;
    }

    /// <summary>Writes in pieces, because the server copies what it is given, and keeps the copy until the peer has read it.</summary>
    public override async ValueTask WriteAsync(ReadOnlyMemory<byte> buffer, CancellationToken cancellationToken = default)
    {
        for (int sent = 0; sent < buffer.Length; sent += PieceBytes)
        {
            ReadOnlyMemory<byte> piece = buffer.Slice(sent, Math.Min(PieceBytes, buffer.Length - sent));
            BeginWait(holdsMemory: true);
            await _output.WriteAsync(piece, cancellationToken);
            _written += piece.Length;
        }

        EndWait();
    }

    public override async Task FlushAsync(CancellationToken cancellationToken)
    {
        BeginWait(holdsMemory: false);
        await _output.FlushAsync(cancellationToken);
        EndWait();
    }

    public override Task<int> ReadAsync(byte[] buffer, int offset, int count, CancellationToken cancellationToken) =>
        ReadAsync(buffer.AsMemory(offset, count), cancellationToken).AsTask();

    public override Task WriteAsync(byte[] buffer, int offset, int count, CancellationToken cancellationToken) =>
        WriteAsync(buffer.AsMemory(offset, count), cancellationToken).AsTask();

    public override void Flush() => throw new NotSupportedException();

    private void BeginWait(bool holdsMemory)
    {
        _holdsMemory = holdsMemory;
        Volatile.Write(ref _waitingSince, _time.GetTimestamp());
    }

    private void EndWait() => Volatile.Write(ref _waitingSince, NotWaiting);
}
