using System.Buffers;
using System.Diagnostics.Metrics;
using System.Security.Cryptography;
using System.Text;
using Barnabas.Protocol.Diagnostics;

namespace Barnabas.Broker.Metrics;

/// <summary>Shortens long label values, which an export would repeat in every series. Used for one collection.</summary>
internal sealed class LabelLimit
{
    /// <summary>With control characters escaped. Every topic name fits.</summary>
    public const int MaxLength = 256;

    private const int HashBytes = 8;

    /// <summary>A search for a range would box its bounds for every label, until the runtime has optimized it.</summary>
    private static readonly SearchValues<char> Printable =
        SearchValues.Create([.. Enumerable.Range(' ', '~' - ' ' + 1).Select(static code => (char)code)]);

    /// <summary>By reference, because the series of a group share its name, and hashing it for each would be slow.</summary>
    private readonly Dictionary<string, string> _shortened = new(ReferenceEqualityComparer.Instance);

    public Measurement<long> Apply(Measurement<long> series)
    {
        KeyValuePair<string, object?>[]? changed = null;
        for (int i = 0; i < series.Tags.Length; i++)
        {
            if (series.Tags[i].Value is string text && IsTooLong(text))
            {
                changed ??= series.Tags.ToArray();
                changed[i] = new(changed[i].Key, Shorten(text));
            }
        }

        return changed is null ? series : new Measurement<long>(series.Value, changed);
    }

    private static bool IsTooLong(string text) =>
        text.Length > MaxLength || (text.AsSpan().ContainsAnyExcept(Printable) && PrintableText.Line(text).Length > MaxLength);

    /// <summary>A hash of the whole name keeps names with the same beginning apart.</summary>
    private string Shorten(string text)
    {
        if (!_shortened.TryGetValue(text, out string? label))
        {
            string end = "..." + Convert.ToHexStringLower(SHA256.HashData(Encoding.UTF8.GetBytes(text)), 0, HashBytes);
            string start = PrintableText.Line(PrintableText.Truncate(text, MaxLength));
            label = PrintableText.Truncate(start, MaxLength - end.Length) + end;
            _shortened.Add(text, label);
        }

        return label;
    }
}
