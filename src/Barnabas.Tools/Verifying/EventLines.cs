using System.Buffers;
using System.Text.Encodings.Web;
using System.Text.Json;
using Barnabas.Client;
using Barnabas.Client.Consuming;
using Barnabas.Tools.Running;

namespace Barnabas.Tools.Verifying;

/// <summary>
/// Prints events like Kafka's verifiable clients: one JSON object on each line, starting with time and name. Thread-safe, because producers report on
/// their own loops.
/// </summary>
internal sealed class EventLines(ToolContext context)
{
    private static readonly JsonWriterOptions Options = new() { Encoder = JavaScriptEncoder.UnsafeRelaxedJsonEscaping };

    private readonly Lock _gate = new();
    private readonly ArrayBufferWriter<byte> _line = new(256);

    /// <summary>Writes an array of objects that each begin with a topic and a partition.</summary>
    public static void WritePartitions<T>(
        Utf8JsonWriter json, string name, IEnumerable<T> items, Func<T, TopicPartition> partitionOf, Action<T>? writeRest = null)
    {
        json.WriteStartArray(name);
        foreach (T item in items)
        {
            json.WriteStartObject();
            json.WriteString("topic", partitionOf(item).Topic);
            json.WriteNumber("partition", partitionOf(item).Partition);
            writeRest?.Invoke(item);
            json.WriteEndObject();
        }

        json.WriteEndArray();
    }

    public void WriteRecord(ConsumerRecord<string?, string?> record) => Write("record_data", json =>
    {
        json.WriteString("key", record.Key);
        json.WriteString("value", record.Value);
        json.WriteString("topic", record.Topic);
        json.WriteNumber("partition", record.Partition);
        json.WriteNumber("offset", record.Offset);
    });

    /// <param name="name">The event's name.</param>
    /// <param name="write">Writes its other properties; null if there are none.</param>
    public void Write(string name, Action<Utf8JsonWriter>? write = null)
    {
        lock (_gate)
        {
            _line.ResetWrittenCount();
            using (Utf8JsonWriter json = new(_line, Options))
            {
                json.WriteStartObject();
                json.WriteNumber("timestamp", context.NowMs);
                json.WriteString("name", name);
                write?.Invoke(json);
                json.WriteEndObject();
            }

            _line.Write("\n"u8);
            context.Output.Write(_line.WrittenSpan);
        }
    }
}
