using System.Net;
using System.Text;

namespace Barnabas.Monitoring;

/// <summary>An HTTP response, whose body is valid until it is disposed. For one request.</summary>
internal sealed class MonitoringPage(HttpStatusCode status, string contentType, ReadOnlyMemory<byte>[] pieces, Action? release = null)
    : IDisposable
{
    private Action? _release = release;

    public HttpStatusCode Status => status;

    public string ContentType => contentType;

    /// <summary>The body, in order.</summary>
    public IReadOnlyList<ReadOnlyMemory<byte>> Pieces => pieces;

    public long Length => pieces.Sum(static piece => (long)piece.Length);

    public static MonitoringPage Line(HttpStatusCode status, string text) =>
        new(status, "text/plain; charset=utf-8", [Encoding.UTF8.GetBytes(text + "\n")]);

    public void Dispose() => Interlocked.Exchange(ref _release, null)?.Invoke();
}
