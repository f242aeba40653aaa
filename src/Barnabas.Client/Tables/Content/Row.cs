using Barnabas.Client.Errors;

namespace Barnabas.Client.Tables.Content;

/// <summary>What a table keeps of a record. Only the writer uses what can change, so readers need no lock.</summary>
internal sealed class Row<TKey, TValue>
{
    public required TKey Key { get; init; }

    /// <summary>Meaningless in a tombstone, and if there is a <see cref="Failure"/>.</summary>
    public required TValue Value { get; init; }

    public required int Partition { get; init; }

    public required long Offset { get; init; }

    public required long Timestamp { get; init; }

    /// <summary>The bytes that the row counts towards the table's limit.</summary>
    public required int Size { get; init; }

    public bool IsTombstone { get; init; }

    public RecordDeserializationException? Failure { get; init; }

    /// <summary>The latest timestamp among the key's records in this partition, up to this one.</summary>
    public long PeakTimestamp { get; set; }

    /// <summary>Whether another partition has had a later record of the key, even if that record is gone.</summary>
    public bool IsOutdated { get; set; }

    /// <summary>The number of the input partition whose handlers read and write the key; 0 if none is known. Set before readers see the row.</summary>
    public int Owner { get; set; }

    /// <summary>Only the first write of an owner claims the key, so the later rows take the claim over.</summary>
    public void InheritOwner(Row<TKey, TValue>? earlier) => Owner = Owner == 0 ? earlier?.Owner ?? 0 : Owner;

    /// <summary>Each caller gets an exception of its own, because throwing changes it.</summary>
    public TValue Read() => Failure is null ? Value : throw CopyOfFailure()!;

    public RecordDeserializationException? CopyOfFailure() => Failure?.WithRemedy("Write a readable value or a tombstone for its key.");
}
