using Barnabas.Protocol.Wire;

namespace Barnabas.Protocol.History;

/// <summary>What a share partition is doing now, as its leader sees it. Immutable.</summary>
internal sealed record QueueStatus(string Group, string Topic, int Partition)
{
    /// <summary>The fewest bytes that <see cref="Write"/> produces.</summary>
    public const int SmallestSize = 70;

    /// <summary>The broker that reports the status.</summary>
    public int Leader { get; init; }

    /// <summary>The first offset that is not settled. If a record holds the queue up, its offset; only failed records lie before it.</summary>
    public long StartOffset { get; init; }

    /// <summary>How many records consumers hold.</summary>
    public long Acquired { get; init; }

    /// <summary>How many records were delivered before and wait for another delivery.</summary>
    public long Released { get; init; }

    /// <summary>How many records wait to be written as dead letters.</summary>
    public long Archiving { get; init; }

    /// <summary>How many dead letters were written since the leader loaded the share partition.</summary>
    public long DeadLetters { get; init; }

    /// <summary>Why the last attempt to write a dead letter failed, or null if none is failing.</summary>
    public string? DeadLetterProblem { get; init; }

    /// <summary>Whether no new record is delivered, because <c>share.partition.max.record.locks</c> is reached or the queue <see cref="IsCrowded"/>.</summary>
    public bool IsFull { get; init; }

    /// <summary>The state of the record at <see cref="StartOffset"/>.</summary>
    public QueueHead Head { get; init; }

    /// <summary>The id of the member that holds the record at <see cref="StartOffset"/>, if it is acquired.</summary>
    public string? Holder { get; init; }

    /// <summary>How often the record at <see cref="StartOffset"/> has been delivered.</summary>
    public int DeliveryCount { get; init; }

    /// <summary>The group's <c>share.delivery.count.limit</c>.</summary>
    public int DeliveryLimit { get; init; }

    /// <summary>The time until the lock of the record at <see cref="StartOffset"/> expires, or until its back-off ends; otherwise 0.</summary>
    public long RemainingMs { get; init; }

    /// <summary>Whether a record is given up at <see cref="DeliveryLimit"/>. Releases that do not say so always do that.</summary>
    public bool GivesUp { get; init; } = true;

    /// <summary>Whether new records wait because too many have failed.</summary>
    public bool IsCrowded { get; init; }

    /// <summary>How many records keep failing.</summary>
    public long Failing { get; init; }

    /// <summary>For how long the oldest of them has failed.</summary>
    public long FailingMs { get; init; }

    /// <summary>Whether no record is in flight and there have been no dead letters.</summary>
    public bool IsIdle => Head == QueueHead.None && Acquired + Released + Archiving + DeadLetters == 0 && DeadLetterProblem is null;

    /// <exception cref="ProtocolException">The bytes are malformed.</exception>
    public static QueueStatus Read(ref MessageReader reader) =>
        new(reader.ReadString(flexible: true, nameof(Group)), reader.ReadString(flexible: true, nameof(Topic)), reader.ReadInt32())
        {
            Leader = reader.ReadInt32(),
            StartOffset = reader.ReadInt64(),
            Acquired = reader.ReadInt64(),
            Released = reader.ReadInt64(),
            Archiving = reader.ReadInt64(),
            DeadLetters = reader.ReadInt64(),
            DeadLetterProblem = reader.ReadNullableString(flexible: true, nameof(DeadLetterProblem)),
            IsFull = reader.ReadBoolean(),
            Head = (QueueHead)reader.ReadInt8(),
            Holder = reader.ReadNullableString(flexible: true, nameof(Holder)),
            DeliveryCount = reader.ReadInt32(),
            DeliveryLimit = reader.ReadInt32(),
            RemainingMs = reader.ReadInt64(),
        };

    public void Write(MessageWriter writer)
    {
        writer.WriteString(Group, flexible: true, nameof(Group));
        writer.WriteString(Topic, flexible: true, nameof(Topic));
        writer.WriteInt32(Partition);
        writer.WriteInt32(Leader);
        writer.WriteInt64(StartOffset);
        writer.WriteInt64(Acquired);
        writer.WriteInt64(Released);
        writer.WriteInt64(Archiving);
        writer.WriteInt64(DeadLetters);
        writer.WriteNullableString(DeadLetterProblem, flexible: true, nameof(DeadLetterProblem));
        writer.WriteBoolean(IsFull);
        writer.WriteInt8((sbyte)Head);
        writer.WriteNullableString(Holder, flexible: true, nameof(Holder));
        writer.WriteInt32(DeliveryCount);
        writer.WriteInt32(DeliveryLimit);
        writer.WriteInt64(RemainingMs);
    }

    /// <summary>Adds the fields that follow at the end of a report, where earlier releases ignore them.</summary>
    /// <exception cref="ProtocolException">The bytes are malformed.</exception>
    public QueueStatus ReadFailures(ref MessageReader reader) => this with
    {
        GivesUp = reader.ReadBoolean(),
        IsCrowded = reader.ReadBoolean(),
        Failing = reader.ReadInt64(),
        FailingMs = reader.ReadInt64(),
    };

    public void WriteFailures(MessageWriter writer)
    {
        writer.WriteBoolean(GivesUp);
        writer.WriteBoolean(IsCrowded);
        writer.WriteInt64(Failing);
        writer.WriteInt64(FailingMs);
    }
}
