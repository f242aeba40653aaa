using System.Buffers;
using System.Globalization;
using System.Text;
using System.Text.Unicode;
using Barnabas.Client.Consuming;
using Barnabas.Protocol.Diagnostics;

namespace Barnabas.Tools.Consuming;

/// <summary>Writes a record on one line for people: its time, place, key, value and headers. Stateless.</summary>
internal sealed class TerminalRecordFormatter : IRecordFormatter
{
    public void Write(ConsumerRecord<byte[]?, byte[]?> record, ArrayBufferWriter<byte> output)
    {
        string time = record.Time?.ToString("u", CultureInfo.InvariantCulture) ?? "-";
        string key = record.Key is null ? "" : $"{TextOf(record.Key)}: ";
        string headers = string.Concat(record.Headers.Select(static header => $"  [{header.Key}:{TextOf(header.Value)}]"));
        Encoding.UTF8.GetBytes(PrintableText.Line($"{time}  {record.Partition}@{record.Offset}  {key}{TextOf(record.Value)}{headers}"), output);
        output.Write("\n"u8);
    }

    private static string TextOf(byte[]? bytes) => bytes switch
    {
        null => "(null)",
        _ when Utf8.IsValid(bytes) && !bytes.Contains((byte)0) => Encoding.UTF8.GetString(bytes),
        _ => $"0x{Convert.ToHexStringLower(bytes)}",
    };
}
