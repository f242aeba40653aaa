namespace Barnabas.Tools.CommandLine;

/// <summary>Finds what a misspelt name may have meant. Stateless.</summary>
internal static class Suggestion
{
    private const int MaxNames = 3;

    /// <summary>The names that are similar, the closest first.</summary>
    public static IEnumerable<string> Nearest(string given, IEnumerable<string> known) =>
        from name in known
        let limit = Math.Max(2, name.Length / 4)
        where Math.Abs(name.Length - given.Length) <= limit
        let distance = Distance(given.ToUpperInvariant(), name.ToUpperInvariant())
        where distance <= limit
        orderby distance
        select name;

    /// <summary>Ends a sentence with the nearest names, or else with the advice.</summary>
    public static string For(string given, IEnumerable<string> known, string advice)
    {
        string[] all = [.. known.Order(StringComparer.Ordinal)];
        var longer = all.Where(name => name.Contains(given, StringComparison.OrdinalIgnoreCase));
        string[] names = [.. Nearest(given, all).Union(longer).Take(MaxNames)];
        return names is [] ? $"{advice}." : $"did you mean {string.Join(" or ", names)}?";
    }

    /// <summary>The number of insertions, deletions and replacements between two strings.</summary>
    private static int Distance(string one, string other)
    {
        int[] row = [.. Enumerable.Range(0, other.Length + 1)];
        for (int i = 1; i <= one.Length; i++)
        {
            int diagonal = row[0];
            row[0] = i;
            for (int j = 1; j <= other.Length; j++)
            {
                int above = row[j];
                row[j] = Math.Min(Math.Min(row[j], row[j - 1]) + 1, diagonal + (one[i - 1] == other[j - 1] ? 0 : 1));
                diagonal = above;
            }
        }

        return row[^1];
    }
}
