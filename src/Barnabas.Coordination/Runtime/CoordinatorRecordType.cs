using Barnabas.Protocol.Wire;

namespace Barnabas.Coordination.Runtime;

/// <summary>
/// A type of record: the number at the start of its key, and the messages of key and value. Keys are written in <paramref name="KeyVersion"/>; all
/// versions of a key have the same format. Immutable.
/// </summary>
internal sealed record CoordinatorRecordType(
    short Number,
    short KeyVersion,
    Func<IMessage> NewKey,
    short LowestValueVersion,
    short HighestValueVersion,
    Func<IMessage> NewValue)
{
    /// <summary>Whether a value that cannot be decoded is skipped, instead of failing the load of the partition.</summary>
    internal bool IsSkippable { get; init; }

    public static CoordinatorRecordType Of<TKey, TValue>(short number)
        where TKey : IMessageType<TKey>, new()
        where TValue : IMessageType<TValue>, new() =>
        new(number, TKey.HighestVersion, static () => new TKey(), TValue.LowestVersion, TValue.HighestVersion, static () => new TValue());
}
