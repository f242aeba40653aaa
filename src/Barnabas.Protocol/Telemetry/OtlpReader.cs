using System.Globalization;
using System.Text;

namespace Barnabas.Protocol.Telemetry;

/// <summary>
/// Reads the gauges and sums of an OTLP <c>MetricsData</c> message from an untrusted sender. The work is linear in the size of the message, and the result is
/// bounded whatever that size. Reads one message, on one thread.
/// </summary>
/// <param name="maxPoints">Further points are skipped.</param>
/// <param name="isWanted">Selects metrics by name. The points of the others do not count as skipped.</param>
internal sealed class OtlpReader(int maxPoints, Predicate<string> isWanted)
{
    /// <summary>The most attributes of a point, including those of its resource.</summary>
    public const int MaxLabels = 16;

    /// <summary>The most bytes in the name and the attributes of a point.</summary>
    public const int MaxTextBytes = 1024;

    private readonly List<KeyValuePair<string, string>> _labels = [];
    private int _textBytes;

    public List<MetricPoint> Points { get; } = [];

    /// <summary>The points that exceeded a limit or had no value, and the metrics of other types, such as histograms.</summary>
    public int Skipped { get; private set; }

    private bool Fits => _labels.Count <= MaxLabels && _textBytes <= MaxTextBytes;

    /// <exception cref="InvalidDataException">The bytes are not a Protobuf message.</exception>
    public void Read(ReadOnlySpan<byte> message)
    {
        for (ProtobufFields resources = new(message); resources.MoveTo(OtlpField.DataResourceMetrics);)
        {
            Rewind(0, 0);
            for (ProtobufFields resource = new(resources.Bytes); resource.MoveTo(OtlpField.ResourceMetricsResource);)
            {
                for (ProtobufFields attributes = new(resource.Bytes); attributes.MoveTo(OtlpField.ResourceAttributes);)
                {
                    ReadAttribute(attributes.Bytes);
                }
            }

            for (ProtobufFields scopes = new(resources.Bytes); scopes.MoveTo(OtlpField.ResourceMetricsScopeMetrics);)
            {
                for (ProtobufFields metrics = new(scopes.Bytes); metrics.MoveTo(OtlpField.ScopeMetricsMetrics);)
                {
                    ReadMetric(metrics.Bytes);
                }
            }
        }
    }

    private static MetricKind KindOfSum(ReadOnlySpan<byte> sum)
    {
        bool isDelta = false, isMonotonic = false;
        for (ProtobufFields field = new(sum); field.MoveNext();)
        {
            isDelta = field.Is(OtlpField.SumTemporality, ProtobufFields.Varint) ? field.Number == OtlpField.DeltaTemporality : isDelta;
            isMonotonic = field.Is(OtlpField.SumIsMonotonic, ProtobufFields.Varint) ? field.Number != 0 : isMonotonic;
        }

        return isMonotonic ? isDelta ? MetricKind.CounterDelta : MetricKind.Counter : isDelta ? MetricKind.GaugeDelta : MetricKind.Gauge;
    }

    private void ReadMetric(ReadOnlySpan<byte> metric)
    {
        ReadOnlySpan<byte> name = [], data = [];
        MetricKind? kind = null;
        for (ProtobufFields field = new(metric); field.MoveNext();)
        {
            if (field.Is(OtlpField.MetricName))
            {
                name = field.Bytes;
            }
            else if (field.Is(OtlpField.MetricGauge) || field.Is(OtlpField.MetricSum))
            {
                data = field.Bytes;
                kind = field.Is(OtlpField.MetricSum) ? KindOfSum(data) : MetricKind.Gauge;
            }
        }

        if (kind is null || name.Length is 0 or > MaxTextBytes)
        {
            Skipped++;
            return;
        }

        string text = Encoding.UTF8.GetString(name);
        if (!isWanted(text))
        {
            return;
        }

        var (labels, textBytes) = (_labels.Count, _textBytes);
        for (ProtobufFields points = new(data); points.MoveTo(OtlpField.DataPoints);)
        {
            _textBytes += name.Length;
            if (Points.Count < maxPoints && ReadPoint(points.Bytes) is { } value && Fits)
            {
                Points.Add(new(text, kind.Value, value, [.. _labels]));
            }
            else
            {
                Skipped++;
            }

            Rewind(labels, textBytes);
        }
    }

    private double? ReadPoint(ReadOnlySpan<byte> point)
    {
        double? value = null;
        for (ProtobufFields field = new(point); field.MoveNext();)
        {
            if (field.Is(OtlpField.PointAttributes))
            {
                ReadAttribute(field.Bytes);
            }

            value = field.Is(OtlpField.PointDouble, ProtobufFields.Fixed64) ? BitConverter.UInt64BitsToDouble(field.Number)
                : field.Is(OtlpField.PointInteger, ProtobufFields.Fixed64) ? (long)field.Number
                : value;
        }

        return value;
    }

    /// <summary>Ignores arrays, maps and bytes, which make no labels.</summary>
    private void ReadAttribute(ReadOnlySpan<byte> attribute)
    {
        ProtobufFields key = new(attribute), any = new(attribute);
        if (!Fits || !key.MoveTo(OtlpField.AttributeKey) || !any.MoveTo(OtlpField.AttributeValue))
        {
            return;
        }

        ProtobufFields value = new(any.Bytes);
        if (!value.MoveNext())
        {
            return;
        }

        _textBytes += key.Bytes.Length + (value.Is(OtlpField.ValueString) ? value.Bytes.Length : 0);
        string? text = !Fits ? null
            : value.Is(OtlpField.ValueString) ? Encoding.UTF8.GetString(value.Bytes)
            : value.Is(OtlpField.ValueBoolean, ProtobufFields.Varint) ? value.Number != 0 ? "true" : "false"
            : value.Is(OtlpField.ValueInteger, ProtobufFields.Varint) ? ((long)value.Number).ToString(CultureInfo.InvariantCulture)
            : value.Is(OtlpField.ValueDouble, ProtobufFields.Fixed64) ? BitConverter.UInt64BitsToDouble(value.Number).ToString(CultureInfo.InvariantCulture)
            : null;
        if (text is not null)
        {
            _labels.Add(new(Encoding.UTF8.GetString(key.Bytes), text));
        }
    }

    private void Rewind(int labels, int textBytes)
    {
        _labels.RemoveRange(labels, _labels.Count - labels);
        _textBytes = textBytes;
    }
}
