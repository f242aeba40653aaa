using System.Buffers;
using System.Globalization;
using System.Text;
using Barnabas.Client.Consuming;

namespace Barnabas.Tools.Consuming;

/// <summary>Writes records like Kafka's DefaultMessageFormatter, with the same properties. Immutable.</summary>
internal sealed class RecordFormatter : IRecordFormatter
{
    private readonly bool _printTimestamp;
    private readonly bool _printKey;
    private readonly bool _printOffset;
    private readonly bool _printDelivery;
    private readonly bool _printEpoch;
    private readonly bool _printPartition;
    private readonly bool _printHeaders;
    private readonly bool _printValue;
    private readonly byte[] _keySeparator;
    private readonly byte[] _lineSeparator;
    private readonly byte[] _headersSeparator;
    private readonly byte[] _nullLiteral;
    private readonly ValueText? _key;
    private readonly ValueText? _value;
    private readonly ValueText? _header;

    /// <exception cref="CommandLine.UsageException">A deserializer is unknown.</exception>
    public RecordFormatter(IReadOnlyDictionary<string, string> properties)
    {
        _printTimestamp = IsTrue(properties, "print.timestamp");
        _printKey = IsTrue(properties, "print.key");
        _printOffset = IsTrue(properties, "print.offset");
        _printDelivery = IsTrue(properties, "print.delivery");
        _printEpoch = IsTrue(properties, "print.epoch");
        _printPartition = IsTrue(properties, "print.partition");
        _printHeaders = IsTrue(properties, "print.headers");
        _printValue = !properties.ContainsKey("print.value") || IsTrue(properties, "print.value");
        _keySeparator = Bytes(properties, "key.separator", "\t");
        _lineSeparator = Bytes(properties, "line.separator", "\n");
        _headersSeparator = Bytes(properties, "headers.separator", ",");
        _nullLiteral = Bytes(properties, "null.literal", "null");
        _key = ValueText.Find(properties, "key.deserializer");
        _value = ValueText.Find(properties, "value.deserializer");
        _header = ValueText.Find(properties, "headers.deserializer");
    }

    public void Write(ConsumerRecord<byte[]?, byte[]?> record, ArrayBufferWriter<byte> output)
    {
        bool isFirst = true;
        if (_printTimestamp)
        {
            Begin(output, ref isFirst);
            Text(output, record.TimestampType == TimestampType.NoTimestampType
                ? "NO_TIMESTAMP"
                : string.Create(CultureInfo.InvariantCulture, $"{(record.TimestampType == TimestampType.LogAppendTime ? "LogAppendTime" : "CreateTime")}:{record.Timestamp}"));
        }

        if (_printPartition)
        {
            Begin(output, ref isFirst);
            Text(output, string.Create(CultureInfo.InvariantCulture, $"Partition:{record.Partition}"));
        }

        if (_printOffset)
        {
            Begin(output, ref isFirst);
            Text(output, string.Create(CultureInfo.InvariantCulture, $"Offset:{record.Offset}"));
        }

        if (_printDelivery)
        {
            Begin(output, ref isFirst);
            Text(output, record.DeliveryCount > 0 ? string.Create(CultureInfo.InvariantCulture, $"Delivery:{record.DeliveryCount}") : "Delivery:NOT_PRESENT");
        }

        if (_printEpoch)
        {
            Begin(output, ref isFirst);

            // Kafka's console share consumer does not pass the epoch on.
            Text(output, record is { LeaderEpoch: { } epoch, DeliveryCount: 0 }
                ? string.Create(CultureInfo.InvariantCulture, $"Epoch:{epoch}")
                : "Epoch:NOT_PRESENT");
        }

        if (_printHeaders)
        {
            Begin(output, ref isFirst);
            Headers(record, output);
        }

        if (_printKey)
        {
            Begin(output, ref isFirst);
            Value(output, _key, record.Key);
        }

        if (_printValue)
        {
            Begin(output, ref isFirst);
            Value(output, _value, record.Value);
        }

        if (!isFirst)
        {
            output.Write(_lineSeparator);
        }
    }

    private static bool IsTrue(IReadOnlyDictionary<string, string> properties, string key) =>
        properties.TryGetValue(key, out string? value) && value.Trim().Equals("true", StringComparison.OrdinalIgnoreCase);

    private static byte[] Bytes(IReadOnlyDictionary<string, string> properties, string key, string standard) => Encoding.UTF8.GetBytes(properties.GetValueOrDefault(key, standard));

    private static void Text(ArrayBufferWriter<byte> output, string text) => Encoding.UTF8.GetBytes(text, output);

    private void Begin(ArrayBufferWriter<byte> output, ref bool isFirst)
    {
        if (!isFirst)
        {
            output.Write(_keySeparator);
        }

        isFirst = false;
    }

    private void Headers(ConsumerRecord<byte[]?, byte[]?> record, ArrayBufferWriter<byte> output)
    {
        if (record.Headers.Count == 0)
        {
            Text(output, "NO_HEADERS");
        }

        for (int i = 0; i < record.Headers.Count; i++)
        {
            if (i > 0)
            {
                output.Write(_headersSeparator);
            }

            Text(output, record.Headers[i].Key + ":");
            Value(output, _header, record.Headers[i].Value);
        }
    }

    private void Value(ArrayBufferWriter<byte> output, ValueText? text, byte[]? bytes)
    {
        if (bytes is null)
        {
            output.Write(_nullLiteral);
        }
        else if (text is null)
        {
            output.Write(bytes);
        }
        else
        {
            Text(output, text.Of(bytes));
        }
    }
}
