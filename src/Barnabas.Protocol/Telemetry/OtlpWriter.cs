using System.Buffers.Binary;
using System.Runtime.InteropServices;
using System.Text;

namespace Barnabas.Protocol.Telemetry;

/// <summary>Writes an OTLP <c>MetricsData</c> message, which has the same bytes as the request that a collector accepts. Used for one message.</summary>
internal sealed class OtlpWriter
{
    private const int MaxVarintBytes = 5;

    private readonly List<byte> _bytes = [];

    private OtlpWriter()
    {
    }

    /// <param name="resource">The attributes of whatever was measured.</param>
    /// <param name="points">Those with the same name and kind become one metric.</param>
    /// <param name="now">The time of all points.</param>
    public static byte[] Write(IEnumerable<KeyValuePair<string, string>> resource, IEnumerable<MetricPoint> points, DateTimeOffset now)
    {
        OtlpWriter writer = new();
        using (writer.Open(OtlpField.DataResourceMetrics))
        {
            using (writer.Open(OtlpField.ResourceMetricsResource))
            {
                writer.WriteAttributes(OtlpField.ResourceAttributes, resource);
            }

            using (writer.Open(OtlpField.ResourceMetricsScopeMetrics))
            {
                foreach (var metric in points.GroupBy(static point => (point.Name, point.Kind)))
                {
                    writer.WriteMetric(metric.Key.Name, metric.Key.Kind, metric, now);
                }
            }
        }

        return [.. writer._bytes];
    }

    private static long NanosecondsOf(DateTimeOffset time) => (time - DateTimeOffset.UnixEpoch).Ticks * TimeSpan.NanosecondsPerTick;

    private void WriteMetric(string name, MetricKind kind, IEnumerable<MetricPoint> points, DateTimeOffset now)
    {
        using var metric = Open(OtlpField.ScopeMetricsMetrics);
        WriteText(OtlpField.MetricName, name);
        using var data = Open(kind == MetricKind.Gauge ? OtlpField.MetricGauge : OtlpField.MetricSum);
        foreach (var point in points)
        {
            using var one = Open(OtlpField.DataPoints);
            if (kind != MetricKind.Gauge)
            {
                WriteFixed(OtlpField.PointStartTime, NanosecondsOf(point.Start));
            }

            WriteFixed(OtlpField.PointTime, NanosecondsOf(now));
            WriteFixed(OtlpField.PointDouble, BitConverter.DoubleToInt64Bits(point.Value));
            WriteAttributes(OtlpField.PointAttributes, point.Labels);
        }

        if (kind != MetricKind.Gauge)
        {
            WriteSmall(OtlpField.SumTemporality, kind == MetricKind.Counter ? OtlpField.CumulativeTemporality : OtlpField.DeltaTemporality);
            WriteSmall(OtlpField.SumIsMonotonic, kind == MetricKind.GaugeDelta ? 0 : 1);
        }
    }

    private void WriteAttributes(int field, IEnumerable<KeyValuePair<string, string>> attributes)
    {
        foreach (var (key, value) in attributes)
        {
            using var attribute = Open(field);
            WriteText(OtlpField.AttributeKey, key);
            using var any = Open(OtlpField.AttributeValue);
            WriteText(OtlpField.ValueString, value);
        }
    }

    private void WriteText(int field, string text)
    {
        using var content = Open(field);
        Encoding.UTF8.GetBytes(text, Extend(Encoding.UTF8.GetByteCount(text)));
    }

    private void WriteFixed(int field, long value)
    {
        WriteTag(field, ProtobufFields.Fixed64);
        BinaryPrimitives.WriteInt64LittleEndian(Extend(sizeof(long)), value);
    }

    /// <summary>Writes a varint below 128.</summary>
    private void WriteSmall(int field, int value)
    {
        WriteTag(field, ProtobufFields.Varint);
        _bytes.Add((byte)value);
    }

    /// <summary>The numbers of all fields are below 16, so a tag is one byte.</summary>
    private void WriteTag(int field, int wireType) => _bytes.Add((byte)((field << 3) | wireType));

    private Span<byte> Extend(int length)
    {
        CollectionsMarshal.SetCount(_bytes, _bytes.Count + length);
        return CollectionsMarshal.AsSpan(_bytes)[^length..];
    }

    private DelimitedField Open(int field)
    {
        WriteTag(field, ProtobufFields.Delimited);
        return new(_bytes, _bytes.Count);
    }

    /// <summary>Inserts the length of a field before its content, once that has been written.</summary>
    private readonly struct DelimitedField(List<byte> bytes, int start) : IDisposable
    {
        public void Dispose()
        {
            Span<byte> varint = stackalloc byte[MaxVarintBytes];
            int size = 0, rest = bytes.Count - start;
            for (; rest >= 0x80; rest >>= 7)
            {
                varint[size++] = (byte)(rest | 0x80);
            }

            varint[size++] = (byte)rest;
            bytes.InsertRange(start, varint[..size]);
        }
    }
}
