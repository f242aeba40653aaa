using System.Diagnostics;
using Barnabas.Client.Records;
using Barnabas.Client.Telemetry;
using Barnabas.Protocol.Records;

namespace Barnabas.Client.Consuming;

/// <summary>A record that a consumer has read. Immutable.</summary>
public sealed class ConsumerRecord<TKey, TValue>
{
    // Narrow, so that these three fit into the space of one enum.
    private readonly short _timestampType;
    private readonly byte _codec;
    private readonly bool _hasLeaderEpoch;

    private readonly int _leaderEpoch;

    public required TopicPartition TopicPartition { get; init; }

    public string Topic => TopicPartition.Topic;

    public int Partition => TopicPartition.Partition;

    public required long Offset { get; init; }

    /// <summary>Milliseconds since the Unix epoch; -1 if the record has no timestamp.</summary>
    public required long Timestamp { get; init; }

    /// <summary><see cref="Timestamp"/> as a point in time; null if the record has none.</summary>
    public DateTimeOffset? Time => RecordTime.Of(Timestamp);

    public required TimestampType TimestampType { get => (TimestampType)_timestampType; init => _timestampType = (short)value; }

    /// <summary>Leader epoch of the record's batch; null if the message format has none.</summary>
    public required int? LeaderEpoch
    {
        get => _hasLeaderEpoch ? _leaderEpoch : null;
        init => (_hasLeaderEpoch, _leaderEpoch) = (value.HasValue, value ?? 0);
    }

    /// <summary>In bytes; -1 for a null key.</summary>
    public required int SerializedKeySize { get; init; }

    /// <summary>In bytes; -1 for a null value.</summary>
    public required int SerializedValueSize { get; init; }

    public required TKey Key { get; init; }

    public required TValue Value { get; init; }

    public required IReadOnlyList<Header> Headers { get; init; }

    /// <summary>How often a share group has delivered the record, starting at 1; 0 if it does not come from a share group.</summary>
    public int DeliveryCount { get; init; }

    /// <summary>
    /// The span that sent the record, according to its headers: link to it, or use it as the parent of the span that processes the record. Null if the headers
    /// have no readable context. Every call parses the headers again.
    /// </summary>
    public ActivityContext? TraceContext => RecordTraceContext.Read(Headers);

    /// <summary>The compression of the record's batch, which a dead letter keeps.</summary>
    internal CompressionCodec Codec { get => (CompressionCodec)_codec; init => _codec = (byte)value; }

    /// <summary>Tells the record's topic from a later one of the same name; 0 if unknown. The whole id would enlarge every record.</summary>
    internal int TopicIdHash { get; init; }
}
