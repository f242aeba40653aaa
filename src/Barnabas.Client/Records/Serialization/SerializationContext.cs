using Barnabas.Client.Records;

namespace Barnabas.Client.Serialization;

/// <summary>The record that a key or value belongs to. Immutable.</summary>
/// <param name="Topic">The record's topic.</param>
/// <param name="Part">Whether this is the record's key or its value.</param>
/// <param name="Headers">The record's headers; null if it has none.</param>
public readonly record struct SerializationContext(string Topic, RecordPart Part, Headers? Headers);
