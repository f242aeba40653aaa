namespace Barnabas.Network.Security;

/// <summary>Counts the typos between two names. Another letter case is no typo. Stateless.</summary>
internal static class Typos
{
    /// <summary>Whether at most this many typos set the names apart.</summary>
    public static bool AreWithin(string one, string other, int typos) =>
        Math.Abs(one.Length - other.Length) <= typos && Count(one, other, typos) <= typos;

    /// <summary>The fewest insertions, deletions and replacements that turn one name into the other.</summary>
    /// <param name="one">A name.</param>
    /// <param name="other">Another name.</param>
    /// <param name="limit">The count ends as soon as it exceeds this, because a key is compared with thousands of names.</param>
    public static int Count(string one, string other, int limit = int.MaxValue)
    {
        int shared = one.AsSpan().CommonPrefixLength(other);
        string left = one[shared..].ToLowerInvariant();
        string right = other[shared..].ToLowerInvariant();

        // After each round, row[j] is the count between the first i letters of left and the first j letters of right.
        int[] row = [.. Enumerable.Range(0, right.Length + 1)];
        for (int i = 1; i <= left.Length; i++)
        {
            int diagonal = row[0];
            row[0] = i;
            for (int j = 1; j <= right.Length; j++)
            {
                int replaced = left[i - 1] == right[j - 1] ? diagonal : diagonal + 1;
                diagonal = row[j];
                row[j] = Math.Min(Math.Min(row[j], row[j - 1]) + 1, replaced);
            }

            if (row.Min() > limit)
            {
                return limit + 1;
            }
        }

        return row[^1];
    }
}
