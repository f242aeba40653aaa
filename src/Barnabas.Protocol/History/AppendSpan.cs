using Barnabas.Protocol.Wire;

namespace Barnabas.Protocol.History;

/// <summary>Offsets that a leader has appended between two times of its own clock. Immutable.</summary>
/// <param name="Partition">The partition of the queried topic.</param>
/// <param name="Start">The first offset.</param>
/// <param name="End">Exclusive.</param>
/// <param name="FirstMs">When the first batch was appended.</param>
/// <param name="LastMs">When the last batch was appended.</param>
internal readonly record struct AppendSpan(int Partition, long Start, long End, long FirstMs, long LastMs)
{
    /// <summary>A timestamp counts as the time of appending if the two differ by no more than this.</summary>
    public const int MaxSkewMs = 1000;

    public const int Size = 38;

    public bool HasOldTimestamps { get; init; }

    public bool HasFutureTimestamps { get; init; }

    public bool IsAccurate => !HasOldTimestamps && !HasFutureTimestamps;

    /// <exception cref="ProtocolException">The bytes are malformed.</exception>
    public static AppendSpan Read(ref MessageReader reader) =>
        new(reader.ReadInt32(), reader.ReadInt64(), reader.ReadInt64(), reader.ReadInt64(), reader.ReadInt64())
        {
            HasOldTimestamps = reader.ReadBoolean(),
            HasFutureTimestamps = reader.ReadBoolean(),
        };

    public void Write(MessageWriter writer)
    {
        writer.WriteInt32(Partition);
        writer.WriteInt64(Start);
        writer.WriteInt64(End);
        writer.WriteInt64(FirstMs);
        writer.WriteInt64(LastMs);
        writer.WriteBoolean(HasOldTimestamps);
        writer.WriteBoolean(HasFutureTimestamps);
    }
}
