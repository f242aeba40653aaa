using Barnabas.Client.Tables.Content;

namespace Barnabas.Client.Tables.Reading;

/// <summary>Describes the conflicts of a table's content for operators.</summary>
internal static class ConflictText
{
    /// <summary>Returns a clause that follows the table's name; null if there is no conflict.</summary>
    public static string? Of<TKey, TValue>(TableContent<TKey, TValue> content)
        where TKey : notnull
    {
        if (content.Conflicts.FirstOrDefault() is not { } versions)
        {
            return null;
        }

        string keys = content.ConflictCount == 1 ? "1 key" : $"{content.ConflictCount} keys";
        IEnumerable<string> places = versions.OrderBy(static row => row.Partition).Select(
            static row => $"a {(row.IsTombstone ? "tombstone" : "value")} in partition {row.Partition} at offset {row.Offset}");
        return $"has {keys} whose outdated value in another partition has returned, or will return after compaction: "
            + $"'{KeyText.Of(versions[0].Key)}' has {string.Join(" and ", places)}. Give all writers the same partitioner. "
            + "Then send a tombstone to each partition of such a key, and write the key again if it should have a value. "
            + "GetConflicts lists the keys";
    }
}
