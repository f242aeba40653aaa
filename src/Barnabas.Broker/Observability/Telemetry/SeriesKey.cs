using System.Text;
using Barnabas.Broker.Configuration;
using Barnabas.Protocol.Telemetry;

namespace Barnabas.Broker.Telemetry;

/// <summary>
/// The name and labels under which a client's value is exported. Whatever the client sent, the name begins with <see cref="Prefix"/>, which none of the
/// broker's do; names contain only ASCII letters, digits and separators; and only the names of counters end in <c>total</c>, so that clients cannot disagree on
/// a metric's type. Immutable.
/// </summary>
internal sealed record SeriesKey(string Name, KeyValuePair<string, string>[] Labels)
{
    public const string Prefix = "client.";
    public const string PrincipalLabel = "principal";

    /// <summary>OpenTelemetry allows 255 characters, including the prefix and the suffix.</summary>
    private const int MaxNameLength = 240;
    private const string CounterSuffix = ".total";

    /// <summary>An estimate of the memory that a series with this key takes.</summary>
    public int Bytes => 256 + (sizeof(char) * Name.Length) + Labels.Sum(static label => 64 + (sizeof(char) * (label.Key.Length + label.Value.Length)));

    public bool IsCounter => Name.EndsWith(CounterSuffix, StringComparison.Ordinal);

    /// <summary>Returns null if no usable name remains, or two labels get the same name.</summary>
    public static SeriesKey? Of(MetricPoint point)
    {
        string words = Words(point.Name, '.');
        if (words.Length is 0 or > MaxNameLength)
        {
            return null;
        }

        SortedList<string, string> labels = new(StringComparer.Ordinal);
        // To Prometheus, a label with an empty value is absent.
        foreach (var (key, value) in point.Labels.Where(static label => label.Value.Length > 0))
        {
            if (!labels.TryAdd(LabelName(key), Printable(value)))
            {
                return null;
            }
        }

        string name = Prefix + words;
        bool isCounter = point.Kind is MetricKind.Counter or MetricKind.CounterDelta;
        return new(isCounter == name.EndsWith(CounterSuffix, StringComparison.Ordinal) ? name : name + (isCounter ? CounterSuffix : ".value"), [.. labels]);
    }

    /// <summary>Replaces the characters that would end a line or control a terminal.</summary>
    public static string Printable(string text) =>
        text.Any(char.IsControl) ? string.Concat(text.Select(static one => char.IsControl(one) ? '\uFFFD' : one)) : text;

    public bool Equals(SeriesKey? other) => other is not null && Name == other.Name && Labels.Length == other.Labels.Length
        && Labels.Zip(other.Labels).All(static pair => pair.First.Key == pair.Second.Key && pair.First.Value == pair.Second.Value);

    public override int GetHashCode() => Labels.Aggregate(Name.GetHashCode(), static (hash, label) => HashCode.Combine(hash, label.Key, label.Value));

    /// <summary>Renames the labels that the broker or Prometheus sets, as Prometheus does with such conflicts.</summary>
    private static string LabelName(string key) => Words(key, '_') switch
    {
        var name and (ClientSelector.InstanceId or ClientSelector.ClientId or PrincipalLabel or "job" or "instance" or "le" or "quantile") =>
            $"exported_{name}",
        var name and ([] or [>= '0' and <= '9', ..]) => $"key_{name}",
        var name => name,
    };

    /// <summary>Joins the runs of ASCII letters and digits.</summary>
    private static string Words(string text, char separator)
    {
        StringBuilder words = new(text.Length);
        for (int i = 0; i < text.Length; i++)
        {
            if (char.IsAsciiLetterOrDigit(text[i]))
            {
                (words.Length > 0 && !char.IsAsciiLetterOrDigit(text[i - 1]) ? words.Append(separator) : words).Append(text[i]);
            }
        }

        return words.ToString();
    }
}
