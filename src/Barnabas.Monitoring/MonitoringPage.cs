using System.Net;
using System.Text;

namespace Barnabas.Monitoring;

/// <summary>An HTTP response. Immutable.</summary>
internal sealed record MonitoringPage(HttpStatusCode Status, string ContentType, ReadOnlyMemory<byte> Body)
{
    public static MonitoringPage Line(HttpStatusCode status, string text) => new(status, "text/plain; charset=utf-8", Encoding.UTF8.GetBytes(text + "\n"));
}
