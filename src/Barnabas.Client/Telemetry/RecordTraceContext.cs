using System.Diagnostics;
using System.Text;
using Barnabas.Client.Records;

namespace Barnabas.Client.Telemetry;

/// <summary>
/// Reads and writes the trace context in a record's headers, with the process's <see cref="DistributedContextPropagator"/>: in W3C's format, unless the
/// application chose another. Stateless.
/// </summary>
internal static class RecordTraceContext
{
    public static ActivityContext? Read(IReadOnlyList<Header> headers)
    {
        if (headers.Count == 0)
        {
            return null;
        }

        DistributedContextPropagator.Current.ExtractTraceIdAndState(headers, Get, out string? parent, out string? state);
        return parent is not null && ActivityContext.TryParse(parent, state, isRemote: true, out ActivityContext context) ? context : null;
    }

    public static IEnumerable<KeyValuePair<string, string?>> ReadBaggage(IReadOnlyList<Header> headers) =>
        DistributedContextPropagator.Current.ExtractBaggage(headers, Get) ?? [];

    /// <summary>
    /// Returns a copy of the headers with the activity's trace context added. The originals stay as they are, because the application owns them and may send
    /// them again.
    /// </summary>
    public static Headers Write(Activity activity, Headers? headers)
    {
        var written = new Headers();
        foreach (Header header in headers ?? [])
        {
            written.Add(header.Key, header.Value);
        }

        DistributedContextPropagator.Current.Inject(activity, written, static (carrier, name, value) => ((Headers)carrier!).Add(name, Encoding.UTF8.GetBytes(value)));
        return written;
    }

    private static void Get(object? carrier, string name, out string? value, out IEnumerable<string>? values)
    {
        var headers = (IReadOnlyList<Header>)carrier!;
        values = null;
        value = null;
        for (int i = headers.Count - 1; i >= 0; i--)
        {
            if (headers[i].Key == name && headers[i].Value is { } bytes)
            {
                value = Encoding.UTF8.GetString(bytes);
                return;
            }
        }
    }
}
