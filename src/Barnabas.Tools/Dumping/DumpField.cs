using System.Globalization;

namespace Barnabas.Tools.Dumping;

/// <summary>A property of an entry in a file. Immutable.</summary>
/// <param name="Name">The name in the output of Kafka's tool.</param>
/// <param name="Value">The value in JSON.</param>
/// <param name="Text">The value in the output of Kafka's tool, if it differs.</param>
/// <param name="Separator">The text between name and value in a line.</param>
internal readonly record struct DumpField(string Name, object? Value, string? Text = null, string Separator = ": ")
{
    /// <summary>Whether this is a record's key or value.</summary>
    public bool IsData { get; init; }

    public override string ToString() => $"{Name}{Separator}{Text ?? (Value is bool truth ? (truth ? "true" : "false") : Convert.ToString(Value, CultureInfo.InvariantCulture))}";
}
