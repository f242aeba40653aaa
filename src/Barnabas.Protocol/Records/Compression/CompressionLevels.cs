namespace Barnabas.Protocol.Records;

/// <summary>The range and default of a codec's compression level, as in Kafka's configuration. Immutable.</summary>
internal readonly record struct CompressionLevels(int Min, int Max, int Default);
