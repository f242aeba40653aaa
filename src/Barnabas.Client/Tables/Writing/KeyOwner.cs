using System.Globalization;
using System.Text;

namespace Barnabas.Client.Tables.Writing;

/// <summary>The input partition whose handlers read and write a key of a table. Immutable.</summary>
internal sealed record KeyOwner(TopicPartition Input, string Group)
{
    /// <summary>The header with which a record claims its key for an owner.</summary>
    public const string Header = "barnabas-key-owner";

    /// <summary>Null if the value is malformed, or a handler has copied it from a record of another topic.</summary>
    public static KeyOwner? Parse(byte[] claim, string table) =>
        Encoding.UTF8.GetString(claim).Split(' ', 4) is [var claimed, var topic, var number, var group]
        && claimed == table
        && int.TryParse(number, CultureInfo.InvariantCulture, out int partition)
            ? new KeyOwner(new TopicPartition(topic, partition), group)
            : null;

    public byte[] ClaimIn(string table) =>
        Encoding.UTF8.GetBytes(string.Create(CultureInfo.InvariantCulture, $"{table} {Input.Topic} {Input.Partition} {Group}"));
}
